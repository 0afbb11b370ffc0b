// Connections to the PostgreSQL that takes writes now, whichever of the configured addresses that is.
import pg, { type QueryArrayConfig, type QueryConfig, type QueryResult } from 'pg';
import { DatabaseError } from '../database-error.ts';
import { addressesOf, shownAddress } from './addresses.ts';
import { answered, isAnswer } from './answers.ts';
import { type About, lookAt, readTimeline, settings } from './session-settings.ts';
import { connectionStringsFor } from './tls-modes.ts';

const connectTimeoutMs = 3_000;

const optionsOf = (connectionString: string): pg.ClientConfig => ({
  connectionString,
  connectionTimeoutMillis: connectTimeoutMs,
  // Firewalls forget connections on which nothing is sent.
  keepAlive: true,
  keepAliveInitialDelayMillis: 10_000,
  application_name: 'skep-server',
});

/** Sends a query when those before it are answered. Several statements in one text have the last one's result. */
export type Ask = (query: string | QueryConfig | QueryArrayConfig) => Promise<QueryResult>;

export type Session = {
  readonly client: pg.Client;
  /** The connection string that worked, with the TLS mode as the driver takes it. */
  readonly address: string;
  /** Where the tables are. */
  readonly schema: string;
  readonly ask: Ask;
  /** Others that take writes too, though they were the primary before this one. */
  readonly former: readonly string[];
  /** Other addresses that take writes too, when it is not known which one was promoted last. */
  readonly unranked: readonly string[];
};

/** PostgreSQL keeps no NUL character in a text: U+FFFD takes its place. */
export const withoutNul = <Value>(value: Value): Value =>
  typeof value === 'string' && value.includes('\0') ? (value.replaceAll('\0', '\uFFFD') as Value) : value;

const kept = (query: string | QueryConfig | QueryArrayConfig): QueryConfig =>
  typeof query === 'string' ? { text: query } : { ...query, values: query.values?.map(withoutNul) };

const inOrder = (client: pg.Client): Ask => {
  let last: Promise<unknown> = Promise.resolve();
  return (query) => {
    const answer = last.then(async () => {
      const result = (await client.query(kept(query))) as QueryResult | QueryResult[];
      return Array.isArray(result) ? (result.at(-1) as QueryResult) : result;
    });
    last = answer.catch(() => undefined);
    return answer;
  };
};

/** Not `end()` alone, which waits for an answer. */
export const hangUp = (client: pg.Client): void => {
  client.end().catch(() => undefined);
  const { stream } = (client as unknown as { connection: { stream: { destroy(): void } } }).connection;
  setTimeout(() => stream.destroy(), 1_000).unref();
};

/** Wrong settings, which no waiting makes right: the user, the password, the database. */
const refusals = ['28000', '28P01', '3D000'];

type Found = { client: pg.Client; address: string; shown: string; about: About; timeline: number | null };
type Reason = { why: string; isRefused: boolean };
type Connected = { client: pg.Client; address: string };

const openClient = async (address: string): Promise<Connected> => {
  const client = new pg.Client(optionsOf(address));
  // An error of an idle session would end the process; who uses it hears of its end.
  client.on('error', () => undefined);
  try {
    await client.connect();
    return { client, address };
  } catch (error) {
    hangUp(client);
    throw error;
  }
};

const openWithFallback = async (address: string): Promise<Connected> => {
  const [preferred = address, fallback] = connectionStringsFor(address);
  try {
    return await openClient(preferred);
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    // A host that does not answer would only make the caller wait twice.
    const isUnreachable = syscall === 'connect' || syscall === 'getaddrinfo' || /timeout/.test(message);
    if (fallback === undefined || isUnreachable) throw error;
    return openClient(fallback).catch((fallbackError: NodeJS.ErrnoException) => {
      // Where pg_hba.conf requires TLS, the first error names the real cause, such as a wrong password.
      throw isAnswer(error) && fallbackError.code === '28000' ? error : fallbackError;
    });
  }
};

const hintFor = (code: string): string => {
  if (/SELF_SIGNED|UNABLE_TO/.test(code)) return '; add sslrootcert=FILE with its CA to the address';
  return code === 'ERR_TLS_CERT_ALTNAME_INVALID'
    ? '; connect by a name in the certificate, or use sslmode=verify-ca with sslrootcert=FILE'
    : '';
};

const connect = async (address: string, needsTimeline: boolean): Promise<Found | Reason> => {
  const shown = shownAddress(address);
  let connected: Connected | undefined;
  try {
    connected = await openWithFallback(address);
    const { client } = connected;
    const about = await answered(lookAt(client));
    if (about.problem === null) {
      const timeline = needsTimeline ? await answered(readTimeline(client)) : null;
      return { ...connected, shown, about, timeline };
    }
    hangUp(client);
    return { why: `${shown} ${about.problem}`, isRefused: !about.isCopy };
  } catch (error) {
    if (connected) hangUp(connected.client);
    const { code = '', message, syscall } = error as NodeJS.ErrnoException;
    // A file that the address names is missing.
    const isRefused = refusals.includes(code) || syscall === 'open';
    return { why: `${shown}: ${message || code}${hintFor(code)}`, isRefused };
  }
};

/**
 * A session of its own, which lasts until it is ended. Of two that take writes, the one that was promoted last is the
 * primary: the other one was not switched off. Where PostgreSQL does not report that, the first address is used.
 *
 * @throws {DatabaseError} `DATABASE_UNREACHABLE`, or `DATABASE_UNUSABLE` when all addresses refuse these settings.
 */
export const connectToPrimary = async (url: string): Promise<Session> => {
  const addresses = addressesOf(url);
  const all = await Promise.all(addresses.map((address) => connect(address, addresses.length > 1)));
  const found = all.flatMap((each) => ('client' in each ? each : []));
  const isRanked = found.every(({ timeline }) => timeline !== null);
  if (isRanked) found.sort((a, b) => Number(b.timeline) - Number(a.timeline));
  const [primary, ...others] = found;
  for (const { client } of others) hangUp(client);
  if (primary) {
    const { client, address, about } = primary;
    const older = others.filter(({ timeline }) => Number(timeline) < Number(primary.timeline));
    const former = isRanked ? older.map(({ shown }) => shown) : [];
    const unranked = isRanked ? [] : others.map(({ shown }) => shown);
    return { client, address, schema: about.schema, ask: inOrder(client), former, unranked };
  }
  const reasons = all.flatMap((each) => ('why' in each ? each : []));
  throw new DatabaseError(
    reasons.every(({ isRefused }) => isRefused) ? 'DATABASE_UNUSABLE' : 'DATABASE_UNREACHABLE',
    `no PostgreSQL takes writes: ${reasons.map(({ why }) => why).join('; ')}`,
  );
};

const readerCount = 5;

/** Connections that read. One that breaks while nobody uses it is replaced. */
export const createReaders = (address: string): pg.Pool => {
  const pool = new pg.Pool({
    ...optionsOf(address),
    max: readerCount,
    idleTimeoutMillis: 0,
    // Of queries that wait for a connection, too. The lease ends a server whose PostgreSQL does not answer.
    connectionTimeoutMillis: 0,
    verify: (client, done) => {
      client.query(settings({ isReader: true })).then(() => done(), done);
    },
  }).on('error', () => undefined);
  // All at once: later, other programs may have taken the last ones.
  for (let n = 0; n < readerCount; n += 1) pool.query('SELECT 1').catch(() => undefined);
  const ask = pool.query.bind(pool);
  return Object.assign(pool, { query: (query: string | QueryConfig) => ask(kept(query)) });
};
