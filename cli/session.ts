// What a command works with: the server, and where its words go.
import type { SkepClient, TypedDocument } from '../client/client.ts';
import { isNewerFieldError, withoutNewerFields } from './older-server.ts';
import { printable } from './printable.ts';
import { scrub } from './scrub.ts';
import { inClear, type Settings } from './settings.ts';
import { withLargestFiles } from './too-large.ts';
import { createTransport, type Transport } from './transport.ts';

export type Format = 'table' | 'json';

export type Session = {
  settings: Settings;
  transport: Transport;
  format: Format;
  /** For each row or thing, in the place of the table. */
  template?: string;
  /** Only ids, names and secrets that were asked for. */
  quiet: boolean;
  /** Standard error is a terminal: progress may be drawn. */
  drawn: boolean;
  /** Ended by Ctrl-C; `interrupted` says so to whoever did not expect the end. */
  signal: AbortSignal;
  out(text: string): void;
  err(text: string): void;
  /** What to do next, for people: not with --quiet, JSON or a template. */
  hint(text: string): void;
  ask<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: Variables,
  ): Promise<Data>;
  /** @throws Complaint NO_WEBSOCKET, besides the errors of the client. */
  listen<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: Variables,
    options?: { after?: string; signal?: AbortSignal; mostKept?: number; onLine?(up: boolean): void },
  ): AsyncIterableIterator<Data>;
  close(): Promise<void>;
};

export const openSession = (
  settings: Settings,
  { format, template, quiet, signal }: Pick<Session, 'format' | 'template' | 'quiet' | 'signal'>,
): Session => {
  let made: Promise<SkepClient> | undefined;
  // Loaded when it is needed: `skep --help` opens no connection.
  const client = (): Promise<SkepClient> => {
    made ??= (async () => {
      const key = settings.key();
      const warning = inClear(settings.url);
      if (warning !== null) process.stderr.write(`${warning}\n`);
      const { createSkepClient } = await import('../client/client.ts');
      let isTold = false;
      const onWait = (): void => {
        if (!isTold) err('No server answers. Waiting up to 45 seconds until one takes over …');
        isTold = true;
      };
      const { fetch, loadWebSocket } = transport;
      return createSkepClient({ url: settings.url, key, fetch, loadWebSocket, onWait });
    })();
    return made;
  };
  const err = (text: string): void => void process.stderr.write(`${scrub(text)}\n`);
  const transport = createTransport(settings, err);
  let isOlderServer = false;
  const forServer = <Data, Variables>(
    document: TypedDocument<Data, Variables>,
  ): TypedDocument<Data, Variables> & { toString(): string } =>
    isOlderServer ? { toString: () => withoutNewerFields(String(document)) } : document;
  /** For `catch`: returns if the request is worth repeating for an older server. */
  const detectOlderServer = (error: unknown): void => {
    if (!isNewerFieldError(error)) throw error;
    isOlderServer = true;
  };
  return {
    settings,
    transport,
    format,
    ...(template !== undefined && { template }),
    quiet,
    drawn: process.stderr.isTTY === true,
    signal,
    out: (text) => void process.stdout.write(`${printable(text)}\n`),
    err,
    hint: (text) => {
      if (!quiet && format === 'table' && template === undefined) err(`Hint: ${text}`);
    },
    ask: async (document, variables) => {
      // What was sent of a mutation may be done: whoever sends it says what a Ctrl-C means.
      const isMutation = String(document).trimStart().startsWith('mutation');
      const send = async () =>
        (await client()).request(forServer(document), variables, isMutation ? {} : { signal });
      return send()
        .catch((error: unknown) => {
          detectOlderServer(error);
          return send();
        })
        .catch((error: unknown) => {
          throw withLargestFiles(error, variables);
        });
    },
    async *listen(document, variables, options) {
      const { webSocketBlocked } = transport;
      const ended = AbortSignal.any([options?.signal ?? signal, webSocketBlocked]);
      const subscribe = async () =>
        (await client()).subscribe(forServer(document), variables, { ...options, signal: ended });
      try {
        yield* await subscribe();
      } catch (error) {
        detectOlderServer(error);
        yield* await subscribe();
      }
      webSocketBlocked.throwIfAborted();
    },
    close: async () => {
      await made?.then(
        (opened) => opened.close(),
        () => undefined,
      );
    },
  };
};
