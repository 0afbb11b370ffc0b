// Runs the demo's scenario through the API. Each step prints one line.
import { setTimeout as delay } from 'node:timers/promises';
import type { GraphQLRequester } from '../lab/client.ts';
import { createDemoAccount, signIn } from './account.ts';
import { printSummary } from './report.ts';
import { formatStackFile, stackName, writeSimulatedData } from './stack.ts';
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

/** The user who drains a node, so that the history has more than one name. */
const colleague = 'maria';

const createStepRunner = (request: GraphQLRequester, print: (line: string) => void): RunStep => {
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
    print(`${title} (${outcome})`);
    return response.operation;
  };
};

const createSwarm = async (step: RunStep, { id, machine }: DemoHost, name: string): Promise<string> => {
  const { cluster } = await step(
    `Create a swarm on ${machine.hostname}, with full protection`,
    `initCluster(input: { host: ${toLiteral(id)}, name: ${toLiteral(name)}, advertiseAddr: ${toLiteral(machine.address)}, protection: FULL, reason: "the demo begins" })`,
  );
  if (!cluster) throw new Error('the new cluster has no id');
  return cluster.id;
};

const formatDeployField = (cluster: string, webReplicas: number, reason: string): string =>
  `deployStack(input: { cluster: ${toLiteral(cluster)}, stack: ${toLiteral(stackName)}, files: [{ name: "${stackName}.yaml", content: ${toLiteral(formatStackFile(webReplicas))} }], resolveImage: NEVER, waitSeconds: 120, reason: ${toLiteral(reason)} })`;

const joinHosts = (step: RunStep, hosts: readonly DemoHost[], cluster: string): Promise<Operation> =>
  step(
    `Join ${hosts.map(({ machine }) => machine.hostname).join(', ')} without copying a join token`,
    `joinHosts(input: { cluster: ${toLiteral(cluster)}, hosts: [${hosts.map(({ id }) => `{ host: ${toLiteral(id)} }`).join(', ')}], role: WORKER, waitSeconds: 120, reason: "more machines" })`,
  );

const promoteNodes = async (step: RunStep, names: readonly string[], cluster: string): Promise<void> => {
  const inCluster = `cluster: ${toLiteral(cluster)}`;
  await step(
    `Promote ${names.join(', ')}, so that one manager can fail`,
    `promoteNodes(input: { ${inCluster}, nodes: ${toLiteral(names)}, waitSeconds: 120, reason: "tolerate the loss of a manager" })`,
  );
  await step(
    `Try to demote ${names[0]}`,
    `demoteNodes(input: { ${inCluster}, nodes: ${toLiteral(names.slice(0, 1))}, reason: "do we need three?" })`,
    'REFUSED',
  );
};

const createColleagueRequester = async ({ request, url }: DemoSystem): Promise<GraphQLRequester> =>
  signIn(url, await createDemoAccount(request, colleague, 'a colleague joins'));

const drainNode = (step: RunStep, node: string, cluster: string): Promise<Operation> =>
  step(
    `Drain ${node} gracefully, as a colleague`,
    `drainNodes(input: { cluster: ${toLiteral(cluster)}, nodes: ${toLiteral([node])}, graceful: true, waitSeconds: 120, reason: "a new kernel" })`,
  );

/** Breaks one thing, for the user to find and fix. */
const createProblem = async (
  step: RunStep,
  silentStep: RunStep,
  node: string,
  cluster: string,
): Promise<void> => {
  const inCluster = `cluster: ${toLiteral(cluster)}`;
  await silentStep(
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
 * Creates a swarm of all hosts but the last, and manages it.
 * @returns the id of the cluster.
 * @throws Error if a step has an unexpected outcome.
 */
export const runScenario = async (system: DemoSystem, print: (line: string) => void): Promise<string> => {
  const { request } = system;
  const members = system.hosts.slice(0, -1);
  const [first, ...others] = members;
  if (!first) throw new Error('a swarm needs a host');
  const names = members.map(({ machine }) => machine.hostname);
  let stepCount = 0;
  const printStep = (line: string): void => print(`${String(++stepCount).padStart(2)}. ${line}`);
  const step = createStepRunner(request, printStep);
  // These steps print nothing, so that the output fits on one screen.
  const silentStep = createStepRunner(request, () => undefined);

  const cluster = await createSwarm(step, first, await findFreeName(request));
  // The stack is deployed before other nodes join, so that its database is always on the first node.
  await step(
    `Deploy the stack ${stackName}, whose database keeps its data on ${first.machine.hostname}`,
    formatDeployField(cluster, 1, 'the blog opens'),
  );
  writeSimulatedData(system);
  if (others.length > 0) {
    await joinHosts(step, others, cluster);
    await silentStep('Scale the stack', formatDeployField(cluster, names.length + 1, 'more readers'));
  }
  if (names.length >= 3) await promoteNodes(step, names.slice(1, 3), cluster);
  await createProblem(step, silentStep, names.at(-1) ?? '', cluster);
  if (names.length >= 3)
    await drainNode(
      createStepRunner(await createColleagueRequester(system), printStep),
      names[1] ?? '',
      cluster,
    );
  await waitForProblem(request);
  await printSummary(request, cluster, print);
  return cluster;
};
