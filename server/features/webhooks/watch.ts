// The watch of alarms: reads the events from a cursor that is kept with what came of them, so that a server that is killed
// at any moment neither loses an alarm nor tells one by another id.

import type { Transaction } from '../../platform/database/database.ts';
import type { StoredEvent } from '../../platform/events/event.ts';
import { failpoint } from '../../platform/failpoints.ts';
import { uuidv7 } from '../../platform/ids.ts';
import type { Platform } from '../../platform/platform.ts';
import { createLatchedWakeSignal } from '../../platform/wake-signal.ts';
import { isAlarmKind } from './alarms.ts';
import {
  type AlarmCondition,
  type AlarmTransition,
  applyTransitions,
  fromConditionRow,
  getConditionKey,
  getDueAt,
  notifyDueConditions,
  toConditionRow,
  toStartMessage,
} from './conditions.ts';
import type { WebhookSender } from './deliver.ts';
import type { Deliveries } from './deliveries.ts';
import { alarmEventTopic, getEventTransitions, type NameResolver } from './from-events.ts';
import { type AlarmStateDeps, getStateTransitions, listProblemAlarms } from './from-state.ts';
import type { AlarmPayload } from './message.ts';

export type WatchAlarms = Awaited<ReturnType<typeof createWatchAlarms>>;

const positionKey = 'webhooks.position';
/** Events that led to nothing are read again after a restart; so many at most. */
const keepPositionEvery = 500;
/**
 * Events, steps and beginnings of one transaction. Each message is a row for each webhook, of which there may be a hundred:
 * all nodes of a fleet that go down together would hold up every other write, or never be done in time.
 */
const maxAtOnce = 50;
/** Between two looks: events come in bursts, and one look answers them all. */
const apartMs = 25;
/** So long after a start the list of problems may lack what was wrong before. */
const settleMs = 60_000;
const stateEveryMs = 1_000;
/** Tokens grow old without an event. */
const restMs = 60_000;
const againMs = 1_000;

export const createWatchAlarms = async ({
  db,
  events,
  deliveries,
  world,
  graceMs,
  deliver,
  clock,
  log,
}: Platform & {
  deliveries: Deliveries;
  world: Omit<AlarmStateDeps, 'names' | 'sql'>;
  graceMs: number;
  deliver: WebhookSender;
}) => {
  const { reader } = events;
  const { hosts, clusters } = world;
  const { wake, wait } = createLatchedWakeSignal(clock);
  const stopping = new AbortController();
  /** Or when the clock was set back to, if it was: a grace that began later than now would not end. */
  let startedAt = clock.now();
  const names: NameResolver = {
    cluster: (id) => {
      const cluster = id === null ? null : clusters.find(id);
      return cluster && { id: cluster.id, name: cluster.name };
    },
    hostOfNode: (nodeId) => {
      const host = hosts.findByMember(nodeId);
      return host && { id: host.id, name: host.name };
    },
  };

  const kept = await db.read.setting.findUnique({ where: { key: positionKey } });
  let position = Math.min(kept ? Number(kept.value) : reader.head(), reader.head());
  let keptPosition = position;
  const keepPosition = (tx: Transaction, seq: number): void =>
    void tx.$sql.run(
      'INSERT INTO "Setting" ("key", "value") VALUES (?, ?) ON CONFLICT ("key") DO UPDATE SET "value" = "excluded"."value"',
      [positionKey, String(seq)],
    );
  // At once: a server that is killed before its first alarm would begin anew behind it.
  if (!kept) await db.write(async (tx) => keepPosition(tx, position));
  let holds: ReadonlyMap<string, AlarmCondition> = new Map(
    (await db.read.alarmCondition.findMany())
      // One of a kind that a later version knew is left as it is.
      .filter(({ kind }) => isAlarmKind(kind))
      .map(fromConditionRow)
      .map((each) => [getConditionKey(each), each]),
  );
  let given: AlarmTransition[] = [];
  let stateAt = Number.NEGATIVE_INFINITY;
  /** It was looked at a moment ago, and something came since. */
  let stateIsLate = false;

  /** What follows from the steps, with the position, in one transaction. */
  const write = async (steps: readonly AlarmTransition[], to: number): Promise<void> => {
    const now = clock.now();
    if (now < startedAt) startedAt = now;
    const first = applyTransitions(holds, steps, now);
    const { after, messages } = notifyDueConditions(first.after, now, startedAt, graceMs, maxAtOnce);
    const all = [...first.messages, ...messages];
    const gone = [...holds].filter(([key, { id }]) => after.get(key)?.id !== id);
    const news = [...after].filter(([key, condition]) => holds.get(key) !== condition);
    const isNothing = all.length + gone.length + news.length === 0;
    if (isNothing && to - keptPosition < keepPositionEvery) {
      position = to;
      return;
    }
    await failpoint('webhook.eventsRead');
    if (all.length > 0) await failpoint('webhook.beforeAlarm');
    const made = await db.write(async (tx) => {
      for (const [, { id }] of gone) tx.$sql.run('DELETE FROM "AlarmCondition" WHERE "id" = ?', [id]);
      for (const [key, condition] of news) {
        const { id, ...columns } = toConditionRow(condition);
        if (holds.get(key)?.id === id) tx.$sql.update('AlarmCondition', id, columns);
        else tx.$sql.insert('AlarmCondition', { id, ...columns });
      }
      let count = 0;
      for (const message of all) count += await deliveries.add(tx, message);
      keepPosition(tx, to);
      return count;
    });
    holds = after;
    position = to;
    keptPosition = to;
    if (made > 0) deliver.wake();
  };

  /** For what follows from what is, not from events: what is written of it before a kill does not follow again. */
  const writeInParts = async (steps: readonly AlarmTransition[], to: number): Promise<void> => {
    let at = 0;
    for (; steps.length - at > maxAtOnce; at += maxAtOnce)
      await write(steps.slice(at, at + maxAtOnce), position);
    await write(steps.slice(at), to);
  };

  /** One that cannot be understood must not hold up all that come after it. */
  const understood = (event: StoredEvent): AlarmTransition[] => {
    try {
      return getEventTransitions(event, names);
    } catch (error) {
      log.error({ err: error, seq: event.seq }, 'alarms: an event could not be understood');
      return [];
    }
  };

  const next = async (): Promise<{ steps: AlarmTransition[]; to: number }> => {
    const page = await reader.page(alarmEventTopic, position, reader.head());
    const taken = page.events.slice(0, maxAtOnce);
    const to = page.events.length > taken.length ? (taken.at(-1)?.seq ?? page.to) : page.to;
    return { steps: taken.flatMap(understood), to };
  };

  /** Alarms that this process has seen in the list of problems: only of these it is known at once that they are over. */
  const seen = new Set<string>();
  const stepsNow = async (): Promise<AlarmTransition[]> => {
    const now = clock.now();
    const isSettled = now.getTime() - startedAt.getTime() > settleMs;
    for (const alarm of listProblemAlarms(world)) seen.add(getConditionKey(alarm));
    const mayEnd = (key: string): boolean => isSettled || seen.has(key);
    const steps = await getStateTransitions(holds, { ...world, names, sql: db.sql }, now, mayEnd);
    for (const step of steps) if (step.do === 'end') seen.delete(getConditionKey(step));
    return steps;
  };

  const pass = async (): Promise<void> => {
    do {
      if (position < reader.floor()) {
        log.warn(
          { position },
          'alarms: events were deleted before they were read; failed operations may be missing',
        );
        await write([], reader.floor());
      }
      const { steps, to } = await next();
      const taken = given;
      await write([...steps, ...taken], to);
      given = given.slice(taken.length);
    } while (position < reader.head() && !stopping.signal.aborted);
    stateIsLate = clock.monotonicMs() - stateAt < stateEveryMs;
    if (stateIsLate) return;
    stateAt = clock.monotonicMs();
    await writeInParts(await stepsNow(), position);
  };

  const waitMs = (): number => {
    const now = clock.now();
    const due = [...holds.values()]
      .filter(({ toldAt }) => toldAt === null)
      .map((condition) => getDueAt(condition, startedAt, graceMs).getTime() - now.getTime());
    return Math.max(0, Math.min(restMs, ...due));
  };

  reader.onCommitted(wake);
  world.problems.onChange(wake);
  const loop = (async () => {
    while (!stopping.signal.aborted) {
      let failed = false;
      await pass().catch((error: unknown) => {
        failed = true;
        if (!stopping.signal.aborted) log.error({ err: error }, 'alarms could not be looked for');
      });
      if (failed) await clock.delay(againMs, stopping.signal);
      else await wait(stateIsLate ? Math.min(stateEveryMs, waitMs()) : waitMs(), stopping.signal);
      await clock.delay(apartMs, stopping.signal);
    }
  })();

  return {
    /** An act could not be put on record, or one could again. */
    onAuditWrite: (could: boolean): void => {
      const of = { kind: 'AUDIT_UNAVAILABLE' as const, subjectId: 'audit' };
      const told: AlarmPayload = {
        from: could ? 'UNAVAILABLE' : 'AVAILABLE',
        to: could ? 'AVAILABLE' : 'UNAVAILABLE',
        page: '/audit',
      };
      const begin = { ...of, id: uuidv7(), clusterId: null, since: clock.now(), told };
      given = [...given, could ? { do: 'end', ...of, told } : { do: 'begin', ...begin }];
      // The database may take no alarm either, so it is posted as well before it is written.
      if (!could) void deliver.sendUnrecorded(toStartMessage(begin));
      wake();
    },
    /** Resolves when nothing of it is under way any more. */
    stop: async (): Promise<void> => {
      stopping.abort();
      await loop;
    },
  };
};
