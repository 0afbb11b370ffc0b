// Which server is asked, with which key, about which cluster, and which host is meant by `self`.
import { CliError, usageError } from './complaint.ts';
import { type Context, getContext, readContexts } from './contexts.ts';
import { parsePins, requireTlsForPins } from './pins.ts';
import { readKey } from './values.ts';

/** As given on the command line. */
export type Given = { context?: string; server?: string; keyFile?: string; cluster?: string; on?: string };

export type Settings = {
  /** Of GraphQL. Several are separated by commas. */
  url: string;
  /** Of the certificates that are trusted. Empty: those that a known CA has signed. */
  pins: readonly string[];
  key(): string;
  /** Where the key is from, in words. */
  keyFrom: string;
  cluster: string | null;
  on: string | null;
};

/** Where a server listens when nobody says otherwise. */
const defaultServer = 'http://127.0.0.1:4000';

/** The addresses of GraphQL, separated by commas like the given ones. @throws Complaint BAD_USAGE */
export const graphqlUrl = (servers: string): string =>
  servers
    .split(',')
    .map((server) => oneUrl(server.trim()))
    .join();

const oneUrl = (server: string): string => {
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

/** A warning when others on the network could read the key; null: they cannot. */
export const inClear = (urls: string): string | null => {
  const open = urls
    .split(',')
    .map((url) => new URL(url))
    .find(
      ({ protocol, hostname }) =>
        protocol === 'http:' && !/^(127(\.\d+){3}|localhost|\[::1\])$/.test(hostname),
    );
  return open
    ? `Warning: The connection to ${open.host} has no TLS. Others on the network can read the key (NOT_ENCRYPTED)`
    : null;
};

const present = (value: string | undefined): string | undefined => (value === '' ? undefined : value);

/**
 * A server and its key come from the same place, so that no key reaches a server that it is not for: options, then
 * --context, then SKEP_SERVER with SKEP_KEY or SKEP_KEY_FILE, then SKEP_CONTEXT, then the context in use.
 */
export const resolveSettings = (given: Given, env: NodeJS.ProcessEnv): Settings => {
  const ofEnv = present(env.SKEP_SERVER);
  const name = given.context ?? (ofEnv === undefined ? present(env.SKEP_CONTEXT) : undefined);
  let context: Context | null = null;
  let named = name;
  if (given.server === undefined) {
    if (name !== undefined) context = getContext(readContexts(env), name);
    else if (
      ofEnv === undefined &&
      present(env.SKEP_KEY) === undefined &&
      present(env.SKEP_KEY_FILE) === undefined
    ) {
      const all = readContexts(env);
      if (all.current !== null) {
        named = all.current;
        context = getContext(all, all.current);
      }
    }
  } else if (given.context !== undefined) throw usageError('Use either --server or --context, not both.');
  const sources: readonly [string, string | undefined, (given: string) => string][] = [
    ['--key-file', given.keyFile, readKey],
    [`the context ${named}`, context?.key, (key) => key],
    ['SKEP_KEY', present(env.SKEP_KEY), (key) => key.trim()],
    ['SKEP_KEY_FILE', present(env.SKEP_KEY_FILE), readKey],
  ];
  const [from, source, read] = sources.find(([, value]) => value !== undefined) ?? [];
  const key = (): string => {
    if (source !== undefined && read) return read(source);
    throw new CliError(
      'denied',
      'NO_KEY',
      'No API key given.',
      'Run skep context create NAME --server URL < KEY_FILE, or set SKEP_KEY_FILE',
    );
  };
  const url = graphqlUrl(given.server ?? context?.server ?? ofEnv ?? defaultServer);
  const pinOfEnv = present(env.SKEP_SERVER_PIN);
  const pins = context?.pins ?? parsePins(pinOfEnv === undefined ? [] : [pinOfEnv]);
  requireTlsForPins(url, pins);
  return {
    url,
    pins,
    key,
    keyFrom: from ?? 'nowhere',
    cluster: given.cluster ?? present(env.SKEP_CLUSTER) ?? context?.cluster ?? null,
    on: given.on ?? present(env.SKEP_ON) ?? context?.on ?? null,
  };
};
