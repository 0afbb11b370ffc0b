// Opens the database for a subcommand that changes it while all servers are stopped.
import type { StoredState } from '../features/admin/backup/stored-state.ts';
import type { Database } from '../platform/database/database.ts';
import { DatabaseError } from '../platform/database/database-error.ts';
import { createLog } from '../platform/log.ts';
import { openDatabase } from './database.ts';

export type DataOptions = { data: string; postgresUrl: string | null; migrations: string };

/** The longest delay of a timer. */
const writeTimeoutMs = 2 ** 31 - 1;

/**
 * @param command begins an error message.
 * @param validate see `openDatabase`.
 */
export const openExclusively = (
  command: string,
  { data, postgresUrl, migrations }: DataOptions,
  validate: (state: StoredState) => void,
): Promise<Database> =>
  openDatabase({
    folder: data,
    postgresUrl,
    migrations,
    validate,
    writeTimeoutMs,
    onWaiting: ({ reason }) => {
      throw new DatabaseError(
        'DATABASE_UNUSABLE',
        reason ?? 'a server uses this PostgreSQL database; stop all its servers first',
      );
    },
    onLeaseLost: () => {
      process.stderr.write(`${command}: the connection to PostgreSQL was lost; run this again\n`);
      process.exit(2);
    },
    log: createLog({ level: 'error', destination: process.stderr }),
  }).catch((error: unknown) => {
    const isInUse = error instanceof DatabaseError && error.code === 'DATABASE_IN_USE';
    throw isInUse ? new Error(`a server is running on ${data}; stop it first`) : error;
  });
