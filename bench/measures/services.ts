// Measures a swarm of 2,000 services with 20,000 tasks: the cost of a page of services, and the agent's cost
// of tracking them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { getDistPath } from '../../lab/processes.ts';
import { callDocker } from '../../test/support/docker.ts';
import { recordEngineCalls } from '../../test/support/engine-calls.ts';
import type { System } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import { readMemoryUsage } from '../cpu.ts';
import { startManyServices } from '../many-services.ts';
import type { Measure, MeasureRow, Sample } from '../measure.ts';
import { median, runAlternating } from '../rounds.ts';

type Service = { ID: string; Version: { Index: number }; Spec: { Labels?: Record<string, string> } };

const dockerPath = join(getLabFolder(), 'roots/20.10/usr/bin/docker');
const pageQuery =
  'query($cluster: ID!, $after: String) { services(cluster: $cluster, first: 50, after: $after) { totalCount stale edges { node { id name replicas runningTasks tasks { id nodeId state desiredState error } } } pageInfo { hasNextPage endCursor } } }';

const getStackName = (serviceIndex: number): string => `stack-${serviceIndex % 100}`;

const measureMs = async (work: () => Promise<unknown>): Promise<number> => {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
};

const countOutputLines = async (
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<number> => {
  let lines = 0;
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  child.stdout.on('data', (chunk: Buffer) => {
    lines += chunk.toString().split('\n').length - 1;
  });
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} ended with ${code}`);
  return lines;
};

const readPage = async (system: System, cluster: string, after: string | null) => {
  const { services } = await system.graphql(pageQuery, { cluster, after });
  return services;
};

const createRow = (
  id: string,
  what: string,
  unit: string,
  compare: MeasureRow['compare'],
  goal: MeasureRow['goal'],
): MeasureRow => ({
  id,
  what,
  unit,
  compare,
  goal,
});

export const services: Measure = {
  maxRounds: 5,
  rows: [
    createRow(
      'servicesPage',
      'A page of 50 services with tasks, of 2,000 with 20,000 tasks; reference: the same calls to the engine',
      'ms',
      'ours',
      100,
    ),
    createRow(
      'servicesAgent',
      'Memory (PSS) of the agent that reports 2,000 services, against an idle agent',
      'kB',
      'difference',
      61_440,
    ),
    createRow(
      'servicesCalls',
      'Engine calls for each service whose label changes, until its stack has a new version',
      'calls',
      'ours',
      null,
    ),
    createRow(
      'servicesList',
      '`skep service ls` of 2,000 services, against `docker service ls`',
      'ms',
      'ratio',
      null,
    ),
  ],
  run: async (context) => {
    const [count, replicas] = context.short ? [60, 2] : [2_000, 10];
    const { system, cluster, manager } = await startManyServices(context, {
      hosts: 2,
      count,
      replicas,
      getLabels: (index) => ({
        team: `team-${index % 20}`,
        'com.docker.stack.namespace': getStackName(index),
      }),
    });
    const idle = await system.enrol(await system.machines.addHost());
    await until(
      async () => {
        const { totalCount, edges, stale } = await readPage(system, cluster, null);
        const hasAllTasks = ({ node }: { node: { runningTasks: number; tasks: unknown[] } }) =>
          node.runningTasks === replicas && node.tasks.length === replicas;
        return !stale && totalCount === count && edges.every(hasAllTasks);
      },
      'all services are known',
      120_000,
    );
    context.log('all of them are known');

    /** The server records each stack that docker deploys or changes as a version, a few seconds later. */
    const versionCounts = new Map<string, number>();
    const waitForNewVersions = async (stacks: readonly string[]): Promise<void> => {
      for (const stack of new Set(stacks)) {
        const expected = (versionCounts.get(stack) ?? 0) + 1;
        const query = 'query($stack: String!) { stackVersions(stack: $stack) { number } }';
        await until(
          async () => (await system.graphql(query, { stack })).stackVersions.length >= expected,
          `${stack} has version ${expected}`,
          300_000,
        );
        versionCounts.set(stack, expected);
      }
    };
    await waitForNewVersions(Array.from({ length: count }, (_, index) => getStackName(index)));

    /** Counts the requests to list services or tasks that the engine receives during `work`. */
    const countListCalls = async (work: () => Promise<unknown>): Promise<number> =>
      (await recordEngineCalls(manager, work)).filter(
        ({ method, path }) => method === 'GET' && /\/(services|tasks)$/.test(path),
      ).length;

    let after: string | null = null;
    const measureSkepPage = (): Promise<number> =>
      measureMs(async () => {
        const { edges, pageInfo } = await readPage(system, cluster, after);
        if (edges.length === 0) throw new Error('an empty page');
        after = pageInfo.hasNextPage ? pageInfo.endCursor : null;
      });
    const measureEnginePage = (): Promise<number> =>
      measureMs(async () => {
        const all = await callDocker<Service[]>(manager, 'GET', '/services?status=true');
        const filters = JSON.stringify({ service: all.slice(0, 50).map(({ ID }) => ID) });
        await callDocker(manager, 'GET', `/tasks?filters=${encodeURIComponent(filters)}`);
      });
    const measureMedian = async (repetitions: number, takeSample: () => Promise<number>): Promise<number> => {
      const durationsMs: number[] = [];
      for (let index = 0; index < repetitions; index += 1) durationsMs.push(await takeSample());
      return median(durationsMs);
    };
    const repetitions = context.short ? 2 : 20;
    const servicesPage = await runAlternating(context.rounds, {
      ours: () => measureMedian(repetitions, measureSkepPage),
      reference: () => measureMedian(2, measureEnginePage),
    });

    /** @returns the stack of the changed service. */
    const changeLabel = async (changeNumber: number): Promise<string> => {
      const index = (changeNumber * 7) % count;
      const name = `service-${index}`;
      const { ID, Version, Spec } = await callDocker<Service>(manager, 'GET', `/services/${name}`);
      const Labels = { ...Spec.Labels, changed: String(changeNumber) };
      await callDocker(manager, 'POST', `/services/${ID}/update?version=${Version.Index}`, {
        ...Spec,
        Labels,
      });
      await until(async () => {
        const { service } = await system.graphql(
          'query($cluster: ID!, $id: ID!) { service(cluster: $cluster, id: $id) { labels { value } } }',
          { cluster, id: ID },
        );
        return service.labels.some(({ value }: { value: string }) => value === String(changeNumber));
      }, 'the label is known');
      return getStackName(index);
    };
    const servicesCalls: Sample[] = [];
    const changes = context.short ? 2 : 10;
    for (let round = 0; round < context.rounds; round += 1) {
      const calls = await countListCalls(async () => {
        const stacks: string[] = [];
        for (let offset = 1; offset <= changes; offset += 1)
          stacks.push(await changeLabel(round * changes + offset));
        await waitForNewVersions(stacks);
      });
      servicesCalls.push({ ours: calls / changes, reference: 0 });
    }

    const readPssKb = (pid: number): number => readMemoryUsage(pid).pssKb;
    const reportingPid = system.members[0]?.agent.pid() ?? 0;
    const servicesAgent = Array.from({ length: context.rounds }, () => ({
      ours: readPssKb(reportingPid),
      reference: readPssKb(idle.agent.pid()),
    }));

    const { url, adminKey } = system.server;
    const skepEnv = { HOME: system.dir, SKEP_SERVER: url.replace('/graphql', ''), SKEP_KEY: adminKey };
    const dockerEnv = { HOME: system.dir, DOCKER_HOST: `unix://${manager.socketPath}` };
    const cliRuns = context.short ? 1 : 7;
    const listServices = async (program: string, args: string[], env: NodeJS.ProcessEnv): Promise<void> => {
      const lines = await countOutputLines(program, args, env);
      if (lines !== count + 1) throw new Error(`${program} printed ${lines} lines`);
    };
    if (!existsSync(dockerPath)) throw new Error(`needs the docker client: ${dockerPath}`);
    const servicesList = await runAlternating(context.rounds, {
      ours: () =>
        measureMedian(cliRuns, () =>
          measureMs(() =>
            listServices(process.execPath, [getDistPath('skep-launcher.cjs'), 'service', 'ls'], skepEnv),
          ),
        ),
      reference: () =>
        measureMedian(cliRuns, () => measureMs(() => listServices(dockerPath, ['service', 'ls'], dockerEnv))),
    });
    return { servicesPage, servicesCalls, servicesAgent, servicesList };
  },
};
