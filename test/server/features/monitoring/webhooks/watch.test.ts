// Cases of the alarm watcher that are hard to provoke on a server: events deleted before they were read, an
// unparsable event, a clock that is set back, and an alarm of a later version. The conditions come from the
// list of problems.
import { expect, it, onTestFinished } from 'vitest';
import type { WebhookMessage } from '../../../../../server/features/monitoring/webhooks/message.ts';
import { createAlarmWatcher } from '../../../../../server/features/monitoring/webhooks/watch.ts';
import type { Change, Topic } from '../../../../../server/platform/events/event.ts';
import { createEvents } from '../../../../../server/platform/events/events.ts';
import { createLog } from '../../../../../server/platform/log.ts';
import type { Cluster, ObservedNode } from '../../../../../server/swarm/clusters/cluster.ts';
import { createClock } from '../../../../../shared/clock.ts';
import { until } from '../../../../support/until.ts';
import { createTemporaryDatabase } from '../../../platform/temporary-database.ts';

const graceMs = 100;
const hourMs = 3_600_000;

const node = (id: string, state: string, reachability: string | null) =>
  ({
    id,
    hostname: id,
    role: reachability === null ? 'WORKER' : 'MANAGER',
    status: { state },
    managerStatus: reachability === null ? null : { reachability, leader: id === 'm1' },
  }) as unknown as ObservedNode;

/** Three managers, of which one is away, and a worker that is Down. */
const cluster = {
  id: 'c',
  name: 'test',
  adoptedAt: new Date(0),
  dissolvedAt: null,
  split: null,
  readError: null,
  formerManagers: [],
  lockedManagers: [],
  storedUnlockKey: null,
  swarm: null,
  watchedThrough: null,
  nodes: new Map(
    [
      node('m1', 'READY', 'REACHABLE'),
      node('m2', 'READY', 'REACHABLE'),
      node('m3', 'DOWN', 'UNREACHABLE'),
      node('w1', 'DOWN', null),
      node('w2', 'READY', null),
    ].map((each) => [each.id, each]),
  ),
} as unknown as Cluster;
const declared = {
  clusterId: 'c',
  drift: { differences: [{ kind: 'NODE', id: 'w1', name: 'w1', path: 'labels' }], since: null },
};

const hosts = new Map<string, object>();
type Listed = {
  kind: string;
  subject: { id: string };
  clusterId: string;
  since: Date;
  severity?: string;
  isPlanned?: boolean;
};
/** The start of each ongoing outage, by node id. */
const outageStarts = new Map<string, Date>();
let problems: Listed[] = [];
const listeners = new Set<() => void>();
const list = (...found: Listed[]): void => {
  problems = found;
  for (const listener of listeners) listener();
};
const problem = (kind: string, id: string, since = new Date()): Listed => ({
  kind,
  subject: { id },
  clusterId: 'c',
  since,
});
const services = {
  problems: { listAll: () => problems, onChange: (listener: () => void) => void listeners.add(listener) },
  outages: {
    findOngoing: (id: string) => (outageStarts.has(id) ? { startedAt: outageStarts.get(id) } : null),
  },
  hosts: {
    findByMember: () => null,
    find: (id: string) => hosts.get(id) ?? null,
    list: () => [...hosts.values()],
  },
  clusters: { find: (id: string) => (id === 'c' ? cluster : null), list: () => [cluster] },
  declarations: { find: () => declared, list: () => [declared] },
} as unknown as Parameters<typeof createAlarmWatcher>[0]['sources'];

const opened = async () => {
  problems = [];
  listeners.clear();
  outageStarts.clear();
  const { db } = await createTemporaryDatabase();
  let offsetMs = 0;
  const clock = { ...createClock(), now: () => new Date(Date.now() + offsetMs) };
  const events = await createEvents({ db, clock, generation: 'g' });
  const payload: WebhookMessage[] = [];
  /** Messages of each transaction. */
  const written = new Map<unknown, number>();
  /** @param read as after a restart, when nothing is in memory. */
  const watch = async (read = events): Promise<void> => {
    const watcher = await createAlarmWatcher({
      db,
      events: read,
      sources: services,
      graceMs,
      clock,
      log: createLog({ level: 'silent' }),
      deliveries: {
        add: async (tx: unknown, message: WebhookMessage) => {
          written.set(tx, (written.get(tx) ?? 0) + 1);
          return payload.push(message);
        },
      } as never,
      deliver: { wake: () => undefined, sendUnrecorded: async () => undefined } as never,
    });
    onTestFinished(() => watcher.stop());
  };
  const emit = (topic: Topic, before: unknown, after: unknown, changes: Change[] = []): Promise<void> =>
    events.transact((_, write) =>
      write({
        topic,
        kind: 'UPDATED',
        clusterId: 'c',
        subjectId: 's',
        before,
        after,
        changes,
        operationId: null,
      }),
    );
  return {
    db,
    clock,
    events,
    payload,
    written,
    watch,
    emit,
    goesDown: (id: string) => list(problem('NODE_DOWN', id, clock.now())),
    fails: (id: string) =>
      emit('OPERATION', null, { id, state: 'FAILED', action: 'a', actor: {}, targets: [] }, [
        { path: 'state', old: null, new: 'FAILED' },
      ]),
    setBack: (ms: number): void => {
      offsetMs -= ms;
    },
  };
};
const typesOf = (messages: readonly WebhookMessage[]): string[] =>
  messages.map(({ type, payload }) => `${type} ${payload.node?.id ?? payload.cluster?.id}`).sort();

it('reports the current state when the events were deleted before they were read', async () => {
  const { db, events, payload, watch, emit } = await opened();
  await db.write(
    async (tx) => void (await tx.setting.create({ data: { key: 'webhooks.position', value: '0' } })),
  );
  for (let count = 0; count < 5; count += 1) await emit('NETWORK', null, {});
  events.reader.setFloor(4);
  list(
    problem('NODE_DOWN', 'm3'),
    problem('NODE_DOWN', 'w1'),
    problem('QUORUM_AT_RISK', 'c'),
    problem('FLEET_DRIFT', 'c'),
    // No alarm of its own.
    problem('CRASH_LOOP', 's'),
  );
  await watch();
  await until(() => payload.length >= 4, 'all is reported');
  expect(typesOf(payload)).toEqual(['fleet.drift c', 'node.down m3', 'node.down w1', 'quorum.at_risk c']);
  const readPosition = () => db.read.setting.findUniqueOrThrow({ where: { key: 'webhooks.position' } });
  await until(async () => (await readPosition()).value === '5', 'the new position is committed');
});

it('raises no alarm for a maintenance or an old node, and withdraws that of a host that joined again', async () => {
  const { clock, payload, watch } = await opened();
  const hourAgo = new Date(Date.now() - hourMs);
  const planned = { ...problem('NODE_DOWN', 'm3', hourAgo), isPlanned: true };
  list(planned, problem('NODE_STALE', 'w2', hourAgo), problem('NODE_DOWN', 'w1'));
  await watch();
  await until(() => payload.length > 0, 'the failure is reported');
  expect(typesOf(payload)).toEqual(['node.down w1']);

  const endedAt = clock.now();
  list({ ...planned, isPlanned: false }, problem('NODE_STALE', 'w1'));
  await until(() => payload.length >= 3, 'the node that outlasts its maintenance is reported');
  expect(payload.slice(1)).toMatchObject([
    { type: 'alarm.withdrawn', reason: 'HOST_REJOINED', payload: { node: { id: 'w1' } } },
    { type: 'node.down', payload: { node: { id: 'm3' } } },
  ]);
  expect(payload[2]?.alarm?.since.getTime()).toBeGreaterThanOrEqual(endedAt.getTime());
});

it('dates alarms from the outages of a node and of most managers', async () => {
  const { payload, watch, setBack } = await opened();
  await watch();
  // The server has run for longer than an election takes.
  setBack(-hourMs);
  const [first, second] = [new Date(Date.now() - 2 * hourMs), new Date(Date.now() - hourMs)];
  outageStarts.set('m3', first).set('m2', second);
  list(problem('NODE_DOWN', 'm3'), { ...problem('QUORUM_AT_RISK', 'c'), severity: 'ERROR' });
  await until(() => payload.length >= 3, 'all is reported');
  expect(Object.fromEntries(payload.map(({ type, alarm }) => [type, alarm?.since]))).toMatchObject({
    'node.down': first,
    'quorum.lost': second,
  });
});

it('skips an event that cannot be parsed, and reports the next', async () => {
  const { db, clock, payload, watch, fails } = await opened();
  await db.write(
    async (tx) => void (await tx.setting.create({ data: { key: 'webhooks.position', value: '0' } })),
  );
  await fails('o1');
  await db.write(async (tx) => void (await tx.$executeRawUnsafe(`UPDATE "Event" SET "afterJson" = 'x'`)));
  await fails('o2');
  await watch(await createEvents({ db, clock, generation: 'g' }));
  await until(() => payload.length > 0, 'it is reported');
  expect(payload.map(({ type, payload: { operation } }) => [type, operation?.id])).toEqual([
    ['operation.failed', 'o2'],
  ]);
});

it('notifies within the grace period when the clock was set back by an hour', async () => {
  const { payload, watch, goesDown, setBack } = await opened();
  await watch();
  setBack(hourMs);
  goesDown('w1');
  await until(() => payload.length > 0, 'it is reported', 5_000);
  expect(typesOf(payload)).toEqual(['node.down w1']);
});

it('reports what started before the clock was set back', async () => {
  const { payload, watch, goesDown, emit, setBack } = await opened();
  await watch();
  goesDown('w1');
  setBack(hourMs);
  await emit('NETWORK', null, {});
  await until(() => payload.length > 0, 'it is reported', 5_000);
  expect(payload[0]?.alarm?.since.getTime()).toBeLessThan(Date.now() - hourMs / 2);
});

it('leaves an alarm of a later version unchanged, and reports the others', async () => {
  const { db, payload, watch, goesDown } = await opened();
  const later = { id: 'a', kind: 'OF_A_LATER_VERSION', subjectId: 's', clusterId: 'c', toldJson: '{}' };
  await db.write(
    async (tx) =>
      void (await tx.alarmCondition.create({ data: { ...later, since: new Date(), toldAt: null } })),
  );
  await watch();
  goesDown('w1');
  await until(() => payload.length > 0, 'it is reported', 5_000);
  expect(typesOf(payload)).toEqual(['node.down w1']);
  expect(await db.read.alarmCondition.count({ where: { kind: later.kind } })).toBe(1);
});

it('writes a burst in many transactions, and each item once', async () => {
  const { payload, written, watch, goesDown } = await opened();
  onTestFinished(() => hosts.clear());
  const names = Array.from({ length: 300 }, (_, index) => `n${index}`);
  const all = async (status: string, to: string): Promise<void> => {
    for (const id of names) {
      hosts.set(id, {
        id,
        name: id,
        status,
        lastSeenAt: null,
        report: null,
        membership: null,
        retiredAt: null,
      });
      (cluster.nodes as Map<string, ObservedNode>).set(id, node(id, to, null));
    }
    list(
      ...(to === 'DOWN'
        ? names.flatMap((id) => [problem('NODE_DOWN', id), problem('AGENT_SILENT', id)])
        : []),
    );
  };
  await watch();
  await all('DISCONNECTED', 'DOWN');
  await until(() => payload.length >= 600, 'all are reported');
  await all('CONNECTED', 'READY');
  await until(() => payload.length >= 1_200, 'their ends are reported');
  // A duplicate would arrive before this last event.
  goesDown('w1');
  await until(() => payload.some(({ payload: { node: of } }) => of?.id === 'w1'), 'the last is reported');
  const count = (type: string) => payload.filter((each) => each.type === type).length;
  expect(['node.down', 'node.up', 'agent.silent', 'agent.back'].map(count)).toEqual([301, 300, 300, 300]);
  expect(Math.max(...written.values())).toBeLessThanOrEqual(100);
});
