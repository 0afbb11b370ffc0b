// The session that a command runs in: its server connection and its output streams.
import type { SkepClient, TypedDocument } from '../client/client.ts';
import { isNewerFieldError, withoutNewerFields } from './older-server.ts';
import { toPrintable } from './printable.ts';
import { scrubSecrets } from './scrub.ts';
import { getPlaintextWarning, type Settings } from './settings.ts';
import { withLargestFiles } from './too-large.ts';
import { createTransport, type Transport } from './transport.ts';

export type OutputFormat = 'table' | 'json';

export type Session = {
  settings: Settings;
  transport: Transport;
  format: OutputFormat;
  /** A Go template that is rendered for each row or object instead of the table. */
  template?: string;
  /** Prints only ids, names and requested secrets. */
  quiet: boolean;
  /** Whether standard error is a terminal, where a progress bar can be drawn. */
  isTerminal: boolean;
  /** Aborted by Ctrl-C. */
  signal: AbortSignal;
  out(text: string): void;
  err(text: string): void;
  /** Prints a suggested next step. It is suppressed with --quiet, JSON or a template. */
  hint(text: string): void;
  request<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: Variables,
  ): Promise<Data>;
  /** @throws CliError NO_WEBSOCKET, in addition to the client's errors */
  subscribe<Data, Variables extends object>(
    document: TypedDocument<Data, Variables>,
    variables: Variables,
    options?: { after?: string; signal?: AbortSignal; mostKept?: number; onLine?(connected: boolean): void },
  ): AsyncIterableIterator<Data>;
  close(): Promise<void>;
};

export const openSession = (
  settings: Settings,
  { format, template, quiet, signal }: Pick<Session, 'format' | 'template' | 'quiet' | 'signal'>,
): Session => {
  let clientPromise: Promise<SkepClient> | undefined;
  // The client is loaded lazily, because `skep --help` needs no connection.
  const getClient = (): Promise<SkepClient> => {
    clientPromise ??= (async () => {
      const key = settings.key();
      const warning = getPlaintextWarning(settings.url);
      if (warning !== null) process.stderr.write(`${warning}\n`);
      const { createSkepClient } = await import('../client/client.ts');
      let hasNotified = false;
      const onWait = (): void => {
        if (!hasNotified) err('No server answers. Waiting up to 45 seconds until one takes over …');
        hasNotified = true;
      };
      const onOverloaded = (): void =>
        err('The server is busy with other large requests. Retrying for up to 15 minutes …');
      const { fetch, loadWebSocket } = transport;
      return createSkepClient({ url: settings.url, key, fetch, loadWebSocket, onWait, onOverloaded });
    })();
    return clientPromise;
  };
  const err = (text: string): void => void process.stderr.write(`${scrubSecrets(text)}\n`);
  const transport = createTransport(settings, err);
  let isOlderServer = false;
  const adaptDocument = <Data, Variables>(
    document: TypedDocument<Data, Variables>,
  ): TypedDocument<Data, Variables> & { toString(): string } =>
    isOlderServer ? { toString: () => withoutNewerFields(String(document)) } : document;
  /** Rethrows the error unless the request should be repeated for an older server. */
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
    isTerminal: process.stderr.isTTY === true,
    signal,
    out: (text) => void process.stdout.write(`${toPrintable(text)}\n`),
    err,
    hint: (text) => {
      if (!quiet && format === 'table' && template === undefined) err(`Hint: ${text}`);
    },
    request: async (document, variables) => {
      // A mutation may take effect once it is sent, so it is not aborted here. Its caller handles Ctrl-C.
      const isMutation = String(document).trimStart().startsWith('mutation');
      const send = async () =>
        (await getClient()).request(adaptDocument(document), variables, isMutation ? {} : { signal });
      return send()
        .catch((error: unknown) => {
          detectOlderServer(error);
          return send();
        })
        .catch((error: unknown) => {
          throw withLargestFiles(error, variables);
        });
    },
    async *subscribe(document, variables, options) {
      const { webSocketBlocked } = transport;
      const stopSignal = AbortSignal.any([options?.signal ?? signal, webSocketBlocked]);
      const subscribe = async () =>
        (await getClient()).subscribe(adaptDocument(document), variables, { ...options, signal: stopSignal });
      try {
        yield* await subscribe();
      } catch (error) {
        detectOlderServer(error);
        yield* await subscribe();
      }
      webSocketBlocked.throwIfAborted();
    },
    close: async () => {
      await clientPromise?.then(
        (client) => client.close(),
        () => undefined,
      );
    },
  };
};
