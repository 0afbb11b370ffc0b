// Defines which commands exit by themselves in a simulated container, when, and with which code: `true`,
// `false`, `echo`, scripts that reach `exit` (shell-script.ts), commands that run out of memory, and one
// that fails because of a file that it reads. Also defines which health checks fail.
import { getNumber, getObject, getStrings, type JsonObject } from './json-fields.ts';
import type { Cluster } from './model.ts';
import { failsOnMountedFile } from './mounted-files.ts';
import { simulateTaskScript } from './shell-script.ts';

const EXIT_CODES: Readonly<Record<string, number>> = {
  true: 0,
  false: 1,
  'tail /dev/zero': 137,
  'sh -c exec head -c 60000000 /dev/zero > /dev/shm/full': 137,
};

/** Returns how a task's command ends, or null if it runs until it is stopped. */
export const predictExit = (cluster: Cluster, spec: JsonObject): { code: number; afterMs: number } | null => {
  const container = getObject(spec, 'ContainerSpec');
  const command = [...getStrings(container, 'Command'), ...getStrings(container, 'Args')].join(' ');
  if (failsOnMountedFile(cluster, spec)) return { code: 1, afterMs: 0 };
  const code = command.startsWith('echo ') ? 0 : EXIT_CODES[command];
  return code === undefined ? simulateTaskScript(spec).exit : { code, afterMs: 0 };
};

/** Returns when a container with the health check `false` or `exit 1` is unhealthy, or null for any other. */
export const predictUnhealthyMs = (spec: JsonObject): number | null => {
  const check = getObject(getObject(spec, 'ContainerSpec'), 'Healthcheck');
  if (!['false', 'exit 1'].includes(getStrings(check, 'Test').slice(1).join(' '))) return null;
  const intervalMs = getNumber(check, 'Interval') / 1e6 || 30_000;
  return getNumber(check, 'StartPeriod') / 1e6 + intervalMs * (getNumber(check, 'Retries') || 3);
};

export const exitsOnSigterm = (spec: JsonObject): boolean => {
  const container = getObject(spec, 'ContainerSpec');
  return [...getStrings(container, 'Command'), ...getStrings(container, 'Args')].some((word) =>
    /trap (["'])exit 0\1 TERM/.test(word),
  );
};
