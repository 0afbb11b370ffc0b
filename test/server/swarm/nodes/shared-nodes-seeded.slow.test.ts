// Three callers drain, pause, withdraw, label and maintain two nodes at once, while docker changes them and the server
// restarts. No node is active while a request stands, and no caller loses a label.
import { randomUUID } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { changeNode, readNode } from '../../../support/docker.ts';
import { createRandom, type Random, testSeed } from '../../../support/random.ts';
import { type Caller, startSharedNodes } from '../../../support/shared-nodes.ts';
import { until } from '../../../support/until.ts';

const stepsPerCaller = 24;
const docker = 'outside Skep';

type NodeModel = {
  id: string;
  /** The actors whose request has succeeded, and has not been withdrawn or ended by docker. */
  holders: Set<string>;
  /** Grows before and after each activation by docker, so it is odd during one. */
  epoch: number;
  labels: Map<string, Record<string, string>>;
};

it(`three callers share two nodes (seed ${testSeed})`, async () => {
  const lab = await startSharedNodes();
  onTestFinished(() => lab.system.stop());
  const callers = [lab.alice, lab.bob, lab.carol];
  const manager = at(lab.system.members, 0).host;
  const nodes = lab.ids
    .slice(1)
    .map((id): NodeModel => ({ id, holders: new Set(), epoch: 0, labels: new Map() }));
  const successes = new Map<string, number>();
  let [finishedSteps, checkedRequests] = [0, 0];

  /** Repeats the request with its idempotency key while the server restarts, as a script does. */
  const send = async (
    caller: Caller,
    mutation: string,
    { id }: NodeModel,
    input: object,
  ): Promise<boolean> => {
    const request = { nodes: [id], idempotencyKey: randomUUID(), reason: 'test', ...input };
    const { state } = await until(
      async () => {
        const operation = await caller.perform(mutation, request);
        return operation.endedAt !== null && operation;
      },
      `${caller.name} has the result of ${mutation}`,
      120_000,
    );
    if (state === 'SUCCEEDED') successes.set(mutation, (successes.get(mutation) ?? 0) + 1);
    return state === 'SUCCEEDED';
  };

  /** Even a brief activation empties the list of requests, so this also finds one that has been reverted. */
  const checkRequest = async (node: NodeModel, actor: string): Promise<void> => {
    if (!node.holders.has(actor)) return;
    const { epoch } = node;
    const { Spec } = await readNode(manager, node.id);
    const requests = await until(() => lab.listRequests(node.id), 'the server responds');
    if (node.epoch !== epoch) return;
    checkedRequests += 1;
    expect(Spec.Availability, `the request of ${actor} stands`).not.toBe('active');
    expect(requests).toContainEqual(expect.stringMatching(`^${actor} `));
  };

  const checkLabels = async (node: NodeModel, prefix: string): Promise<void> => {
    const labels = Object.entries((await readNode(manager, node.id)).Spec.Labels ?? {});
    expect(Object.fromEntries(labels.filter(([key]) => key.startsWith(prefix)))).toEqual(
      node.labels.get(prefix) ?? {},
    );
  };

  const withdraw = (caller: Caller, node: NodeModel): Promise<boolean> => {
    node.holders.delete(caller.name);
    return send(caller, 'setNodeAvailability', node, { availability: 'ACTIVE', withdraw: true });
  };

  const runCallerStep = async (caller: Caller, node: NodeModel, random: Random): Promise<void> => {
    const prefix = `${caller.name}.`;
    for (const each of nodes) await Promise.all([checkRequest(each, caller.name), checkLabels(each, prefix)]);
    const override = ['CONCURRENT_DRAIN'];
    const request = async (mutation: string, input: object): Promise<void> => {
      const { epoch } = node;
      const hasSucceeded = await send(caller, mutation, node, { ...input, override });
      if (hasSucceeded && node.epoch === epoch && epoch % 2 === 0) node.holders.add(caller.name);
    };
    const replaceLabels = async (): Promise<void> => {
      const label = { key: `${prefix}${random.below(3)}`, value: String(random.below(100)) };
      const labels = Object.entries(node.labels.get(prefix) ?? {}).map(([key, value]) => ({ key, value }));
      const input = { set: [label], replace: true, prefix, expected: { labels } };
      expect(await send(caller, 'updateNodeLabels', node, input)).toBe(true);
      node.labels.set(prefix, { [label.key]: label.value });
    };
    await random.pick<() => Promise<unknown>>([
      () => request('drainNodes', { graceful: random.below(2) === 0 }),
      () => request('setNodeAvailability', { availability: random.pick(['PAUSE', 'DRAIN']) }),
      () => withdraw(caller, node),
      () => withdraw(caller, node),
      () => withdraw(caller, node),
      () => send(caller, 'rollMaintenance', node, { proceed: 'NONE', override }),
      replaceLabels,
    ])();
  };

  const runDockerStep = async (node: NodeModel, random: Random): Promise<void> => {
    await checkRequest(node, docker);
    const Availability = random.pick(['active', 'active', 'pause', 'drain']);
    const label = { 'docker.step': String(finishedSteps) };
    const isActivation = Availability === 'active';
    if (isActivation) node.holders.clear();
    node.epoch += isActivation ? 1 : 0;
    await changeNode(manager, node.id, ({ Labels }) => ({ Availability, Labels: { ...Labels, ...label } }));
    node.labels.set('docker.', label);
    // Skep cannot see docker repeat an availability, so its request counts once Skep has listed it.
    const { node: requests } = await until(async () => {
      const result = await lab.system.graphql(
        `{ node(ref: "${node.id}") { labels { key value } availabilityRequests { actor { name } } } }`,
      );
      const hasLabel = ({ key, value }: any) => key === 'docker.step' && value === label['docker.step'];
      return result.node.labels.some(hasLabel) && result;
    }, 'Skep has seen the change');
    node.epoch += isActivation ? 1 : 0;
    if (requests.availabilityRequests.some(({ actor }: any) => actor.name === docker))
      node.holders.add(docker);
  };

  const waitForSteps = (count: number) =>
    until(() => finishedSteps >= count, `${count} steps have ended`, 120_000);
  const total = callers.length * stepsPerCaller;
  await Promise.all([
    ...callers.map(async (caller, index) => {
      const random = createRandom(testSeed + index + 1);
      for (let step = 0; step < stepsPerCaller; step += 1) {
        await runCallerStep(caller, random.pick(nodes), random);
        finishedSteps += 1;
      }
    }),
    (async () => {
      const random = createRandom();
      for (let count = 6; count < total; count += 12) {
        await waitForSteps(count);
        await runDockerStep(random.pick(nodes), random);
      }
    })(),
    waitForSteps(total / 2).then(() => lab.restartServer()),
  ]);

  for (const node of nodes) {
    for (const actor of node.holders) await checkRequest(node, actor);
    for (const prefix of node.labels.keys()) await checkLabels(node, prefix);
    for (const caller of callers) expect(await withdraw(caller, node)).toBe(true);
    const left = await lab.listRequests(node.id);
    expect(left.filter((request) => !request.startsWith(docker))).toEqual([]);
    expect((await readNode(manager, node.id)).Spec.Availability === 'active').toBe(left.length === 0);
  }
  expect([...successes.keys()].sort()).toEqual([
    'drainNodes',
    'rollMaintenance',
    'setNodeAvailability',
    'updateNodeLabels',
  ]);
  expect(checkedRequests).toBeGreaterThan(10);
});
