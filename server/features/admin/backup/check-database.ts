// Refuses an empty database if the data folder shows that the server had data.
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { sh } from '../../../../shared/shell-quote.ts';
import { databaseFileName, generationFileName } from './data-folder.ts';
import type { StoredState } from './stored-state.ts';

const hasContent = (path: string): boolean => Boolean(statSync(path, { throwIfNoEntry: false })?.size);

/**
 * Returns a file that exists only after a database had data. The server's key is no such file, because an operator
 * can provide it for the first start.
 */
export const findEarlierData = (folder: string, isPostgres: boolean): string | null => {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  if (names.includes(generationFileName)) return generationFileName;
  const file = join(folder, databaseFileName);
  if (isPostgres && hasContent(file)) return databaseFileName;
  if (!hasContent(file) && hasContent(`${file}-wal`)) return `${databaseFileName}-wal`;
  return names.find((name) => name.startsWith(`${databaseFileName}.before-`)) ?? null;
};

const formatWaysOut = (folder: string, isPostgres: boolean): string[] => {
  const restoreCommand = sh`skep-server restore --from BACKUP --to ${folder} --force`;
  const moveCommand = sh`skep-server move --data ${folder} --to "$SKEP_DATABASE"`;
  const freshStartCommand = sh`skep-server fresh-start --data ${folder}`;
  if (!isPostgres)
    return [
      'Put the database file back, or set SKEP_DATABASE if this server uses PostgreSQL.',
      `Restore a backup: ${restoreCommand}`,
      `Give up the data and start a new installation: ${freshStartCommand}`,
    ];
  return [
    'Correct SKEP_DATABASE, or restore that database in PostgreSQL.',
    hasContent(join(folder, databaseFileName))
      ? `Move the data of ${databaseFileName} to PostgreSQL: ${moveCommand}`
      : `Restore a backup: ${restoreCommand} && ${moveCommand}`,
    `Give up the data and start a new installation: ${freshStartCommand} --database "$SKEP_DATABASE"`,
  ];
};

/** Formats a refusal with its alternatives, one on each line. */
export const formatRefusal = (problem: string, waysOut: readonly string[]): string =>
  [`${problem}. Nothing was changed. Do one of the following:`, ...waysOut].join('\n  - ');

/** @throws Error that names the ways out. */
export const assertDataNotLost = (folder: string, { hasData, isPostgres }: StoredState): void => {
  const evidence = hasData ? null : findEarlierData(folder, isPostgres);
  if (evidence === null) return;
  const file = join(folder, databaseFileName);
  const problem = isPostgres
    ? 'the PostgreSQL database is empty'
    : `${file} is ${existsSync(file) ? 'empty' : 'missing'}`;
  throw new Error(
    formatRefusal(
      `${problem}, but ${join(folder, evidence)} shows that this server had data`,
      formatWaysOut(folder, isPostgres),
    ),
  );
};

/**
 * For subcommands, which have nothing to do with a database that no server has used.
 * @throws Error if the database is empty.
 */
export const assertHasData = (folder: string, state: StoredState): void => {
  assertDataNotLost(folder, state);
  if (state.hasData) return;
  throw new Error(
    state.isPostgres
      ? 'this PostgreSQL database has no data of Skep; check its address'
      : `there is no ${databaseFileName} with data in ${folder}; set the server’s data folder with --data. If the server uses PostgreSQL, set SKEP_DATABASE`,
  );
};
