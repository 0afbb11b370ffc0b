// The release fixtures in test/fixtures/releases: the schema, data and programs of each earlier release.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const releaseFolder = (checkout: string, name: string): string =>
  join(checkout, 'test/fixtures/releases', name);

/** Returns the names of the releases, newest first. */
export const listReleases = (checkout: string): readonly string[] => {
  const folder = releaseFolder(checkout, '');
  if (!existsSync(folder)) return [];
  const releases = readdirSync(folder).flatMap((name) => {
    const metadataPath = join(folder, name, 'about.json');
    if (!existsSync(metadataPath)) return [];
    const { committedAt }: { committedAt: string } = JSON.parse(readFileSync(metadataPath, 'utf8'));
    return { name, at: Date.parse(committedAt) };
  });
  return releases.sort((a, b) => b.at - a.at).map(({ name }) => name);
};
