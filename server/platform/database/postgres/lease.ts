// One server is active: the one whose session holds an advisory lock. It writes through that session alone, so whoever has
// lost the lock cannot write.
import { setTimeout as delay } from 'node:timers/promises';
import { DatabaseError } from '../database-error.ts';
import type { Problem } from '../store.ts';
import { answered, isAnswer } from './answers.ts';
import { connectToPrimary, hangUp, type Session } from './connect.ts';

/** Of the advisory lock; locks belong to one database. */
const lockKey = 0x736b6570;
const lookEveryMs = 500;
const beatEveryMs = 1_000;
/** A server that gives no sign for so long is ended in the database, such as one whose machine is frozen. */
const silentAfterSeconds = 10;
/** So many seconds may PostgreSQL not answer its active server. Counted by beats: a busy machine delays those as well. */
const maxUnanswered = 10;
/** After so many, callers hear of it. */
const unansweredTold = 5;

/**
 * A session in which PostgreSQL itself works, or waits for its copy, is not silent. One whose client takes no answer is.
 */
const endSilentHolder = `SELECT pg_terminate_backend(a.pid) FROM pg_locks l JOIN pg_stat_activity a USING (pid)
  WHERE l.locktype = 'advisory' AND l.granted AND l.classid = 0 AND l.objid = ${lockKey} AND a.datname = current_database()
  AND (a.state <> 'active' OR a.wait_event_type = 'Client')
  AND clock_timestamp() - a.state_change > interval '${silentAfterSeconds} s'`;

/** What a waiting server can say: where the active one is, or why it cannot take over. */
export type Waiting = {
  activeUrl: string | null;
  publicKey: string | null;
  problem: string | null;
  /** For the log alone: names addresses and users. */
  reason?: string;
};

/** What the active server stored (`storeShared`); the table may not be there yet. */
const sharedFacts = async ({ ask }: Session): Promise<Waiting> => {
  const { rows } = await ask(
    `SELECT "key", "value" FROM "Setting" WHERE "key" IN ('activeUrl', 'publicKey')`,
  ).catch(() => ({ rows: [] }));
  const { activeUrl = null, publicKey = null } = Object.fromEntries(
    rows.map(({ key, value }) => [key, value]),
  );
  return { activeUrl, publicKey, problem: null };
};

/** Takes the lease for the life of the session, unless another one has it. */
export const tryLease = async ({ ask }: Session): Promise<boolean> =>
  (await ask(`SELECT pg_try_advisory_lock(${lockKey}) AS taken`)).rows[0].taken;

/**
 * Waits until this server is the active one, also while PostgreSQL itself fails over.
 *
 * @param waiting hears of each look that was in vain.
 * @throws {DatabaseError} `DATABASE_UNUSABLE` when PostgreSQL refuses the user or the database.
 */
export const takeLease = async (url: string, waiting: (state: Waiting) => void): Promise<Session> => {
  for (;;) {
    let session: Session | null = null;
    try {
      session = await connectToPrimary(url);
      const { client } = session;
      for (;;) {
        if (await answered(tryLease(session))) return session;
        await answered(client.query(endSilentHolder));
        waiting(await answered(sharedFacts(session)));
        await delay(lookEveryMs);
      }
    } catch (error) {
      if (session) hangUp(session.client);
      if (error instanceof DatabaseError && error.code === 'DATABASE_UNUSABLE') throw error;
      waiting({
        activeUrl: null,
        publicKey: null,
        problem: 'no PostgreSQL takes writes; see the log of this server',
        reason: error instanceof Error ? error.message : String(error),
      });
      await delay(lookEveryMs);
    }
  }
};

const silent: Problem = { why: 'PostgreSQL does not answer', canRead: false };
const unconfirmed: Problem = {
  why: 'PostgreSQL confirms no changes; its synchronous copy may be down',
  canRead: true,
};

export type Lease = {
  /** Why PostgreSQL stores nothing now; null: it does. */
  problem(): Problem | null;
  /** Ends the signs of life; the lease ends with the session. */
  stop(): void;
};

/**
 * Gives a sign of life each second, and calls `lost` once when the session has ended or PostgreSQL no longer answers.
 *
 * @param ask a query on another connection: a write may wait for the copy as long as it takes.
 * @param changed hears when a problem begins, and of its end.
 */
export const keepLease = (
  { client, ask: send }: Session,
  ask: () => Promise<unknown>,
  lost: (why: string) => void,
  changed: (problem: Problem | null) => void,
): Lease => {
  const reader = createBeat(ask);
  const writer = createBeat(() => send('SELECT 1'));
  let problem: Problem | null = null;
  const end = (why: string): void => {
    stop();
    lost(why);
  };
  const onEnd = (): void => end('PostgreSQL ended the session that holds the lease');
  // At once: after it, queries fail whose result is not known.
  const onError = ({ message }: Error): void => end(`The session that holds the lease is lost: ${message}`);
  const onNotice = ({ message = '', routine }: { message?: string; routine?: string }): void => {
    // Then COMMIT succeeds, though the copy lacks what it wrote. The message can be in any language.
    if (routine === 'SyncRepWaitForLSN') end(`PostgreSQL no longer waits for its copy: ${message}`);
  };
  const timer = setInterval(() => {
    const unanswered = reader.beat();
    const unwritten = writer.beat();
    if (unanswered > maxUnanswered) return end(`PostgreSQL has not answered for ${maxUnanswered} seconds`);
    const before = problem;
    problem = unanswered > unansweredTold ? silent : unwritten > unansweredTold ? unconfirmed : null;
    if (problem !== before) changed(problem);
  }, beatEveryMs);
  const stop = (): void => {
    clearInterval(timer);
    client.off('end', onEnd).off('error', onError).off('notice', onNotice);
  };
  client.on('end', onEnd).on('error', onError).on('notice', onNotice);
  return { problem: () => problem, stop };
};

/** `beat` asks, unless it still waits for an answer. @returns how many beats ago the last answer came. */
const createBeat = (ask: () => Promise<unknown>) => {
  let unanswered = 0;
  let isAsked = false;
  return {
    beat: (): number => {
      unanswered += 1;
      if (!isAsked) {
        isAsked = true;
        ask()
          .catch((error: unknown) => {
            // Such as too many connections.
            if (!isAnswer(error)) throw error;
          })
          .then(
            () => {
              unanswered = 0;
            },
            () => undefined,
          )
          .finally(() => {
            isAsked = false;
          });
      }
      return unanswered;
    },
  };
};
