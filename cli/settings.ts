// Resolves the server, the API key, the cluster and the host that `self` refers to.
import { isLoopbackHost } from '../shared/loopback.ts';
import { sh } from '../shared/shell-quote.ts';
import { CliError, usageError } from './cli-error.ts';
import { type Context, getContext, readContexts } from './contexts.ts';
import { parsePins, requireTlsForPins } from './pins.ts';
import { readKey } from './values.ts';

/** The server options from the command line. */
export type ServerOptions = {
  context?: string;
  server?: string;
  keyFile?: string;
  cluster?: string;
  on?: string;
};

export type Settings = {
  /** The GraphQL URL. Several are separated by commas. */
  url: string;
  /**
   * The pins of the trusted certificates. If there are none, certificates signed by a known CA are trusted.
   */
  pins: readonly string[];
  key(): string;
  /** A description of where the key comes from. */
  keySource: string;
  /** The command that renews the token of `skep login`, or null if the key is no such token. */
  loginCommand: string | null;
  cluster: string | null;
  on: string | null;
  /** Whether the context asks before a risky change. */
  confirm: boolean;
  /** Some CI systems run their jobs in a terminal, where a question would wait forever. */
  isCi: boolean;
};

/** The address on which a server listens by default. */
const defaultServer = 'http://127.0.0.1:4000';

/**
 * Converts comma-separated server addresses to comma-separated GraphQL URLs.
 * @throws CliError BAD_USAGE
 */
export const toGraphqlUrls = (servers: string): string =>
  servers
    .split(',')
    .map((server) => toGraphqlUrl(server.trim()))
    .join();

const toGraphqlUrl = (server: string): string => {
  const text = /^\w+:\/\//.test(server) ? server : `https://${server}`;
  if (!URL.canParse(text))
    throw usageError(`'${server}' is not a valid server URL.`, 'Example: https://skep.example.org');
  const url = new URL(text);
  if (!/^https?:$/.test(url.protocol)) throw usageError(`'${server}' is not an https or http URL.`);
  if (url.username !== '' || url.password !== '')
    throw usageError(
      'The server URL contains a user or password.',
      'Pass the key with SKEP_KEY_FILE or a context',
    );
  if (url.pathname === '/') url.pathname = '/graphql';
  return url.href;
};

/** Returns a warning if others on the network could read the key, otherwise null. */
export const getPlaintextWarning = (urls: string): string | null => {
  const insecureUrl = urls
    .split(',')
    .map((url) => new URL(url))
    .find(({ protocol, hostname }) => protocol === 'http:' && !isLoopbackHost(hostname));
  return insecureUrl
    ? `Warning: The connection to ${insecureUrl.host} has no TLS. Others on the network can read the key (NOT_ENCRYPTED)`
    : null;
};

const nonEmpty = (value: string | undefined): string | undefined => (value === '' ? undefined : value);

/**
 * A server and its key come from the same source, so that a key is never sent to the wrong server. The
 * precedence is: options, --context, SKEP_SERVER with SKEP_KEY or SKEP_KEY_FILE, SKEP_CONTEXT, the current
 * context.
 */
export const resolveSettings = (options: ServerOptions, env: NodeJS.ProcessEnv): Settings => {
  const envServer = nonEmpty(env.SKEP_SERVER);
  const name = options.context ?? (envServer === undefined ? nonEmpty(env.SKEP_CONTEXT) : undefined);
  let context: Context | null = null;
  let contextName = name;
  if (options.server === undefined) {
    if (name !== undefined) context = getContext(readContexts(env), name);
    else if (
      envServer === undefined &&
      nonEmpty(env.SKEP_KEY) === undefined &&
      nonEmpty(env.SKEP_KEY_FILE) === undefined
    ) {
      const stored = readContexts(env);
      if (stored.current !== null) {
        contextName = stored.current;
        context = getContext(stored, stored.current);
      }
    }
  } else if (options.context !== undefined) throw usageError('Use either --server or --context, not both.');
  const loginCommand = name === undefined ? 'skep login' : sh`skep login --context ${name}`;
  const usesLogin = options.keyFile === undefined && context !== null && (!!context.token || !context.key);
  const sources: readonly [string, string | undefined, (options: string) => string][] = [
    ['--key-file', options.keyFile, readKey],
    [`skep login, in the context ${contextName}`, context?.token, (token) => token],
    [`the context ${contextName}`, context?.key, (key) => key],
    ['SKEP_KEY', nonEmpty(env.SKEP_KEY), (key) => key.trim()],
    ['SKEP_KEY_FILE', nonEmpty(env.SKEP_KEY_FILE), readKey],
  ];
  // After a logout, a key from the environment must not be sent to the context's server.
  const isLoggedOut = usesLogin && !context?.token;
  const [keySource, source, read] =
    (isLoggedOut ? [] : sources).find(([, value]) => value !== undefined) ?? [];
  const key = (): string => {
    if (source !== undefined && read) return read(source);
    if (isLoggedOut) throw new CliError('denied', 'NO_KEY', 'You are not logged in.', `Run: ${loginCommand}`);
    throw new CliError(
      'denied',
      'NO_KEY',
      'No API key given.',
      'Run skep login URL. With a key, run skep context create NAME --server URL < KEY_FILE, or set SKEP_KEY_FILE',
    );
  };
  const url = toGraphqlUrls(options.server ?? context?.server ?? envServer ?? defaultServer);
  const envPin = nonEmpty(env.SKEP_SERVER_PIN);
  const pins = context?.pins ?? parsePins(envPin === undefined ? [] : [envPin]);
  requireTlsForPins(url, pins);
  return {
    url,
    pins,
    key,
    keySource: keySource ?? 'nowhere',
    loginCommand: usesLogin ? loginCommand : null,
    cluster: options.cluster ?? nonEmpty(env.SKEP_CLUSTER) ?? context?.cluster ?? null,
    on: options.on ?? nonEmpty(env.SKEP_ON) ?? context?.on ?? null,
    confirm: context?.confirm === true,
    isCi: !/^(|0|false)$/i.test(env.CI ?? ''),
  };
};
