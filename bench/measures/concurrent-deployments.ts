// Measures the server's memory, and how long other callers wait, while many pipelines deploy large stacks at once.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { at } from '../../test/support/at.ts';
import { callDocker } from '../../test/support/docker.ts';
import { createAdminCli } from '../../test/support/skep.ts';
import { readPeakMemoryMb } from '../cpu.ts';
import type { Measure } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { startBenchServer } from '../server.ts';
import { createStackFile } from './stack-limits.ts';

/** Thirty configs of this size make a request of 20 MB. */
const configBytes = 499_000;

export const concurrentDeployments: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'concurrentMemory',
      what: 'Peak memory (RSS) of the server while 20 `skep stack deploy` of 20 MB each run at once and all succeed',
      unit: 'MB',
      compare: 'ours',
      goal: 1_000,
    },
    {
      id: 'concurrentWait',
      what: 'Longest wait of another caller during these deployments; reference: CPU of the main thread in one wait',
      unit: 'ms',
      compare: 'ours',
      goal: 1_000,
    },
  ],
  run: async (context) => {
    const [stacks, configs] = context.short ? [3, 2] : [20, 30];
    const server = await startBenchServer(context, { nodes: 1 });
    const { system } = server;
    const manager = at(system.machines.hosts, 0);
    const skep = createAdminCli(system);
    const folder = mkdtempSync(join(system.dir, 'stack-'));
    const contents = Array.from({ length: configs }, () => randomBytes(configBytes));
    for (const [n, content] of contents.entries()) writeFileSync(join(folder, `c${n}`), content);
    writeFileSync(join(folder, 'stack.yml'), createStackFile(1, configs));

    const deploy = async (stack: string): Promise<void> => {
      const command = `stack deploy -c ${folder}/stack.yml --resolve-image never ${stack}`;
      const { code, err } = await skep(command, { env: { TAG: '1' } });
      if (code !== 0) throw new Error(`${stack} was not deployed: ${err}`);
      for (const [n, content] of contents.entries()) {
        const path = `/configs/${stack}_c${n}`;
        const { Spec } = await callDocker<{ Spec: { Data: string } }>(manager, 'GET', path);
        if (Spec.Data !== content.toString('base64')) throw new Error(`${path} has other data`);
        // Docker lists configs with their data, so leaving 300 MB of them would measure the engine instead.
        await callDocker(manager, 'DELETE', path);
      }
      context.log(`${stack} is deployed; peak ${readPeakMemoryMb(server.pid).toFixed()} MB`);
    };
    const measureLongestWait = await startOtherCaller(context, server);
    const wait = await measureLongestWait(() =>
      Promise.all(Array.from({ length: stacks }, (_, n) => deploy(`large${n}`))),
    );
    return {
      concurrentMemory: [{ ours: readPeakMemoryMb(server.pid), reference: 0 }],
      concurrentWait: [wait],
    };
  },
};
