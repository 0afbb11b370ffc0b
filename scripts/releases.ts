// The releases whose contracts, data and programs are kept in test/fixtures/releases.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const releaseFolder = (checkout: string, name: string): string =>
  join(checkout, 'test/fixtures/releases', name);

/** Names, the newest commit first. */
export const keptReleases = (checkout: string): readonly string[] => {
  const folder = releaseFolder(checkout, '');
  if (!existsSync(folder)) return [];
  const dated = readdirSync(folder).flatMap((name) => {
    const about = join(folder, name, 'about.json');
    if (!existsSync(about)) return [];
    const { committedAt }: { committedAt: string } = JSON.parse(readFileSync(about, 'utf8'));
    return { name, at: Date.parse(committedAt) };
  });
  return dated.sort((a, b) => b.at - a.at).map(({ name }) => name);
};
