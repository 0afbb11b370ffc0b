// A held pin is still a pin: operations on its node work as without the hold, and none of them ends the hold.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readOperation, startOperation, waitForOperation } from '../../support/operations.ts';
import { type PinHoldSwarm, startPinHoldSwarm } from '../../support/pin-hold-swarm.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { readVolume } from '../../support/volumes.ts';

let swarm: PinHoldSwarm;
let cluster: string;
/** The later tests each use up a worker. */
let [home, spare, leaving, rejoining, replaced] = [] as unknown as [Member, Member, Member, Member, Member];

const readLabel = (name: string, { host }: Member) => swarm.outages.readPinLabel(name, host.hostname);
const toNodes = ({ host }: Member) => ({ cluster, nodes: [host.hostname] });
const listProblemKinds = async (name: string): Promise<string[]> =>
  (await swarm.system.graphql('{ problems { kind subject { name } } }')).problems
    .filter(({ subject }: any) => subject.name === name)
    .map(({ kind }: any) => kind);
const waitUntilObserved = (name: string, { host }: Member, state: string) =>
  until(async () => {
    const { nodes } = await swarm.system.graphql(
      '{ nodes { edges { node { hostname status { state } labels { key value } } } } }',
    );
    const { node } = nodes.edges.find(({ node }: any) => node.hostname === host.hostname);
    expect(node.labels).toContainEqual({ key: `skep.pin.${name}`, value: 'held' });
    return node.status.state === state;
  }, `the server sees the hold of ${name}`);
const createHeldDatabase = async (name: string, member: Member): Promise<() => void> => {
  await swarm.createDatabase(name, member);
  await swarm.waitForOrders();
  const allowStops = await swarm.holdOnReadyNode(name, member);
  await waitUntilObserved(name, member, 'READY');
  return allowStops;
};
const powerOffWithDatabase = async (name: string, member: Member): Promise<void> => {
  await swarm.createDatabase(name, member);
  await swarm.waitForOrders();
  await swarm.outages.powerOff(member.host.hostname);
  await waitUntilObserved(name, member, 'DOWN');
};
/** Starts the operation during the hold, and lets the old task stop once it has been accepted. */
const succeedAcrossRelease = async (mutation: string, input: object, allowStops: () => void) => {
  const { graphql } = swarm.system;
  const { id } = await startOperation(graphql, mutation, { ...input });
  await until(async () => {
    const { steps, endedAt } = await readOperation(graphql, id);
    return steps.length > 0 || endedAt !== null;
  }, `${mutation} has started`);
  allowStops();
  expect(await waitForOperation(graphql, id)).toMatchObject({ failure: null, state: 'SUCCEEDED' });
};

beforeAll(async () => {
  swarm = await startPinHoldSwarm({ hosts: 6 });
  ({ cluster } = swarm);
  const { members } = swarm.system;
  [home, spare, leaving] = [at(members, 1), at(members, 2), at(members, 3)];
  [rejoining, replaced] = [at(members, 4), at(members, 5)];
});
afterAll(() => swarm?.system.stop());

it('keeps the hold through changes of labels and a repeated pin, and reports no broken pin', async () => {
  const allowStops = await createHeldDatabase('labels', home);
  const set = [{ key: 'zone', value: 'a' }];
  await swarm.succeed('updateNodeLabels', { ...toNodes(home), set, replace: true });
  await swarm.succeed('joinHosts', { cluster, hosts: [{ host: home.hostId }] });
  const pin = { cluster, service: 'labels', hosts: [home.hostId] };
  expect(await swarm.perform('pinService', { ...pin, dryRun: true })).toMatchObject({ failure: null });
  expect(readLabel('labels', home)).toBe('held');
  const kinds = await listProblemKinds('labels');
  for (const kind of ['PIN_MISMATCH', 'PIN_DROPPED', 'PIN_HOST_GONE', 'PIN_LABEL_RESTORED'])
    expect(kinds).not.toContain(kind);
  await succeedAcrossRelease('pinService', pin, allowStops);
  await swarm.expectRecovery('labels', home);
  await swarm.succeed('removeService', { cluster, service: 'labels' });
});

it('releases the pin of a drained node, whose service waits for the activation', async () => {
  const allowStops = await createHeldDatabase('drained', home);
  await succeedAcrossRelease('drainNodes', toNodes(home), allowStops);
  await swarm.waitForLabel('drained', home, 'true');
  expect(swarm.outages.listRunningContainers('drained')).toEqual([]);
  await swarm.succeed('setNodeAvailability', { ...toNodes(home), availability: 'ACTIVE' });
  await swarm.expectRecovery('drained', home);
  await swarm.succeed('removeService', { cluster, service: 'drained' });
});

it('brings a database back after a maintenance in which its node was Down', async () => {
  const { graphql } = swarm.system;
  await swarm.createDatabase('patched', home);
  const { id } = await startOperation(graphql, 'rollMaintenance', toNodes(home));
  await until(async () => {
    const { steps, failure } = await readOperation(graphql, id);
    expect(failure).toBeNull();
    return steps.some(({ name }: any) => name === 'go-ahead');
  }, 'the node is drained');
  await swarm.outages.powerOff(home.host.hostname);
  await swarm.waitForLabel('patched', home, 'held');
  await swarm.outages.restore(home.host.hostname);
  await swarm.perform('proceedMaintenance', { operation: id });
  expect(await waitForOperation(graphql, id)).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  await swarm.expectRecovery('patched', home);
  await swarm.succeed('removeService', { cluster, service: 'patched' });
});

it('moves a service whose pin is held', async () => {
  const allowStops = await createHeldDatabase('moved', home);
  await succeedAcrossRelease(
    'moveService',
    { cluster, service: 'moved', to: spare.host.hostname },
    allowStops,
  );
  await swarm.expectRecovery('moved', spare);
  expect(readLabel('moved', home)).toBeUndefined();
  expect(readVolume(spare.host, 'moved_data')).toEqual({ rows: 'rows of moved' });
});

it('decommissions a node only with the data of its held pin', async () => {
  const allowStops = await createHeldDatabase('leaving', leaving);
  expect(await swarm.perform('decommissionNodes', toNodes(leaving))).toMatchObject({ state: 'REFUSED' });
  await succeedAcrossRelease('decommissionNodes', { ...toNodes(leaving), moveData: true }, allowStops);
  const target = await until(
    () => swarm.system.members.find((member) => readLabel('leaving', member) === 'true'),
    'another node has the pin',
  );
  await swarm.expectRecovery('leaving', target);
  expect(readVolume(target.host, 'leaving_data')).toEqual({ rows: 'rows of leaving' });
});

it('gives a host that joins again the pin that was held on its old node', async () => {
  await powerOffWithDatabase('rejoined', rejoining);
  const override = { override: ['LOCAL_DATA'], reason: 'it joins again' };
  await swarm.succeed('removeNodes', { ...toNodes(rejoining), ...override });
  await rejoining.host.start();
  await until(async () => {
    const { host } = await swarm.system.graphql(
      `{ host(id: "${rejoining.hostId}") { status swarm { nodeId } } }`,
    );
    return host.status === 'CONNECTED' && host.swarm?.nodeId;
  }, 'the agent reports its removed node');
  await swarm.succeed('leaveSwarm', { hosts: [rejoining.hostId], force: true });
  await swarm.succeed('joinHosts', { cluster, hosts: [{ host: rejoining.hostId }], restore: true });
  await swarm.expectRecovery('rejoined', rejoining);
});

it('passes no held pin to the replacement of a machine', async () => {
  const { system } = swarm;
  await powerOffWithDatabase('replaced', replaced);
  const replacement = await system.enrol(await system.replaceMachine(replaced));
  await swarm.succeed('replaceHost', { hostId: replaced.hostId, replacementId: replacement.hostId });
  await until(
    async () => (await listProblemKinds('replaced')).includes('PIN_HOST_GONE'),
    'the pin has no host',
  );
  expect(readLabel('replaced', replacement)).toBeUndefined();
  expect(swarm.outages.listRunningContainers('replaced')).toEqual([]);
});
