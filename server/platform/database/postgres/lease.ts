// Elects the active server: the one whose session holds an advisory lock. It writes only through that
// session, so a server that has lost the lock cannot write.
import { setTimeout as delay } from 'node:timers/promises';
import { getErrorMessage } from '../../../../shared/error-message.ts';
import { DatabaseError } from '../database-error.ts';
import type { StoreProblem } from '../store.ts';
import { connectToPrimary, disconnect, type Session } from './connect.ts';
import { isServerError, withResponseTimeout } from './connection-errors.ts';

/** The key of the advisory lock. Such locks are scoped to one database. */
const lockKey = 0x736b6570;
/** Each waiting server holds this lock in shared mode, so that the active one sees it. */
const standbyLockKey = lockKey + 1;
const pollIntervalMs = 500;
const heartbeatIntervalMs = 1_000;
/**
 * The session of a server that is silent for this long, for example because its machine is frozen, is
 * terminated.
 */
const holderTimeoutSeconds = 10;
/**
 * How many seconds PostgreSQL may leave the active server without a response. It is counted in heartbeats,
 * because a busy machine delays those too.
 */
const maxMissedHeartbeats = 10;
/** After this many missed heartbeats, the problem is reported to callers. */
const missedHeartbeatsToWarn = 5;

/**
 * A session does not count as silent while PostgreSQL is working or waiting for its replica. It does if the
 * client is not reading the response.
 */
const terminateSilentHolderSql = `SELECT pg_terminate_backend(a.pid) FROM pg_locks l JOIN pg_stat_activity a USING (pid)
  WHERE l.locktype = 'advisory' AND l.granted AND l.classid = 0 AND l.objid = ${lockKey} AND a.datname = current_database()
  AND (a.state <> 'active' OR a.wait_event_type = 'Client')
  AND clock_timestamp() - a.state_change > interval '${holderTimeoutSeconds} s'`;

/** A waiting server polls twice a second, so a silent session belongs to a frozen machine. */
export const findStandbySql = `SELECT 1 FROM pg_locks l JOIN pg_stat_activity a USING (pid)
  WHERE l.locktype = 'advisory' AND l.classid = 0 AND l.objid = ${standbyLockKey} AND a.datname = current_database()
  AND (a.state_change IS NULL OR clock_timestamp() - a.state_change < interval '${holderTimeoutSeconds} s')`;

/** What a standby server can report: where the active server is, or why it cannot take over. */
export type StandbyState = {
  activeUrl: string | null;
  publicKey: string | null;
  /** The generation of the database, if it has data. */
  generation?: string;
  problem: string | null;
  /** Only for the log, because it contains addresses and user names. */
  reason?: string;
};

/** Reads what the active server stored (`storeActiveServer`). The table may not exist yet. */
const readActiveServer = async ({ query }: Session): Promise<StandbyState> => {
  const { rows } = await query(
    `SELECT "key", "value" FROM "Setting" WHERE "key" IN ('activeUrl', 'publicKey', 'generation')`,
  ).catch(() => ({ rows: [] }));
  const {
    activeUrl = null,
    publicKey = null,
    generation,
  } = Object.fromEntries(rows.map(({ key, value }) => [key, value]));
  return { activeUrl, publicKey, generation, problem: null };
};

/** Acquires the lease for the life of the session, unless another session holds it. */
export const tryAcquireLease = async ({ query }: Session): Promise<boolean> =>
  (await query(`SELECT pg_try_advisory_lock(${lockKey}) AS taken`)).rows[0].taken;

/**
 * Waits until this server is the active one, even across a PostgreSQL failover.
 *
 * @param onWaiting is called after each unsuccessful attempt.
 * @throws {DatabaseError} `DATABASE_UNUSABLE` if PostgreSQL rejects the user or the database.
 */
export const acquireLease = async (
  url: string,
  onWaiting: (state: StandbyState) => void,
): Promise<Session> => {
  for (;;) {
    let session: Session | null = null;
    try {
      session = await connectToPrimary(url);
      const { client } = session;
      await withResponseTimeout(client.query(`SELECT pg_advisory_lock_shared(${standbyLockKey})`));
      for (;;) {
        if (await withResponseTimeout(tryAcquireLease(session))) {
          await withResponseTimeout(client.query(`SELECT pg_advisory_unlock_shared(${standbyLockKey})`));
          return session;
        }
        await withResponseTimeout(client.query(terminateSilentHolderSql));
        onWaiting(await withResponseTimeout(readActiveServer(session)));
        await delay(pollIntervalMs);
      }
    } catch (error) {
      if (session) disconnect(session.client);
      if (error instanceof DatabaseError && error.code === 'DATABASE_UNUSABLE') throw error;
      onWaiting({
        activeUrl: null,
        publicKey: null,
        problem: 'no PostgreSQL takes writes; see the log of this server',
        reason: getErrorMessage(error),
      });
      await delay(pollIntervalMs);
    }
  }
};

const unresponsiveProblem: StoreProblem = { why: 'PostgreSQL does not answer', canRead: false };
const unconfirmedProblem: StoreProblem = {
  why: 'PostgreSQL confirms no changes; its synchronous copy may be down',
  canRead: true,
};

export type Lease = {
  /** Returns why PostgreSQL cannot store anything now, or null if it can. */
  problem(): StoreProblem | null;
  /** Stops the heartbeats. The lease itself ends with the session. */
  stop(): void;
};

/**
 * Sends a heartbeat every second, and calls `onLost` once when the session has ended or PostgreSQL stops
 * responding.
 *
 * @param pingReader sends a query on another connection, because a write may wait for the replica
 * indefinitely.
 * @param onProblemChange is called when a problem starts or ends.
 */
export const maintainLease = (
  { client, query: send }: Session,
  pingReader: () => Promise<unknown>,
  onLost: (reason: string) => void,
  onProblemChange: (problem: StoreProblem | null) => void,
): Lease => {
  const reader = createHeartbeat(pingReader);
  const writer = createHeartbeat(() => send('SELECT 1'));
  let problem: StoreProblem | null = null;
  const end = (reason: string): void => {
    stop();
    onLost(reason);
  };
  const onEnd = (): void => end('PostgreSQL ended the session that holds the lease');
  // Report the loss at once, because queries with an unknown result fail right after this event.
  const onError = ({ message }: Error): void => end(`The session that holds the lease is lost: ${message}`);
  const onNotice = ({ message = '', routine }: { message?: string; routine?: string }): void => {
    // In this case COMMIT succeeds although the replica lacks the data. The message can be in any language.
    if (routine === 'SyncRepWaitForLSN') end(`PostgreSQL no longer waits for its copy: ${message}`);
  };
  const timer = setInterval(() => {
    const missedReads = reader.beat();
    const missedWrites = writer.beat();
    if (missedReads > maxMissedHeartbeats)
      return end(`PostgreSQL has not answered for ${maxMissedHeartbeats} seconds`);
    const before = problem;
    problem =
      missedReads > missedHeartbeatsToWarn
        ? unresponsiveProblem
        : missedWrites > missedHeartbeatsToWarn
          ? unconfirmedProblem
          : null;
    if (problem !== before) onProblemChange(problem);
  }, heartbeatIntervalMs);
  const stop = (): void => {
    clearInterval(timer);
    client.off('end', onEnd).off('error', onError).off('notice', onNotice);
  };
  client.on('end', onEnd).on('error', onError).on('notice', onNotice);
  return { problem: () => problem, stop };
};

/**
 * `beat` sends a ping unless one is still pending.
 * @returns the number of beats since the last response.
 */
const createHeartbeat = (ping: () => Promise<unknown>) => {
  let missed = 0;
  let isPending = false;
  return {
    beat: (): number => {
      missed += 1;
      if (!isPending) {
        isPending = true;
        ping()
          .catch((error: unknown) => {
            // An error such as "too many connections" still counts as a response.
            if (!isServerError(error)) throw error;
          })
          .then(
            () => {
              missed = 0;
            },
            () => undefined,
          )
          .finally(() => {
            isPending = false;
          });
      }
      return missed;
    },
  };
};
