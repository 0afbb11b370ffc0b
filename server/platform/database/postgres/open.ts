// Opens PostgreSQL for the active server: waits for the lease, migrates the tables, and maintains the lease.
import { DatabaseError } from '../database-error.ts';
import type { Store } from '../store.ts';
import { createReaderPool, disconnect, type Session } from './connect.ts';
import { isConnectionLoss } from './connection-errors.ts';
import { acquireLease, findStandbySql, maintainLease, type StandbyState } from './lease.ts';
import { migratePostgres } from './migrations.ts';
import { createPostgresStore } from './store.ts';
import { warnAboutSettings } from './warnings.ts';

type OpenPostgresOptions = {
  url: string;
  /** The folder of the migrations. */
  migrations: string;
  /** Called after each unsuccessful attempt to acquire the lease. */
  onWaiting: (state: StandbyState) => void;
  /** Called with the lease, before anything is written. It throws to refuse the database. */
  validate?: (session: Session) => Promise<void>;
  /** Called once. Another server may be active by then, so this one must exit immediately. */
  onLost: (error: DatabaseError) => void;
  /** Receives warnings about what an operator should correct. */
  warn: (text: string) => void;
};

/** @throws {DatabaseError} `DATABASE_UNUSABLE`, `MIGRATION_*` or `TRIGGER_MISSING`. */
export const openPostgres = async (options: OpenPostgresOptions): Promise<Store> => {
  for (;;) {
    const session = await acquireLease(options.url, options.onWaiting);
    const store = await openSession(session, options);
    if (store !== null) return store;
  }
};

/** @returns the number of this takeover. */
const prepare = async (
  session: Session,
  { migrations, validate, warn }: OpenPostgresOptions,
): Promise<number> => {
  await validate?.(session);
  await migratePostgres(session, migrations);
  const { rows } = await session.query(`SELECT "value" FROM "Setting" WHERE "key" = 'movedAway'`);
  if (rows.length > 0)
    throw new DatabaseError(
      'DATABASE_UNUSABLE',
      `The data of this PostgreSQL database was moved to SQLite at ${rows[0].value}. Unset SKEP_DATABASE`,
    );
  await warnAboutSettings(session, warn);
  const term = await session.query(
    `INSERT INTO "Setting" ("key", "value") VALUES ('term', '1')
     ON CONFLICT ("key") DO UPDATE SET "value" = "Setting"."value"::bigint + 1 RETURNING "value"`,
  );
  return Number(term.rows[0].value);
};

/**
 * @returns null if the session is already lost. A PostgreSQL that was killed can still respond for a moment
 * and grant the lease.
 */
const openSession = async (session: Session, options: OpenPostgresOptions): Promise<Store | null> => {
  const { onLost, warn } = options;
  const readers = createReaderPool(session.address);
  let handleLoss: (reason: string) => void = () => undefined;
  const lostEarly = new Promise<null>((resolve) => {
    handleLoss = (reason) => {
      warn(reason);
      resolve(null);
    };
  });
  const lease = maintainLease(
    session,
    () => readers.query('SELECT 1'),
    (reason) => handleLoss(reason),
    (problem) => warn(problem?.why ?? 'PostgreSQL works again'),
  );
  const release = (): void => {
    lease.stop();
    disconnect(session.client);
    readers.end().catch(() => undefined);
  };
  try {
    const term = await Promise.race([prepare(session, options), lostEarly]);
    if (term === null) {
      release();
      return null;
    }
    const store = await createPostgresStore(session, readers, term);
    handleLoss = (reason) =>
      onLost(new DatabaseError('LEASE_LOST', `${reason}. Another server may be active now`));
    return {
      ...store,
      problem: lease.problem,
      hasStandby: async () => (await readers.query(findStandbySql)).rows.length > 0,
      close: () => {
        lease.stop();
        return store.close();
      },
    };
  } catch (error) {
    release();
    if (isConnectionLoss(error)) return null;
    throw error;
  }
};
