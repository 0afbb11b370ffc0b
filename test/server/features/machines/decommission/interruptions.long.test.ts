// A decommission whose second move fails, is cancelled, or is interrupted by a restart of the server.
import { afterEach, beforeEach, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, startDataSwarm } from '../../../../support/data-swarm.ts';
import { createPerform } from '../../../../support/perform.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { archiveCalls, getSimulatedEngine, readVolume, writeVolume } from '../../../../support/volumes.ts';

let swarm: DataSwarm;
let [old, next] = [] as unknown as [Member, Member];
let [first, second] = ['', ''];
let id: string;

const readOperation = async (): Promise<any> =>
  (
    await swarm.system.graphql(
      `{ operation(id: "${id}") { state failure { code message } progress { doneBytes totalBytes } steps { waitReason } children { state } } }`,
    )
  ).operation;
const waitForEnd = (): Promise<any> =>
  until(
    async () => {
      const operation = await readOperation();
      return ['SUCCEEDED', 'FAILED', 'CANCELLED', 'UNRESOLVED'].includes(operation.state) && operation;
    },
    'the decommission ends',
    120_000,
  );
const waitForCopy = () =>
  until(
    async () =>
      getSimulatedEngine(next.host).faultsLeft() === 0 || expect.fail(JSON.stringify(await readOperation())),
    'a copy runs',
    120_000,
  );
/** Lets the first move pass. The fault applies to the copy of the second one. */
const startWithFault = async (fault: object): Promise<void> => {
  const input = { nodes: [old.host.hostname], moveData: true };
  const { dataMoves } = await swarm.dryRun('decommissionNodes', input, 'dataMoves { services }');
  [first, second] = dataMoves.map(({ services }: any) => services[0]);
  const engine = getSimulatedEngine(next.host);
  engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
  ({ id } = await swarm.perform('decommissionNodes', { ...input, waitSeconds: 0 }));
  await waitForCopy();
  expect(await swarm.readAvailability(old)).toBe('pause');
  expect(await swarm.readConstraints(second)).toContainEqual(expect.stringMatching(/^node\.id==/i));
  engine.clearFaults();
  engine.fault({ match: archiveCalls.import, ...fault } as any);
};
const holdSecondCopy = async (): Promise<void> => {
  await startWithFault({ kind: 'hold', when: 'during', times: 1 });
  await waitForCopy();
};
const expectOnlyFirstMoved = async (): Promise<void> => {
  await swarm.waitForTasks(first, next);
  await swarm.waitForTasks(second, old);
  // The temporary constraint stays until the service runs on its node again.
  await until(
    async () => (await swarm.readConstraints(second)).join() === 'node.role==worker',
    'the constraint is removed',
  );
  expect(readVolume(next.host, `${second}_data`)).toBeNull();
  for (const member of [old, next]) expect(await swarm.readAvailability(member)).toBe('active');
  expect(await swarm.listDataProblems()).toEqual([]);
};
const expectRetired = async (): Promise<void> => {
  expect(await swarm.readAvailability(old)).toBeUndefined();
  for (const name of [first, second]) {
    await swarm.waitForTasks(name, next);
    expect(readVolume(next.host, `${name}_data`)).toEqual({ rows: `rows of ${name}`, index: 'index' });
  }
};

beforeEach(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
  [old, next] = [at(swarm.system.members, 1), at(swarm.system.members, 2)];
  for (const name of ['db', 'queue']) {
    await swarm.createDatabase(name, old);
    writeVolume(old.host, `${name}_data`, { index: 'index' });
  }
});
afterEach(() => swarm?.system.stop());

it('keeps the finished move after a failure, and a repeat does the rest', async () => {
  await startWithFault({ kind: 'flip-bit' });
  const { state, failure } = await waitForEnd();
  expect(state).toBe('FAILED');
  expect(failure.message).toContain(`no node has left the swarm, but the data of ${first} has moved`);
  await expectOnlyFirstMoved();
  getSimulatedEngine(next.host).clearFaults();
  await swarm.succeed('decommissionNodes', { nodes: [old.host.hostname], moveData: true });
  await expectRetired();
});

it('shows the progress of the copy, and keeps the finished move after a cancellation', async () => {
  // More than the connections buffer, so that the held copy is incomplete.
  const volumeBytes = 2 ** 26;
  for (const name of ['db', 'queue']) writeVolume(old.host, `${name}_data`, { zeros: volumeBytes });
  await holdSecondCopy();
  const { progress } = await until(async () => {
    const operation = await readOperation();
    return (
      operation.steps.at(-1).waitReason?.includes(`moving ${second} to ${next.host.hostname}`) && operation
    );
  }, 'the second move is shown');
  // The bytes of the first move still count.
  expect(progress.doneBytes).toBeGreaterThanOrEqual(volumeBytes);
  expect(progress.doneBytes).toBeLessThan(progress.totalBytes);
  const { url, adminKey } = swarm.system.server;
  await createPerform(url, adminKey)('cancelOperation', { id, waitSeconds: 0 });
  await until(async () => (await readOperation()).children[1].state !== 'RUNNING', 'the move is cancelled');
  getSimulatedEngine(next.host).clearFaults();
  expect((await waitForEnd()).state).toBe('CANCELLED');
  await expectOnlyFirstMoved();
});

it('resumes after a restart of the server, and repeats no move', async () => {
  await holdSecondCopy();
  await swarm.system.server.stop();
  await swarm.system.server.start();
  getSimulatedEngine(next.host).clearFaults();
  expect(await waitForEnd()).toMatchObject({
    state: 'SUCCEEDED',
    children: [{ state: 'SUCCEEDED' }, { state: 'SUCCEEDED' }],
  });
  await expectRetired();
});
