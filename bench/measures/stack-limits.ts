// Measures how long other callers wait while the server refuses oversized stacks, and while it plans and
// deploys very large ones.
import { randomBytes } from 'node:crypto';
import { callDocker } from '../../test/support/docker.ts';
import { oversizedFleetDocuments, oversizedStackFiles } from '../../test/support/oversized-input.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { type BenchServer, startBenchServer } from '../server.ts';

const planStack = 'query($input: PlanStackInput!) { planStack(input: $input) { steps { name action } } }';
const planFleet = 'query($document: String!) { planFleet(document: $document) { steps { mutation } } }';
const deployStack = 'mutation($input: DeployStackInput!) { deployStack(input: $input) { id } }';
const operationQuery = 'query($id: ID!) { operation(id: $id) { state endedAt failure { message } } }';

const createRow = (id: string, what: string, goal: number) =>
  ({ id, what, unit: 'ms', compare: 'ours', goal }) as const;

/** The services have no tasks, because tasks would measure the simulated engine instead. */
export const createStackFile = (services: number, configs: number): string =>
  [
    'x-base: &base {image: "bb:1", deploy: {replicas: 0}, environment: {MODE: production, TAG: $TAG}}',
    'services:',
    ...Array.from({ length: services }, (_, n) => `  s${n}: {<<: *base, labels: {number: "${n}"}}`),
    ...(configs > 0 ? ['configs:'] : []),
    ...Array.from({ length: configs }, (_, n) => `  c${n}: {file: c${n}}`),
  ].join('\n');

/** @returns the duration of the slowest refusal, in ms. */
const measureSlowestRefusal = async ({ request, cluster }: BenchServer): Promise<number> => {
  const requests = [
    ...oversizedStackFiles.map(
      ({ text }) =>
        () =>
          request(planStack, {
            input: { cluster, stack: 'large', files: [{ name: 'stack.yml', content: text }] },
          }),
    ),
    ...oversizedFleetDocuments.map(
      ({ text }) =>
        () =>
          request(planFleet, { document: text }),
    ),
  ];
  let slowestMs = 0;
  for (const send of requests) {
    const startedAt = performance.now();
    const outcome = await send().then(() => 'accepted', String);
    slowestMs = Math.max(slowestMs, performance.now() - startedAt);
    if (!/BAD_USER_INPUT.*limit/.test(outcome)) throw new Error(`not refused for a limit: ${outcome}`);
  }
  return slowestMs;
};

const planAndDeploy = async (
  { request, cluster, system }: BenchServer,
  stack: string,
  { services, configs, tag }: { services: number; configs: number; tag: string },
): Promise<void> => {
  const input = {
    cluster,
    stack,
    files: [{ name: 'stack.yml', content: createStackFile(services, configs) }],
    attachments: Array.from({ length: configs }, (_, n) => ({
      path: `c${n}`,
      content: randomBytes(1_000_000).toString('base64'),
      encoding: 'BASE64',
    })),
    variables: [{ name: 'TAG', value: tag }],
    resolveImage: 'NEVER',
  };
  const { steps } = (await request(planStack, { input })).planStack;
  if (steps.length <= services + configs) throw new Error(`the plan has only ${steps.length} steps`);
  const { id } = (await request(deployStack, { input })).deployStack;
  const result = await until(
    async () => {
      const found = (await request(operationQuery, { id })).operation;
      return found.endedAt === null ? null : found;
    },
    'the deployment has ended',
    600_000,
  );
  if (result.state !== 'SUCCEEDED') throw new Error(`not deployed: ${JSON.stringify(result)}`);
  const [manager] = system.machines.hosts;
  if (!manager) throw new Error('no host');
  const all = await callDocker<{ Spec: { Name: string } }[]>(manager, 'GET', '/services');
  const found = all.filter(({ Spec }) => Spec.Name.startsWith(`${stack}_`));
  if (found.length !== services) throw new Error(`${found.length} services instead of ${services}`);
};

export const stackLimits: Measure = {
  maxRounds: 1,
  rows: [
    createRow(
      'limitRefusal',
      'Slowest refusal of stack files and fleet documents that exceed a limit',
      1_000,
    ),
    createRow(
      'limitRefusalWait',
      'Longest wait of another caller during these refusals; reference: CPU of the server’s main thread in one wait',
      200,
    ),
    createRow(
      'largeConfigsWait',
      'Longest wait of another caller while a stack with 10 MB of configs is deployed',
      200,
    ),
    createRow(
      'largeStackWait',
      'Longest wait of another caller while a stack of 2,000 services is deployed',
      200,
    ),
    createRow(
      'largeUpdateWait',
      'Longest wait of another caller while 2,000 services of a stack are changed',
      200,
    ),
  ],
  run: async (context) => {
    const server = await startBenchServer(context, { nodes: 1 });
    // Warm up first: the first request of each kind compiles code, which happens only once in a server's
    // lifetime.
    await planAndDeploy(server, 'first', { services: 2, configs: 1, tag: '1' });
    const measureLongestWait = await startOtherCaller(context, server);
    const [services, configs] = context.short ? [20, 2] : [2_000, 10];
    let refusalMs = 0;
    const refusalWait = await measureLongestWait(async () => {
      refusalMs = await measureSlowestRefusal(server);
    });
    const measureWaitDuringDeploy = async (
      stack: string,
      sizes: Parameters<typeof planAndDeploy>[2],
    ): Promise<Sample[]> => [await measureLongestWait(() => planAndDeploy(server, stack, sizes))];
    return {
      limitRefusal: [{ ours: refusalMs, reference: 0 }],
      limitRefusalWait: [refusalWait],
      largeConfigsWait: await measureWaitDuringDeploy('configs', { services: 1, configs, tag: '1' }),
      largeStackWait: await measureWaitDuringDeploy('large', { services, configs: 0, tag: '1' }),
      largeUpdateWait: await measureWaitDuringDeploy('large', { services, configs: 0, tag: '2' }),
    };
  },
};
