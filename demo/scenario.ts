// The demo's story, played through the API. Each step prints one line.
import { setTimeout as delay } from 'node:timers/promises';
import type { Ask } from '../lab/client.ts';
import { showSummary } from './report.ts';
import type { DemoHost, DemoSystem } from './system.ts';

const operationFields = 'state failure { code message } guards { guard } cluster { id }';

type Operation = {
  state: string;
  failure: { code: string; message: string } | null;
  guards: { guard: string }[];
  cluster: { id: string } | null;
};

/** Sends one mutation. @throws Error when it ends in another state than `expected`. */
type RunStep = (title: string, field: string, expected?: 'SUCCEEDED' | 'REFUSED') => Promise<Operation>;

/** A GraphQL literal for a string or a list of strings. */
const literal = (value: string | readonly string[]): string => JSON.stringify(value);

/** The tasks print lines, so that `skep service logs` has something to show. Simulated tasks understand this script too. */
const shopScript =
  "trap 'exit 0' TERM; echo the shop is open; while :; do sleep 1; echo an order shipped; done";

const createStepRunner = (ask: Ask, say: (line: string) => void): RunStep => {
  let count = 0;
  return async (title, field, expected = 'SUCCEEDED') => {
    const startedAt = performance.now();
    const response = await ask<{ operation: Operation }>(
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
    say(`${String(count).padStart(2)}. ${title} (${outcome})`);
    return response.operation;
  };
};

const formSwarm = async (step: RunStep, hosts: readonly DemoHost[], name: string): Promise<string> => {
  const [first, ...others] = hosts;
  if (!first) throw new Error('a swarm needs a host');
  const { cluster } = await step(
    `Create a swarm on ${first.machine.hostname}`,
    `initCluster(input: { host: ${literal(first.id)}, name: ${literal(name)}, advertiseAddr: ${literal(first.machine.address)}, reason: "the demo begins" })`,
  );
  if (!cluster) throw new Error('the new cluster has no id');
  if (others.length > 0) {
    const joining = others.map(({ id }) => `{ host: ${literal(id)} }`).join(', ');
    await step(
      `Join ${others.map(({ machine }) => machine.hostname).join(', ')} without copying a join token`,
      `joinHosts(input: { cluster: ${literal(cluster.id)}, hosts: [${joining}], role: WORKER, waitSeconds: 120, reason: "more machines" })`,
    );
  }
  return cluster.id;
};

const manageNodes = async (step: RunStep, names: readonly string[], cluster: string): Promise<void> => {
  const inCluster = `cluster: ${literal(cluster)}`;
  if (names.length >= 3) {
    const promoted = names.slice(1, 3);
    await step(
      `Promote ${promoted.join(', ')}, so that one manager can fail`,
      `promoteNodes(input: { ${inCluster}, nodes: ${literal(promoted)}, waitSeconds: 120, reason: "tolerate the loss of a manager" })`,
    );
    await step(
      `Try to demote ${promoted[0]}`,
      `demoteNodes(input: { ${inCluster}, nodes: ${literal(promoted.slice(0, 1))}, reason: "do we need three?" })`,
      'REFUSED',
    );
  }
  if (names.length >= 2) {
    const last = names.at(-1) ?? '';
    const setAvailability = (availability: string, reason: string): string =>
      `setNodeAvailability(input: { ${inCluster}, nodes: ${literal([last])}, availability: ${availability}, reason: ${literal(reason)} })`;
    await step(`Drain ${last} for a new kernel`, setAvailability('DRAIN', 'a new kernel'));
    await step(`Activate ${last} again`, setAvailability('ACTIVE', 'the new kernel runs'));
  }
};

/** Breaks one thing, for the user to find and fix. */
const createProblem = async (step: RunStep, node: string, cluster: string): Promise<void> => {
  const inCluster = `cluster: ${literal(cluster)}`;
  await step(
    `Label ${node} with zone=b and ssd=yes`,
    `updateNodeLabels(input: { ${inCluster}, nodes: ${literal([node])}, set: [{ key: "zone", value: "b" }, { key: "ssd", value: "yes" }], reason: "it has the fast disks" })`,
  );
  await step(
    'Run the service shop on nodes with ssd=yes',
    `createService(input: { ${inCluster}, name: "shop", image: "bb:1", command: ${literal(['sh', '-c', shopScript])}, replicas: 2, constraints: ["node.labels.ssd == yes"], endpointMode: DNSRR, updateConfig: { monitorSeconds: 1 }, reason: "the shop opens" })`,
  );
  await step(
    `Remove the label ssd from ${node}`,
    `updateNodeLabels(input: { ${inCluster}, nodes: ${literal([node])}, remove: ["ssd"], reason: "relabel after disk swap" })`,
  );
};

/** Skep ignores short outages, so the problem is listed only after a moment. */
const waitForProblem = async (ask: Ask): Promise<void> => {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const { problems } = await ask<{ problems: { severity: string }[] }>('{ problems { severity } }');
    if (problems.some(({ severity }) => severity === 'ERROR')) return;
    await delay(200);
  }
  throw new Error('the service lost its node, and no problem is listed');
};

/** With --keep, the clusters of earlier demos still have their names. */
const findFreeName = async (ask: Ask): Promise<string> => {
  const { clusters } = await ask<{ clusters: { name: string }[] }>('{ clusters { name } }');
  const taken = new Set(clusters.map(({ name }) => name));
  let name = 'demo';
  for (let n = 2; taken.has(name); n += 1) name = `demo-${n}`;
  return name;
};

/**
 * Forms a swarm of all hosts and manages it.
 * @returns the cluster's id.
 * @throws Error when a step does not end as it should.
 */
export const playScenario = async (
  { ask, hosts }: DemoSystem,
  say: (line: string) => void,
): Promise<string> => {
  const step = createStepRunner(ask, say);
  const names = hosts.map(({ machine }) => machine.hostname);
  const cluster = await formSwarm(step, hosts, await findFreeName(ask));
  await manageNodes(step, names, cluster);
  await createProblem(step, names.at(-1) ?? '', cluster);
  await waitForProblem(ask);
  await showSummary(ask, cluster, say);
  return cluster;
};
