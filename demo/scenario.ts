// Runs the demo's scenario through the API. Each step prints one line.
import { setTimeout as delay } from 'node:timers/promises';
import type { GraphQLRequester } from '../lab/client.ts';
import { printSummary } from './report.ts';
import type { DemoHost, DemoSystem } from './system.ts';

const operationFields = 'state failure { code message } guards { guard } cluster { id }';

type Operation = {
  state: string;
  failure: { code: string; message: string } | null;
  guards: { guard: string }[];
  cluster: { id: string } | null;
};

/**
 * Sends one mutation.
 * @throws Error if the operation ends in a state other than `expected`.
 */
type RunStep = (title: string, field: string, expected?: 'SUCCEEDED' | 'REFUSED') => Promise<Operation>;

/** Formats a string or a list of strings as a GraphQL literal. */
const toLiteral = (value: string | readonly string[]): string => JSON.stringify(value);

/** The tasks print lines, so that `skep service logs` has something to show. Simulated tasks understand this script too. */
const shopScript =
  "trap 'exit 0' TERM; echo the shop is open; while :; do sleep 1; echo an order shipped; done";

const webScript = "trap 'exit 0' TERM; sleep 86400 & wait";

const createStepRunner = (request: GraphQLRequester, print: (line: string) => void): RunStep => {
  let count = 0;
  return async (title, field, expected = 'SUCCEEDED') => {
    const startedAt = performance.now();
    const response = await request<{ operation: Operation }>(
      `mutation { operation: ${field} { ${operationFields} } }`,
    );
    const { state, failure, guards } = response.operation;
    if (state !== expected)
      throw new Error(`${title}: expected ${expected}, got ${state}${failure ? `: ${failure.message}` : ''}`);
    const outcome =
      state === 'REFUSED'
        ? `refused: ${guards.map(({ guard }) => guard).join(', ')}`
        : `${((performance.now() - startedAt) / 1_000).toFixed(1)} s`;
    count += 1;
    print(`${String(count).padStart(2)}. ${title} (${outcome})`);
    return response.operation;
  };
};

const formSwarm = async (step: RunStep, hosts: readonly DemoHost[], name: string): Promise<string> => {
  const [first, ...others] = hosts;
  if (!first) throw new Error('a swarm needs a host');
  const { cluster } = await step(
    `Create a swarm on ${first.machine.hostname}, with full protection`,
    `initCluster(input: { host: ${toLiteral(first.id)}, name: ${toLiteral(name)}, advertiseAddr: ${toLiteral(first.machine.address)}, protection: FULL, reason: "the demo begins" })`,
  );
  if (!cluster) throw new Error('the new cluster has no id');
  if (others.length > 0) {
    const hostInputs = others.map(({ id }) => `{ host: ${toLiteral(id)} }`).join(', ');
    await step(
      `Join ${others.map(({ machine }) => machine.hostname).join(', ')} without copying a join token`,
      `joinHosts(input: { cluster: ${toLiteral(cluster.id)}, hosts: [${hostInputs}], role: WORKER, waitSeconds: 120, reason: "more machines" })`,
    );
  }
  return cluster.id;
};

const manageNodes = async (step: RunStep, names: readonly string[], cluster: string): Promise<void> => {
  const inCluster = `cluster: ${toLiteral(cluster)}`;
  if (names.length >= 3) {
    const promoted = names.slice(1, 3);
    await step(
      `Promote ${promoted.join(', ')}, so that one manager can fail`,
      `promoteNodes(input: { ${inCluster}, nodes: ${toLiteral(promoted)}, waitSeconds: 120, reason: "tolerate the loss of a manager" })`,
    );
    await step(
      `Try to demote ${promoted[0]}`,
      `demoteNodes(input: { ${inCluster}, nodes: ${toLiteral(promoted.slice(0, 1))}, reason: "do we need three?" })`,
      'REFUSED',
    );
  }
  if (names.length >= 2) {
    const last = names.at(-1) ?? '';
    await step(
      `Drain ${last} gracefully: its task of the service web stops once another runs`,
      `drainNodes(input: { ${inCluster}, nodes: ${toLiteral([last])}, graceful: true, waitSeconds: 120, reason: "a new kernel" })`,
    );
    await step(
      `Activate ${last} again`,
      `setNodeAvailability(input: { ${inCluster}, nodes: ${toLiteral([last])}, availability: ACTIVE, reason: "the new kernel runs" })`,
    );
  }
};

/** Gives the drain a task to move. */
const createWeb = (step: RunStep, replicas: number, cluster: string): Promise<Operation> =>
  step(
    'Run the service web',
    `createService(input: { cluster: ${toLiteral(cluster)}, name: "web", image: "bb:1", command: ${toLiteral(['sh', '-c', webScript])}, replicas: ${replicas}, endpointMode: DNSRR, updateConfig: { order: START_FIRST, monitorSeconds: 1 }, waitSeconds: 120, reason: "the site opens" })`,
  );

/** Breaks one thing, for the user to find and fix. */
const createProblem = async (step: RunStep, node: string, cluster: string): Promise<void> => {
  const inCluster = `cluster: ${toLiteral(cluster)}`;
  await step(
    `Label ${node} with zone=b and ssd=yes`,
    `updateNodeLabels(input: { ${inCluster}, nodes: ${toLiteral([node])}, set: [{ key: "zone", value: "b" }, { key: "ssd", value: "yes" }], reason: "it has the fast disks" })`,
  );
  await step(
    'Run the service shop on nodes with ssd=yes',
    `createService(input: { ${inCluster}, name: "shop", image: "bb:1", command: ${toLiteral(['sh', '-c', shopScript])}, replicas: 2, constraints: ["node.labels.ssd == yes"], endpointMode: DNSRR, updateConfig: { monitorSeconds: 1 }, reason: "the shop opens" })`,
  );
  await step(
    `Remove the label ssd from ${node}, overriding the check that protects shop`,
    `updateNodeLabels(input: { ${inCluster}, nodes: ${toLiteral([node])}, remove: ["ssd"], override: [PROTECTED_SERVICE], reason: "relabel after disk swap" })`,
  );
};

/** Skep ignores short outages, so the problem is listed only after a moment. */
const waitForProblem = async (request: GraphQLRequester): Promise<void> => {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const { problems } = await request<{ problems: { severity: string }[] }>('{ problems { severity } }');
    if (problems.some(({ severity }) => severity === 'ERROR')) return;
    await delay(200);
  }
  throw new Error('the service lost its node, and no problem is listed');
};

/** With --keep, the clusters of earlier demos still have their names. */
const findFreeName = async (request: GraphQLRequester): Promise<string> => {
  const { clusters } = await request<{ clusters: { name: string }[] }>('{ clusters { name } }');
  const taken = new Set(clusters.map(({ name }) => name));
  let name = 'demo';
  for (let n = 2; taken.has(name); n += 1) name = `demo-${n}`;
  return name;
};

/**
 * Creates a swarm of all hosts and manages it.
 * @returns the id of the cluster.
 * @throws Error if a step has an unexpected outcome.
 */
export const runScenario = async (
  { request, hosts }: DemoSystem,
  print: (line: string) => void,
): Promise<string> => {
  const step = createStepRunner(request, print);
  const names = hosts.map(({ machine }) => machine.hostname);
  const cluster = await formSwarm(step, hosts, await findFreeName(request));
  // This step prints nothing, so that the output fits on one screen.
  if (names.length >= 2)
    await createWeb(
      createStepRunner(request, () => undefined),
      names.length,
      cluster,
    );
  await manageNodes(step, names, cluster);
  await createProblem(step, names.at(-1) ?? '', cluster);
  await waitForProblem(request);
  await printSummary(request, cluster, print);
  return cluster;
};
