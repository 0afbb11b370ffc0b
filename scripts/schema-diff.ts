// `npm run schema:diff -- [RELEASE|REVISION]`: reports breaking changes in schema.graphql since a release or revision.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { listReleases, releaseFolder } from './releases.ts';
import { diffSchemas } from './schema-changes.ts';

const usage = `Usage: npm run schema:diff -- [RELEASE|REVISION] [--allow-breaking] [--folder FOLDER]
Compares schema.graphql with that of a release in test/fixtures/releases, or of a git revision.
Default: the newest release.
Exit 1 when a change is breaking, unless --allow-breaking. --folder: where the file is, in a git checkout.`;

const file = 'schema.graphql';

const git = (folder: string, args: readonly string[]): string | null => {
  try {
    return execFileSync('git', ['-C', folder, ...args], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  } catch {
    return null;
  }
};

/** The earlier schema to printChanges with. `read` returns null if the revision had none. */
type Baseline = { since: string; read: () => string | null };

const findBaseline = (folder: string, requested: string | undefined): Baseline => {
  const releases = listReleases(folder);
  const since = requested ?? releases[0];
  if (since === undefined) throw new Error(`no release in ${releaseFolder(folder, '')}: name a git revision`);
  if (releases.includes(since))
    return { since, read: () => readFileSync(join(releaseFolder(folder, since), file), 'utf8') };
  const revision = git(folder, ['rev-parse', '--verify', '--quiet', `${since}^{commit}`])?.trim();
  if (revision === undefined)
    throw new Error(`${since} is neither a release nor a git revision of ${folder}`);
  return { since: revision.slice(0, 12), read: () => git(folder, ['show', `${revision}:./${file}`]) };
};

/** Prints the changes and returns the number of breaking ones. */
const printChanges = async (folder: string, { since, read }: Baseline): Promise<number> => {
  const before = read();
  if (before === null) {
    console.log(`${file}: not there at ${since}, so nothing can be broken`);
    return 0;
  }
  const changes = await diffSchemas(before, readFileSync(`${folder}/${file}`, 'utf8'));
  const breaking = changes.filter(({ level }) => level === 'breaking');
  const dangerous = changes.filter(({ level }) => level === 'dangerous');
  console.log(
    `${file} since ${since}: ${changes.length} changes, ${breaking.length} breaking, ${dangerous.length} dangerous`,
  );
  for (const { message } of breaking) console.log(`  BREAKING   ${message}`);
  for (const { message } of dangerous) console.log(`  dangerous  ${message}`);
  return breaking.length;
};

const main = async (): Promise<void> => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      'allow-breaking': { type: 'boolean', default: false },
      folder: { type: 'string', default: fileURLToPath(new URL('..', import.meta.url)) },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return console.log(usage);
  const baseline = findBaseline(values.folder, positionals[0]);
  const breaking = await printChanges(values.folder, baseline);
  if (breaking > 0 && !values['allow-breaking']) process.exitCode = 1;
};

main().catch((error: unknown) => {
  console.error(`${error instanceof Error ? error.message : String(error)}\n\n${usage}`);
  process.exitCode = 64;
});
