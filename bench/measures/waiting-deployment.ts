// Measures what a deployment costs the server while none of its services finds a node, and how soon it ends once they do.
import { setTimeout as delay } from 'node:timers/promises';
import { at } from '../../test/support/at.ts';
import { type System, startSystem } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import { measureCpuMs, readWrittenBytes } from '../cpu.ts';
import type { Measure, Sample } from '../measure.ts';
import { protectCluster } from '../server.ts';

/** The services become problems in this time, which is a change and no part of the wait. */
const settleMs = 30_000;
const windowMs = 20_000;

/** Starts the deployment, and returns its id as soon as each service waits for a node. */
const deployUnplaceable = async ({ graphql }: System, count: number): Promise<string> => {
  const service = { image: 'nginx:1.27', deploy: { placement: { constraints: ['node.labels.fits==yes'] } } };
  const content = JSON.stringify({
    services: Object.fromEntries(Array.from({ length: count }, (_, index) => [`s${index}`, service])),
    // The default /24 is too small for the tasks to start in the end.
    networks: { default: { ipam: { config: [{ subnet: '10.200.0.0/20' }] } } },
  });
  const { deployStack } = await graphql(
    'mutation($input: DeployStackInput!) { deployStack(input: $input) { id } }',
    {
      input: {
        stack: 'waiting',
        files: [{ name: 'stack.json', content }],
        resolveImage: 'NEVER',
        waitSeconds: 0,
      },
    },
  );
  await until(
    async () => (await countWaitingSteps(graphql, deployStack.id)) === count,
    `${count} services wait for a node`,
    120_000,
    1_000,
  );
  return deployStack.id;
};

const countWaitingSteps = async (graphql: System['graphql'], id: string): Promise<number> => {
  const { operation } = await graphql('query($id: ID!) { operation(id: $id) { steps { waitReason } } }', {
    id,
  });
  return operation.steps.filter(({ waitReason }: { waitReason: string | null }) => waitReason).length;
};

/** Labels a node, and returns the seconds until the deployment has succeeded. */
const timeEnd = async (system: System, id: string): Promise<number> => {
  const startedMs = performance.now();
  await system.graphql(
    'mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { state } }',
    {
      input: {
        nodes: [at(system.members, 0).host.hostname],
        set: [{ key: 'fits', value: 'yes' }],
        requireSuccess: true,
      },
    },
  );
  await until(
    async () => {
      const { operation } = await system.graphql('query($id: ID!) { operation(id: $id) { state } }', { id });
      return operation.state === 'SUCCEEDED';
    },
    'the deployment succeeds',
    120_000,
    100,
  );
  return (performance.now() - startedMs) / 1_000;
};

export const waitingDeployment: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'waitingCpu',
      what: 'CPU of the server while a deployment of 200 services waits for a node; reference: before it',
      unit: '% of a core',
      compare: 'ours',
      goal: 3,
    },
    {
      id: 'waitingWrites',
      what: 'Writes of the server to disk meanwhile',
      unit: 'kB/s',
      compare: 'ours',
      goal: 50,
    },
    {
      id: 'waitingEnd',
      what: 'From the label that lets these services start until the deployment ends, with 5 s of monitor time',
      unit: 's',
      compare: 'ours',
      goal: null,
    },
  ],
  run: async ({ manage, rounds, short }) => {
    const system = await manage(
      () =>
        startSystem({
          processes: 'all',
          syncClocks: false,
          engines: { kind: 'simulated', version: '28.5', speed: 1 },
          hosts: 3,
          env: { SKEP_LOG_LEVEL: 'info' },
        }),
      (started) => started.stop(),
    );
    await protectCluster(system, await system.formSwarm());
    const pid = system.server.pid();
    const wait = (ms: number): Promise<void> => delay(short ? 0 : ms);
    const measureWindow = async (): Promise<{ cpu: number; writes: number }> => {
      const before = readWrittenBytes(pid);
      const cpuMs = await measureCpuMs(pid, () => wait(windowMs));
      return { cpu: (100 * cpuMs) / windowMs, writes: (readWrittenBytes(pid) - before) / windowMs };
    };
    await wait(settleMs);
    const idle = await measureWindow();
    const count = short ? 2 : 200;
    const id = await deployUnplaceable(system, count);
    await wait(settleMs);
    const waitingCpu: Sample[] = [];
    const waitingWrites: Sample[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const { cpu, writes } = await measureWindow();
      waitingCpu.push({ ours: cpu, reference: idle.cpu });
      waitingWrites.push({ ours: writes, reference: idle.writes });
    }
    if ((await countWaitingSteps(system.graphql, id)) !== count)
      throw new Error('the deployment stopped waiting');
    return { waitingCpu, waitingWrites, waitingEnd: [{ ours: await timeEnd(system, id), reference: 0 }] };
  },
};
