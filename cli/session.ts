// The session that a command runs in: its server connection and its output streams.
import type { SkepClient, TypedDocument } from '../client/client.ts';
import { nameClusterInText } from '../shared/name-cluster.ts';
import { toPrintable, toSingleLine } from '../shared/printable.ts';
import { findUnknownCoordinate } from './older-server.ts';
import { scrubSecrets } from './output/scrub.ts';
import { renderText, type StyledText, styleLabel, supportsColors } from './output/style.ts';
import { getPlaintextWarning, type Settings } from './settings.ts';
import { withLargestFiles } from './too-large.ts';
import { createTransport, type Transport } from './transport.ts';

type OutputFormat = 'table' | 'json';

export type Session = {
  settings: Settings;
  transport: Transport;
  format: OutputFormat;
  /** A Go template that is rendered for each row or object instead of the table. */
  template?: string;
  /** Prints only ids, names and requested secrets. Warnings still go to standard error. */
  quiet: boolean;
  /** Whether standard error is a terminal, where a progress bar can be drawn. */
  isTerminal: boolean;
  /** Which streams a person reads. These get summaries and colours; the others keep the output that scripts parse. */
  isPretty: { out: boolean; err: boolean };
  /** Prints all of a refusal, also to a person. */
  verbose: boolean;
  /** The arguments of the command, without its options. */
  args: readonly string[];
  /** The ids of the operations whose summary was printed. */
  summarizedIds: Set<string>;
  /** The names of the clusters that the command has chosen among several. */
  chosenClusters: Set<string>;
  /** Adds `--cluster` to the commands in a text, if this command has chosen exactly one. `err` does that by itself. */
  nameCluster(text: string): string;
  /** Aborted by Ctrl-C. */
  signal: AbortSignal;
  out(text: StyledText): void;
  err(text: StyledText): void;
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
  /** The client itself, for documents that must not be adapted to an older server. */
  getClient(): Promise<SkepClient>;
  close(): Promise<void>;
};

type SessionOptions = Pick<Session, 'format' | 'template' | 'quiet' | 'signal'> &
  Partial<Pick<Session, 'verbose' | 'args'>> & {
    /** Whether the user has left the choice of the format to `skep`. */
    allowsPretty?: boolean;
  };

export const openSession = (
  settings: Settings,
  { format, template, quiet, signal, verbose = false, args = [], allowsPretty = false }: SessionOptions,
): Session => {
  // Some CI systems run their jobs on a terminal.
  const isPrettyStream = ({ isTTY }: NodeJS.WriteStream): boolean =>
    allowsPretty && !settings.isCi && isTTY === true;
  const isPretty = { out: isPrettyStream(process.stdout), err: isPrettyStream(process.stderr) };
  const hasColors = {
    out: isPretty.out && supportsColors(process.stdout),
    err: isPretty.err && supportsColors(process.stderr),
  };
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
  const chosenClusters = new Set<string>();
  const nameCluster = (text: string): string => {
    const [only = null, other] = chosenClusters;
    return other === undefined ? nameClusterInText(text, only) : text;
  };
  const err = (text: StyledText): void => {
    const styled = typeof text === 'string' && hasColors.err ? styleLabel(text) : text;
    process.stderr.write(`${renderText(styled, (span) => scrubSecrets(nameCluster(span)), hasColors.err)}\n`);
  };
  const transport = createTransport(settings, err);
  let serverAge = 0;
  const adaptDocument = async <Data, Variables>(
    document: TypedDocument<Data, Variables>,
    age: number,
  ): Promise<TypedDocument<Data, Variables> & { toString(): string }> => {
    if (age === 0) return document;
    const { withoutNewerFields } = await import('./fallback-document.ts');
    const text = withoutNewerFields(String(document), age);
    return { toString: () => text };
  };
  /** Rethrows the error unless the request should be repeated for an older server. */
  const detectOlderServer = async (error: unknown, assumedAge: number): Promise<void> => {
    if (findUnknownCoordinate(error) === null) throw error;
    const age = (await import('./fallback-document.ts')).inferServerAge(error);
    if (age <= assumedAge) throw error;
    if (age > serverAge) serverAge = age;
  };
  return {
    settings,
    transport,
    format,
    ...(template !== undefined && { template }),
    quiet,
    isTerminal: process.stderr.isTTY === true,
    isPretty,
    verbose,
    args,
    summarizedIds: new Set(),
    chosenClusters,
    nameCluster,
    signal,
    out: (text) => void process.stdout.write(`${renderText(text, toPrintable, hasColors.out)}\n`),
    err,
    hint: (text) => {
      if (!quiet && format === 'table' && template === undefined) err(`Hint: ${toSingleLine(text)}`);
    },
    request: async (document, variables) => {
      // A mutation may take effect once it is sent, so it is not aborted here. Its caller handles Ctrl-C.
      const isMutation = String(document).trimStart().startsWith('mutation');
      for (;;) {
        const age = serverAge;
        try {
          return await (await getClient()).request(
            await adaptDocument(document, age),
            variables,
            isMutation ? {} : { signal },
          );
        } catch (error) {
          await detectOlderServer(withLargestFiles(error, variables), age);
        }
      }
    },
    async *subscribe(document, variables, options) {
      const { webSocketBlocked } = transport;
      const stopSignal = AbortSignal.any([options?.signal ?? signal, webSocketBlocked]);
      for (;;) {
        const age = serverAge;
        try {
          yield* (await getClient()).subscribe(await adaptDocument(document, age), variables, {
            ...options,
            signal: stopSignal,
          });
          break;
        } catch (error) {
          await detectOlderServer(error, age);
        }
      }
      webSocketBlocked.throwIfAborted();
    },
    getClient,
    close: async () => {
      await clientPromise?.then(
        (client) => client.close(),
        () => undefined,
      );
    },
  };
};
