// Defines which commands exit by themselves in a simulated container, and with which code: `true`, `false`,
// commands that run out of memory, and one that fails because of a file that it reads.
import { getObject, getStrings, type JsonObject } from './json-fields.ts';
import type { Cluster } from './model.ts';
import { failsOnMountedFile } from './mounted-files.ts';

const EXIT_CODES: Readonly<Record<string, number>> = {
  true: 0,
  'sh -c exit 0': 0,
  false: 1,
  'sh -c exit 1': 1,
  'tail /dev/zero': 137,
  'sh -c exec head -c 60000000 /dev/zero > /dev/shm/full': 137,
};

/** Returns the exit code of a task's command, or null if it runs until it is stopped. */
export const predictExitCode = (cluster: Cluster, spec: JsonObject): number | null => {
  const container = getObject(spec, 'ContainerSpec');
  const command = [...getStrings(container, 'Command'), ...getStrings(container, 'Args')].join(' ');
  return failsOnMountedFile(cluster, spec) ? 1 : (EXIT_CODES[command] ?? null);
};
