// `npm run migrate -- create NAME` writes a migration for the changes in schema.prisma. `-- check` reports
// whether one is missing.
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { checkPostgresMigrations } from './check-postgres-migrations.ts';
import { draftNextMigration, writeMigration } from './write-migration.ts';

const USAGE = `Usage: npm run migrate -- create NAME   (letters, digits, _)
       npm run migrate -- check         (exit 2 and the differences if a migration is missing; needs PostgreSQL)
Options: --schema FILE, --folder FOLDER (default: those beside this program)`;

const resolveLocalPath = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const { values: project, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    schema: { type: 'string', default: resolveLocalPath('schema.prisma') },
    folder: { type: 'string', default: resolveLocalPath('migrations') },
  },
});
const [command, name = ''] = positionals;

if (command === 'create' && /^\w+$/.test(name)) {
  const { path, droppedTriggers } = await writeMigration(project, name, new Date());
  if (droppedTriggers.length > 0) {
    const list = droppedTriggers.join(', ');
    console.error(
      `This change rebuilds a table, which drops its triggers; the migration makes them again: ${list}`,
    );
  }
  console.log(
    path === null
      ? 'Nothing to do: the migrations and schema.prisma agree.'
      : `Wrote ${path}: read both files, then run npm run generate and the tests.`,
  );
} else if (command === 'check') {
  const { sql } = await draftNextMigration(project);
  // PostgreSQL is compared with SQLite's migrations, so those must be complete first.
  const differences = sql || (await checkPostgresMigrations(project.folder)).join('\n');
  console.log(differences || 'The migrations for SQLite and PostgreSQL agree with schema.prisma.');
  process.exitCode = differences === '' ? 0 : 2;
} else {
  console.error(USAGE);
  process.exitCode = 64;
}
