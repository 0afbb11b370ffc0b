// Measures how long a pipeline waits until ten new services are seen running, compared with `docker stack deploy
// --detach=false`. Both sides use Docker's default monitor time.
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gracefulCommand } from '../../test/support/services.ts';
import { createAdminCli } from '../../test/support/skep.ts';
import type { Measure } from '../measure.ts';
import { runAlternating } from '../rounds.ts';
import { startThreeEngines } from '../three-engines.ts';

const execute = promisify(execFile);

const createStackFile = (serviceCount: number): string => {
  const service = { image: 'bb:1', entrypoint: gracefulCommand };
  const services = Array.from({ length: serviceCount }, (_, index) => [`service-${index}`, service]);
  return JSON.stringify({ services: Object.fromEntries(services) });
};

export const pipelineWait: Measure = {
  // An even number, so that each side goes first equally often.
  maxRounds: 4,
  rows: [
    {
      id: 'pipelineWait',
      what: '`skep stack deploy` until 10 services are seen running, against `docker stack deploy --detach=false`',
      unit: 'ms',
      compare: 'ratio',
      goal: 0.2,
    },
  ],
  run: async (context) => {
    const help = await execute('docker', ['stack', 'deploy', '--help']).catch(() => null);
    if (!help?.stdout.includes('--detach')) throw new Error('needs docker 26 or later on the PATH');
    const { system, docker } = await startThreeEngines(context);
    for (const { host } of system.members) await host.importImage?.();
    const serviceCount = context.short ? 2 : 10;
    const path = join(system.dir, 'stack.json');
    writeFileSync(path, createStackFile(serviceCount));
    const skep = createAdminCli(system);
    const runSkep = async (args: string[]): Promise<void> => {
      const { code, err } = await skep(args.join(' '));
      if (code !== 0) throw new Error(err);
    };
    const runDocker = (args: string[]): Promise<unknown> =>
      execute('docker', [
        '--host',
        `unix://${system.members[0]?.host.socketPath}`,
        ...args,
        '--detach=false',
      ]);
    let deployments = 0;
    const timeDeploy = async (runCli: (args: string[]) => Promise<unknown>): Promise<number> => {
      deployments += 1;
      const stack = `pipeline-${deployments}`;
      const startedAt = performance.now();
      await runCli(['stack', 'deploy', '--resolve-image', 'never', '-c', path, stack]);
      const tookMs = performance.now() - startedAt;
      const tasks = await docker.listTasks({ filters: { 'desired-state': ['running'] } });
      const running = tasks.filter(({ Status }) => Status?.State === 'running').length;
      if (running !== serviceCount) throw new Error(`${running} tasks run instead of ${serviceCount}`);
      await runSkep(['stack', 'rm', stack]);
      return tookMs;
    };
    const sides = { ours: () => timeDeploy(runSkep), reference: () => timeDeploy(runDocker) };
    return { pipelineWait: await runAlternating(context.rounds, sides) };
  },
};
