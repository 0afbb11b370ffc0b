// Connects to whichever of the configured PostgreSQL addresses currently accepts writes.
import pg, { type QueryArrayConfig, type QueryConfig, type QueryResult } from 'pg';
import { DatabaseError } from '../database-error.ts';
import { redactAddress, splitAddresses } from './addresses.ts';
import { isServerError, withResponseTimeout } from './connection-errors.ts';
import { buildSettingsSql, inspectServer, readTimeline, type ServerInfo } from './session-settings.ts';
import { connectionStringsFor } from './tls-modes.ts';

const connectTimeoutMs = 3_000;

const toClientConfig = (connectionString: string): pg.ClientConfig => ({
  connectionString,
  connectionTimeoutMillis: connectTimeoutMs,
  // Firewalls drop idle connections.
  keepAlive: true,
  keepAliveInitialDelayMillis: 10_000,
  application_name: 'skep-server',
});

/**
 * Sends a query after the earlier ones have completed. A text with several statements returns the result of
 * the last.
 */
export type QueryFunction = (query: string | QueryConfig | QueryArrayConfig) => Promise<QueryResult>;

export type Session = {
  readonly client: pg.Client;
  /** The connection string that worked, with the TLS mode translated for the driver. */
  readonly address: string;
  /** The schema that holds the tables. */
  readonly schema: string;
  readonly query: QueryFunction;
  /** Earlier primaries that still accept writes. */
  readonly formerPrimaries: readonly string[];
  /** Other addresses that accept writes, if it is unknown which one was promoted last. */
  readonly unrankedPrimaries: readonly string[];
};

/** PostgreSQL cannot store NUL in text, so it is replaced with U+FFFD. */
export const replaceNul = <Value>(value: Value): Value =>
  typeof value === 'string' && value.includes('\0') ? (value.replaceAll('\0', '\uFFFD') as Value) : value;

const sanitizeQuery = (query: string | QueryConfig | QueryArrayConfig): QueryConfig =>
  typeof query === 'string' ? { text: query } : { ...query, values: query.values?.map(replaceNul) };

const serializeQueries = (client: pg.Client): QueryFunction => {
  let last: Promise<unknown> = Promise.resolve();
  return (query) => {
    const response = last.then(async () => {
      const result = (await client.query(sanitizeQuery(query))) as QueryResult | QueryResult[];
      return Array.isArray(result) ? (result.at(-1) as QueryResult) : result;
    });
    last = response.catch(() => undefined);
    return response;
  };
};

/** Also destroys the socket, because `end()` alone waits for a response. */
export const disconnect = (client: pg.Client): void => {
  client.end().catch(() => undefined);
  const { stream } = (client as unknown as { connection: { stream: { destroy(): void } } }).connection;
  setTimeout(() => stream.destroy(), 1_000).unref();
};

/** The codes for a wrong user, password or database, which retrying cannot fix. */
const configErrorCodes = ['28000', '28P01', '3D000'];

type WritableServer = {
  client: pg.Client;
  address: string;
  displayAddress: string;
  info: ServerInfo;
  timeline: number | null;
};
type ConnectFailure = { message: string; isConfigError: boolean };
type OpenClient = { client: pg.Client; address: string };

const openClient = async (address: string): Promise<OpenClient> => {
  const client = new pg.Client(toClientConfig(address));
  // Without a listener, an error on an idle session would crash the process. Users of the session detect its
  // end themselves.
  client.on('error', () => undefined);
  try {
    await client.connect();
    return { client, address };
  } catch (error) {
    disconnect(client);
    throw error;
  }
};

const openWithFallback = async (address: string): Promise<OpenClient> => {
  const [preferred = address, fallback] = connectionStringsFor(address);
  try {
    return await openClient(preferred);
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    // Retrying an unreachable host would only make the caller wait twice.
    const isUnreachable = syscall === 'connect' || syscall === 'getaddrinfo' || /timeout/.test(message);
    if (fallback === undefined || isUnreachable) throw error;
    return openClient(fallback).catch((fallbackError: NodeJS.ErrnoException) => {
      // Where pg_hba.conf requires TLS, the first error names the real cause, such as a wrong password.
      throw isServerError(error) && fallbackError.code === '28000' ? error : fallbackError;
    });
  }
};

const getTlsHint = (code: string): string => {
  if (/SELF_SIGNED|UNABLE_TO/.test(code)) return '; add sslrootcert=FILE with its CA to the address';
  return code === 'ERR_TLS_CERT_ALTNAME_INVALID'
    ? '; connect by a name in the certificate, or use sslmode=verify-ca with sslrootcert=FILE'
    : '';
};

const connect = async (address: string, needsTimeline: boolean): Promise<WritableServer | ConnectFailure> => {
  const shown = redactAddress(address);
  let connected: OpenClient | undefined;
  try {
    connected = await openWithFallback(address);
    const { client } = connected;
    const about = await withResponseTimeout(inspectServer(client));
    if (about.problem === null) {
      const timeline = needsTimeline ? await withResponseTimeout(readTimeline(client)) : null;
      return { ...connected, displayAddress: shown, info: about, timeline };
    }
    disconnect(client);
    return { message: `${shown} ${about.problem}`, isConfigError: !about.isCopy };
  } catch (error) {
    if (connected) disconnect(connected.client);
    const { code = '', message, syscall } = error as NodeJS.ErrnoException;
    // A file that the address names is missing.
    const isRefused = configErrorCodes.includes(code) || syscall === 'open';
    return { message: `${shown}: ${message || code}${getTlsHint(code)}`, isConfigError: isRefused };
  }
};

/**
 * Opens a dedicated session on the primary. If two servers accept writes, the one that was promoted last is
 * the primary, and the other was not shut down. If PostgreSQL does not report that, the first address is
 * used.
 *
 * @throws {DatabaseError} `DATABASE_UNREACHABLE`, or `DATABASE_UNUSABLE` if all addresses reject these
 * settings.
 */
export const connectToPrimary = async (url: string): Promise<Session> => {
  const addresses = splitAddresses(url);
  const attempts = await Promise.all(addresses.map((address) => connect(address, addresses.length > 1)));
  const writable = attempts.flatMap((attempt) => ('client' in attempt ? attempt : []));
  const isRanked = writable.every(({ timeline }) => timeline !== null);
  if (isRanked) writable.sort((a, b) => Number(b.timeline) - Number(a.timeline));
  const [primary, ...others] = writable;
  for (const { client } of others) disconnect(client);
  if (primary) {
    const { client, address, info } = primary;
    const older = others.filter(({ timeline }) => Number(timeline) < Number(primary.timeline));
    const former = isRanked ? older.map(({ displayAddress }) => displayAddress) : [];
    const unranked = isRanked ? [] : others.map(({ displayAddress }) => displayAddress);
    return {
      client,
      address,
      schema: info.schema,
      query: serializeQueries(client),
      formerPrimaries: former,
      unrankedPrimaries: unranked,
    };
  }
  const failures = attempts.flatMap((attempt) => ('message' in attempt ? attempt : []));
  throw new DatabaseError(
    failures.every(({ isConfigError }) => isConfigError) ? 'DATABASE_UNUSABLE' : 'DATABASE_UNREACHABLE',
    `no PostgreSQL takes writes: ${failures.map(({ message }) => message).join('; ')}`,
  );
};

const readerCount = 5;

/** Creates the pool of read connections. A connection that breaks while idle is replaced. */
export const createReaderPool = (address: string): pg.Pool => {
  const pool = new pg.Pool({
    ...toClientConfig(address),
    max: readerCount,
    idleTimeoutMillis: 0,
    // This timeout would also apply to queries that wait for a connection. The lease stops a server whose
    // PostgreSQL is unresponsive.
    connectionTimeoutMillis: 0,
    verify: (client, done) => {
      client.query(buildSettingsSql({ isReader: true })).then(() => done(), done);
    },
  }).on('error', () => undefined);
  // Open all connections now, because other programs may use up the free ones later.
  for (let n = 0; n < readerCount; n += 1) pool.query('SELECT 1').catch(() => undefined);
  const poolQuery = pool.query.bind(pool);
  return Object.assign(pool, { query: (query: string | QueryConfig) => poolQuery(sanitizeQuery(query)) });
};
