// Markers that a test plants in sensitive fields, and the search for them in everything that Skep stores or shows.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ensureRowsFile } from './database.ts';
import { createPerform } from './perform.ts';
import { createRandom } from './random.ts';
import type { System } from './system.ts';
import { readAllEvents, readAllQueries } from './viewer-responses.ts';

export type Markers = ReturnType<typeof createMarkers>;

/** The seed is SKEP_TEST_SEED, or a fixed one. */
export const createMarkers = () => {
  const random = createRandom(Number(process.env.SKEP_TEST_SEED ?? 30));
  const places = new Map<string, string>();
  return {
    random,
    /** A new marker, which is also a valid name of a variable. */
    plant: (place: string): string => {
      const marker = `MARK${random.below(2 ** 40).toString(36)}_${places.size}x`;
      places.set(marker, place);
      return marker;
    },
    /** One line for each marker in each text, with where it was planted. */
    leaksIn: (texts: ReadonlyMap<string, string>): string[] =>
      [...texts].flatMap(([source, text]) =>
        [...places].flatMap(([marker, place]) => {
          // An engine's error can quote a value without its last letter, which it took for a unit.
          const at = text.indexOf(marker.slice(0, -1));
          return at === -1 ? [] : [`${place} is in ${source}: ${text.slice(Math.max(0, at - 100), at + 30)}`];
        }),
      ),
  };
};

/** The data folder with its write-ahead log, the agents' journals and all logs, by path. */
export const readAllFiles = async ({ dir }: System): Promise<Map<string, string>> => {
  await ensureRowsFile(dir);
  return new Map(
    readdirSync(dir, { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((file) => [relative(dir, file), readFileSync(file, 'latin1')]),
  );
};

/** All queries, and all events after the cursor, as a viewer gets them. */
export const readAsViewer = async (
  system: System,
  cluster: string,
  cursor: string,
): Promise<Map<string, string>> => {
  const { url, adminKey } = system.server;
  const { payload } = await createPerform(url, adminKey)('createApiKey', { name: 'viewer', role: 'VIEWER' });
  const reader = { url, key: payload.key, cluster, dir: system.dir };
  const metrics = await fetch(new URL('/metrics', url), {
    headers: { authorization: `Bearer ${payload.key}` },
  });
  return new Map([
    ...(await readAllQueries(reader)),
    ...(await readAllEvents(reader, cursor)),
    ['/metrics', await metrics.text()],
  ]);
};
