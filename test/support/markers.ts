// Plants markers in sensitive fields, and searches for them in everything that Skep stores or returns.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ensureRowsFile } from './database.ts';
import { writeEventsFile } from './event-rows.ts';
import { createPerform } from './perform.ts';
import { createRandom } from './random.ts';
import type { System } from './system.ts';
import { readAllEvents, readAllQueries } from './viewer-responses.ts';

/** The seed is SKEP_TEST_SEED, or a fixed one. */
export const createMarkers = () => {
  const random = createRandom(Number(process.env.SKEP_TEST_SEED ?? 30));
  const locations = new Map<string, string>();
  return {
    random,
    /** Returns a new marker, which is also a valid variable name. */
    plant: (location: string): string => {
      const marker = `MARK${random.below(2 ** 40).toString(36)}_${locations.size}x`;
      locations.set(marker, location);
      return marker;
    },
    /** Returns one line for each marker found in each text, with where it was planted. */
    findLeaks: (texts: ReadonlyMap<string, string>): string[] =>
      [...texts].flatMap(([source, text]) =>
        [...locations].flatMap(([marker, location]) => {
          // An engine's error can quote a value without its last letter, which it took for a unit.
          const index = text.indexOf(marker.slice(0, -1));
          return index === -1
            ? []
            : [`${location} is in ${source}: ${text.slice(Math.max(0, index - 100), index + 30)}`];
        }),
      ),
  };
};

/** Reads the data directory with its write-ahead log, the agents' journals and all logs, keyed by path. */
export const readAllFiles = async ({ dir }: System): Promise<Map<string, string>> => {
  await ensureRowsFile(dir);
  await writeEventsFile(dir);
  return new Map(
    readdirSync(dir, { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((file) => [relative(dir, file), readFileSync(file, 'latin1')]),
  );
};

/** Reads all queries, and all events after the cursor, with a viewer's key. */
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
