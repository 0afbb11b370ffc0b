// Tests, without engines, the reads that validate and delay role changes: managers that contradict each
// other, and old or recent demotions among many other events.
import { expect, it } from 'vitest';
import type { Run } from '../../../../server/operations/action.ts';
import { Failure } from '../../../../server/platform/failure.ts';
import { createConfirmedRead } from '../../../../server/swarm/clusters/observe/confirmed-read.ts';
import { createListCluster } from '../../../../server/swarm/clusters/observe/read-from-host.ts';
import { createRoleSettler } from '../../../../server/swarm/nodes/settle.ts';
import { createClock } from '../../../../shared/clock.ts';
import { createTemporaryDatabase } from '../../platform/temporary-database.ts';

/** A node as GET /nodes has it. */
const engineNode = (ID: string, leader: boolean) => ({
  ID,
  Version: { Index: 1 },
  CreatedAt: '',
  UpdatedAt: '',
  Spec: { Labels: {}, Role: 'manager', Availability: 'active' },
  Status: { State: 'ready' },
  ManagerStatus: { Leader: leader, Reachability: 'reachable', Addr: `${ID}:2377` },
});
const buildResponse = (leader: string) => ({
  swarm: { ID: 'c', Version: { Index: 1 }, CreatedAt: '', UpdatedAt: '', Spec: {} },
  joinTokenDigests: { worker: 'w', manager: 'm' },
  nodes: ['a', 'b', 'c'].map((id) => engineNode(id, id === leader)),
});

/** @param second whom the second manager takes for the leader, by each time that it is asked; null: it is silent. */
const agreed = (first: string, second: (string | null)[]) => {
  const node = (id: string) => ({
    id,
    role: 'MANAGER',
    managerStatus: { leader: id === first, reachability: 'REACHABLE', address: `${id}:2377` },
  });
  let readCount = 0;
  const listCluster = createListCluster({
    agentConnections: { onClose: () => undefined },
    commands: {
      read: async (hostId: string) => {
        expect(hostId).toBe('host b');
        const leader = second[Math.min(readCount, second.length - 1)] ?? null;
        readCount += 1;
        if (leader === null) throw new Failure('ENGINE_TIMEOUT', 'no answer in time');
        return buildResponse(leader);
      },
    },
  } as unknown as Parameters<typeof createListCluster>[0]);
  const readAgreed = createConfirmedRead({
    clock: createClock(),
    clusters: { find: () => ({ id: 'c' }) },
    managers: { listConnected: () => [{ id: 'host a' }, { id: 'host b', name: 'b' }] },
    read: { fresh: async () => ({ hostId: 'host a', nodes: ['a', 'b', 'c'].map(node) }) },
    listCluster,
  } as unknown as Parameters<typeof createConfirmedRead>[0]);
  return readAgreed('c').then(
    () => 'agreed',
    (error: unknown) => (error as Failure).code,
  );
};

it('two managers that name different leaders are NO_LEADER, and an unresponsive one is no contradiction', async () => {
  expect(await agreed('a', ['a'])).toBe('agreed');
  expect(await agreed('a', [null])).toBe('agreed');
  // An election that is over when they are asked again.
  expect(await agreed('a', ['b', 'a'])).toBe('agreed');
  expect(await agreed('a', ['b'])).toBe('NO_LEADER');
  expect(await agreed('nobody', ['nobody'])).toBe('NO_LEADER');
});

it('a demotion some seconds ago is found behind a thousand other events, and waited for', async () => {
  const { db } = await createTemporaryDatabase();
  const began = new Date('2030-01-01T00:00:00Z').getTime();
  let now = began;
  const row = (subjectId: string, path: string, at: number) => ({
    at: new Date(at),
    topic: 'NODE',
    kind: 'UPDATED',
    subjectId,
    afterJson: '{}',
    changesJson: JSON.stringify([{ path, old: null, new: 'WORKER' }]),
  });
  await db.write(async (tx) => {
    await tx.event.createMany({
      data: [
        row('long ago', 'role', began - 20_000),
        row('just now', 'role', began - 3_000),
        ...Array.from({ length: 1_200 }, () => row('another', 'labels.x', began - 1_000)),
      ],
    });
  });
  const clock = { ...createClock(), now: () => new Date(now) };
  const settle = createRoleSettler({
    db,
    clock,
    hosts: {},
    agentConnections: {},
  } as unknown as Parameters<typeof createRoleSettler>[0]);
  const details: string[] = [];
  const run = {
    signal: new AbortController().signal,
    clock,
    step: (_name: string, _target: string, work: (report: (detail: string) => void) => Promise<void>) =>
      work((detail) => {
        details.push(detail);
        now = began + 13_000;
      }),
  } as unknown as Run;
  await settle.waitForDemotion(run, 'long ago');
  await settle.waitForDemotion(run, 'another');
  expect(details).toEqual([]);
  await settle.waitForDemotion(run, 'just now');
  expect(details).toEqual([
    'it was demoted 3 seconds ago; Skep waits until 15 have passed, because an earlier promotion takes 30 seconds',
  ]);
});
