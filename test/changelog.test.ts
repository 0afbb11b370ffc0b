// The changelog names each breaking API change and each migration since the last release. A failure prints the missing lines.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { diffSchemas, type SchemaChange } from '../scripts/schema-changes.ts';
import { getReleaseFile, newestRelease, readReleaseInfo, releases } from './support/releases.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const contract = 'schema.graphql';
/** Of the last release. */
const released = (file: string): string => readFileSync(getReleaseFile(newestRelease, file), 'utf8');

const changelog = read('CHANGELOG.md');
/** Versions from the newest on, with what stands below each. */
const sections = [...changelog.matchAll(/^## \[(.+?)\](?: - (\S+))?\n(.*?)(?=^## \[|^\[|(?![\s\S]))/gms)].map(
  ([, version = '', date = '', text = '']) => ({ version, date, text }),
);
const versions = sections.map(({ version }) => version);
/** The lines above the newest release that has a fixture. A release gets its fixture after it is tagged. */
const lines = sections.slice(0, versions.indexOf(newestRelease)).flatMap(({ text }) => text.split('\n'));
const namesIn = (line: string): string[] => [...line.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name);

/** `Type.field.argument` is named by itself, by `Type.field` or by `Type`. */
const namesOf = (path: string): string[] =>
  path.split('.').map((_, index, parts) => parts.slice(0, index + 1).join('.'));
/** Returns a line for each breaking change that the changelog does not mark as breaking. */
const missingLines = (changes: readonly SchemaChange[]): string[] => {
  const marked = lines.filter((line) => line.startsWith('- **Breaking**')).flatMap(namesIn);
  return changes
    .filter(({ level, path }) => level === 'breaking' && !namesOf(path).some((name) => marked.includes(name)))
    .map(({ path, message }) => `- **Breaking**: \`${path}\`: ${message}`);
};

describe('CHANGELOG.md', () => {
  it('starts with the unreleased changes, then the releases', () => {
    expect(sections[0]).toMatchObject({ version: 'Unreleased', date: '' });
    // Only the newest release may still lack its fixture.
    expect(versions.slice(1, 3)).toContain(newestRelease);
    for (const { version, date } of sections.slice(1)) {
      expect(version).toMatch(/^\d+\.\d+\.\d+(\+[0-9a-f]{7})?$/);
      expect(date).toMatch(/^\d{4}-\d\d-\d\d$/);
    }
    expect(versions.find((version) => version.includes('.'))).toBe(JSON.parse(read('package.json')).version);
    // The fixtures of the two releases that kept the version 0.1.0 are named after their commits.
    expect(versions.map((version) => version.replace(/^.*\+/, ''))).toEqual(
      expect.arrayContaining([...releases]),
    );
  });

  it('marks every breaking change of the API', async () => {
    const changes = await diffSchemas(released(contract), read(contract));
    expect(missingLines(changes).join('\n'), 'to be put under [Unreleased]').toBe('');
  });

  it('names every migration', () => {
    const newest = readReleaseInfo(newestRelease).lastMigration;
    const named = lines.flatMap(namesIn);
    const absent = readdirSync(join(root, 'prisma/migrations'))
      .filter((name) => /^\d/.test(name) && name > newest && !named.includes(name))
      .map((name) => `- Migration \`${name}\`: …`);
    expect(absent.join('\n'), 'to be put under [Unreleased]').toBe('');
  });

  it('reports a breaking change that is not marked', async () => {
    const earlier = 'type Query { a: Int b: Int }';
    const later = 'type Query { a(c: Int): String added: Added } type Added { d: Int e: Int }';
    expect(missingLines(await diffSchemas(earlier, later)).sort()).toEqual([
      expect.stringMatching(/^- \*\*Breaking\*\*: `Query\.a`: /),
      expect.stringMatching(/^- \*\*Breaking\*\*: `Query\.b`: /),
    ]);
  });
});
