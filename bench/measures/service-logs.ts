// Reading the logs of 20 tasks on 3 hosts, as an operator types it, against `docker service logs` on a manager.
import { setTimeout as delay } from 'node:timers/promises';
import { docker } from '../../test/support/docker.ts';
import { createService } from '../../test/support/services.ts';
import { skepOf } from '../../test/support/skep.ts';
import { startSystem } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';

const replicas = 20;
/** docker’s client can hang before it has all lines (moby#41733): then this counts. */
const maxMs = 8_000;

export const serviceLogs: Measure = {
  mostRounds: 3,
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
    const lines = context.short ? 50 : 2_000;
    const system = await context.own(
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
      command: ['sh', '-c', `trap "exit 0" TERM; seq ${lines}; sleep 100000 & wait`],
    });
    const skep = skepOf(system);
    const read = async (): Promise<string[]> =>
      (await skep('service logs --raw --timestamps many')).out.trim().split('\n');
    await until(async () => (await read()).length === replicas * lines, 'all tasks have written', 120_000);

    const samples: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const began = performance.now();
      const told = await read();
      const ours = performance.now() - began;
      const times = told.map((line) => line.slice(0, 30));
      if (told.length !== replicas * lines || times.some((time, index) => time < (times[index - 1] ?? '')))
        throw new Error('lines are missing or out of order');
      const asked = performance.now();
      const asking = docker(manager, 'service', 'logs', '--raw', '--timestamps', 'many');
      asking.catch(() => undefined);
      const printed = await Promise.race([asking, delay(maxMs, null)]);
      if (printed === '') throw new Error('docker printed nothing');
      samples.push({ ours, reference: performance.now() - asked });
    }
    return { serviceLogs: samples };
  },
};
