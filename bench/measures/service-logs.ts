// Measures reading the logs of 20 tasks on 3 hosts with the CLI, compared with `docker service logs` on a
// manager.
import { setTimeout as delay } from 'node:timers/promises';
import { docker } from '../../test/support/docker.ts';
import { createService } from '../../test/support/services.ts';
import { createAdminCli } from '../../test/support/skep.ts';
import { startSystem } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';

const replicas = 20;
/**
 * The Docker client can hang before it has received all lines (moby#41733). This timeout then counts as its
 * duration.
 */
const dockerTimeoutMs = 8_000;

export const serviceLogs: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'serviceLogs',
      what: '`skep service logs` of 20 tasks on 3 hosts, whole and in order, against `docker service logs`',
      unit: 'ms',
      compare: 'ratio',
      goal: 1,
    },
  ],
  run: async (context) => {
    const linesPerTask = context.short ? 50 : 2_000;
    const system = await context.manage(
      () => startSystem({ engines: { kind: 'real', version: '20.10' }, hosts: 3, processes: 'all' }),
      (started) => started.stop(),
    );
    await system.formSwarm();
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    const manager = system.members[0]?.host;
    if (!manager) throw new Error('no host');
    await createService(manager, {
      name: 'many',
      replicas,
      command: ['sh', '-c', `trap "exit 0" TERM; seq ${linesPerTask}; sleep 100000 & wait`],
    });
    const skep = createAdminCli(system);
    const readLogs = async (): Promise<string[]> =>
      (await skep('service logs --raw --timestamps many')).out.trim().split('\n');
    await until(
      async () => (await readLogs()).length === replicas * linesPerTask,
      'all tasks have written',
      120_000,
    );

    const samples: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const startedAt = performance.now();
      const logLines = await readLogs();
      const ours = performance.now() - startedAt;
      const timestamps = logLines.map((line) => line.slice(0, 30));
      if (
        logLines.length !== replicas * linesPerTask ||
        timestamps.some((time, index) => time < (timestamps[index - 1] ?? ''))
      )
        throw new Error('lines are missing or out of order');
      const dockerStartedAt = performance.now();
      const dockerLogs = docker(manager, 'service', 'logs', '--raw', '--timestamps', 'many');
      dockerLogs.catch(() => undefined);
      const printed = await Promise.race([dockerLogs, delay(dockerTimeoutMs, null)]);
      if (printed === '') throw new Error('docker printed nothing');
      samples.push({ ours, reference: performance.now() - dockerStartedAt });
    }
    return { serviceLogs: samples };
  },
};
