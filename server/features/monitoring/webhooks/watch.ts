// Watches for alarms. The event cursor is stored in the same transaction as the resulting alarms, so that a
// server that is killed at any moment neither loses an alarm nor sends it with another id.

import type { Transaction } from '../../../platform/database/database.ts';
import { writeSetting } from '../../../platform/database/metadata.ts';
import type { StoredEvent } from '../../../platform/events/event.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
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

export type AlarmWatcher = Awaited<ReturnType<typeof createAlarmWatcher>>;

const positionKey = 'webhooks.position';
/** The most events without an alarm that are read again after a restart. */
const savePositionEvery = 500;
/**
 * Limits the events, transitions and started alarms per transaction. Each message is one row per webhook, and
 * there may be a hundred webhooks. Without a limit, a whole fleet going down would block all other writes or
 * time out.
 */
const maxBatchSize = 50;
/** The pause between passes. Events arrive in bursts, and one pass covers a whole burst. */
const debounceMs = 25;
/** For this long after a start, the list of problems may lack earlier problems. */
const settleMs = 60_000;
const stateCheckIntervalMs = 1_000;
/** Tokens become overdue without an event. */
const maxIdleMs = 60_000;
const retryDelayMs = 1_000;

export const createAlarmWatcher = async ({
  db,
  events,
  deliveries,
  sources,
  graceMs,
  deliver,
  clock,
  log,
}: Platform & {
  deliveries: Deliveries;
  sources: Omit<AlarmStateDeps, 'names' | 'sql'>;
  graceMs: number;
  deliver: WebhookSender;
}) => {
  const { reader } = events;
  const { hosts, clusters } = sources;
  const loop = createLoop({
    intervalMs: debounceMs,
    debounceMs,
    onError: (err): Promise<void> => {
      log.error({ err }, 'alarms could not be looked for');
      // Unlike the interval, this pause is not ended by the next event.
      return clock.delay(retryDelayMs, loop.signal);
    },
    clock,
  });
  /** Moves back if the clock is set back, because a grace period that starts in the future would not end. */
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

  const stored = await db.read.setting.findUnique({ where: { key: positionKey } });
  let position = Math.min(stored ? Number(stored.value) : reader.head(), reader.head());
  let savedPosition = position;
  const savePosition = (tx: Transaction, seq: number): void =>
    writeSetting(tx.$sql, positionKey, String(seq));
  // Store the position immediately. Otherwise a server that is killed before its first alarm would restart
  // past that alarm.
  if (!stored) await db.write(async (tx) => savePosition(tx, position));
  let conditions: ReadonlyMap<string, AlarmCondition> = new Map(
    (await db.read.alarmCondition.findMany())
      // Conditions of a kind from a newer version are left untouched.
      .filter(({ kind }) => isAlarmKind(kind))
      .map(fromConditionRow)
      .map((condition) => [getConditionKey(condition), condition]),
  );
  let queuedTransitions: AlarmTransition[] = [];
  let stateCheckedAt = Number.NEGATIVE_INFINITY;
  /** The state check was skipped because the last one was too recent, and must be made up. */
  let isStateCheckDeferred = false;

  /** Writes the result of the transitions and the new position in one transaction. */
  const write = async (steps: readonly AlarmTransition[], to: number): Promise<void> => {
    const now = clock.now();
    if (now < startedAt) startedAt = now;
    const applied = applyTransitions(conditions, steps, now);
    const { after, messages } = notifyDueConditions(applied.after, now, startedAt, graceMs, maxBatchSize);
    const allMessages = [...applied.messages, ...messages];
    const removed = [...conditions].filter(([key, { id }]) => after.get(key)?.id !== id);
    const changed = [...after].filter(([key, condition]) => conditions.get(key) !== condition);
    const hasNoChanges = allMessages.length + removed.length + changed.length === 0;
    if (hasNoChanges && to - savedPosition < savePositionEvery) {
      position = to;
      return;
    }
    await failpoint('webhook.eventsRead');
    if (allMessages.length > 0) await failpoint('webhook.beforeAlarm');
    const deliveryCount = await db.write(async (tx) => {
      for (const [, { id }] of removed) tx.$sql.run('DELETE FROM "AlarmCondition" WHERE "id" = ?', [id]);
      for (const [key, condition] of changed) {
        const { id, ...columns } = toConditionRow(condition);
        if (conditions.get(key)?.id === id) tx.$sql.update('AlarmCondition', id, columns);
        else tx.$sql.insert('AlarmCondition', { id, ...columns });
      }
      let count = 0;
      for (const message of allMessages) count += await deliveries.add(tx, message);
      savePosition(tx, to);
      return count;
    });
    conditions = after;
    position = to;
    savedPosition = to;
    if (deliveryCount > 0) deliver.wake();
  };

  /**
   * Only for transitions derived from the current state rather than from events: those written before a crash
   * are not derived again.
   */
  const writeInBatches = async (steps: readonly AlarmTransition[], to: number): Promise<void> => {
    let offset = 0;
    for (; steps.length - offset > maxBatchSize; offset += maxBatchSize)
      await write(steps.slice(offset, offset + maxBatchSize), position);
    await write(steps.slice(offset), to);
  };

  /** A malformed event must not block the events after it. */
  const tryGetTransitions = (event: StoredEvent): AlarmTransition[] => {
    try {
      return getEventTransitions(event, names);
    } catch (error) {
      log.error({ err: error, seq: event.seq }, 'alarms: an event could not be understood');
      return [];
    }
  };

  const readNextBatch = async (): Promise<{ steps: AlarmTransition[]; to: number }> => {
    const page = await reader.page(alarmEventTopic, position, reader.head());
    const batch = page.events.slice(0, maxBatchSize);
    const to = page.events.length > batch.length ? (batch.at(-1)?.seq ?? page.to) : page.to;
    return { steps: batch.flatMap(tryGetTransitions), to };
  };

  /**
   * The alarms that this process has observed in the list of problems. Only these can end before the settling
   * time has passed.
   */
  const observedKeys = new Set<string>();
  /** The alarms that a maintenance explained at the last check. Their grace period starts when it ends. */
  let plannedKeys: ReadonlySet<string> = new Set();
  const readStateTransitions = async (): Promise<AlarmTransition[]> => {
    const now = clock.now();
    const isSettled = now.getTime() - startedAt.getTime() > settleMs;
    const listed = listProblemAlarms(sources, now, startedAt).map((alarm) =>
      plannedKeys.has(getConditionKey(alarm)) ? { ...alarm, since: now } : alarm,
    );
    plannedKeys = new Set(listed.filter(({ isPlanned }) => isPlanned).map(getConditionKey));
    for (const alarm of listed) observedKeys.add(getConditionKey(alarm));
    const mayEnd = (key: string): boolean => isSettled || observedKeys.has(key);
    const steps = await getStateTransitions(
      conditions,
      listed,
      { ...sources, names, sql: db.sql },
      now,
      mayEnd,
    );
    for (const step of steps)
      if (step.do === 'end' || step.do === 'drop') observedKeys.delete(getConditionKey(step));
    return steps;
  };

  const runPass = async (): Promise<void> => {
    do {
      if (position < reader.floor()) {
        log.warn(
          { position },
          'alarms: events were deleted before they were read; failed operations may be missing',
        );
        await write([], reader.floor());
      }
      const { steps, to } = await readNextBatch();
      const batch = queuedTransitions;
      await write([...steps, ...batch], to);
      queuedTransitions = queuedTransitions.slice(batch.length);
    } while (position < reader.head() && !loop.signal.aborted);
    isStateCheckDeferred = clock.monotonicMs() - stateCheckedAt < stateCheckIntervalMs;
    if (isStateCheckDeferred) return;
    stateCheckedAt = clock.monotonicMs();
    await writeInBatches(await readStateTransitions(), position);
  };

  const waitMs = (): number => {
    const now = clock.now();
    const due = [...conditions.values()]
      .filter(({ toldAt }) => toldAt === null)
      .map((condition) => getDueAt(condition, startedAt, graceMs).getTime() - now.getTime());
    return Math.max(0, Math.min(maxIdleMs, ...due));
  };

  reader.onCommitted(loop.wake);
  sources.problems.onChange(loop.wake);
  loop.start(async () => {
    await runPass();
    return debounceMs + (isStateCheckDeferred ? Math.min(stateCheckIntervalMs, waitMs()) : waitMs());
  });

  return {
    /** Reports whether the latest change could be written to the audit log. */
    onAuditWrite: (succeeded: boolean): void => {
      const subject = { kind: 'AUDIT_UNAVAILABLE' as const, subjectId: 'audit' };
      const payload: AlarmPayload = {
        from: succeeded ? 'UNAVAILABLE' : 'AVAILABLE',
        to: succeeded ? 'AVAILABLE' : 'UNAVAILABLE',
        page: '/audit',
      };
      const start = { ...subject, id: uuidv7(), clusterId: null, since: clock.now(), payload };
      queuedTransitions = [
        ...queuedTransitions,
        succeeded ? { do: 'end', ...subject, payload } : { do: 'begin', ...start },
      ];
      // The database may reject the alarm too, so it is also posted before it is stored.
      if (!succeeded) void deliver.sendUnrecorded(toStartMessage(start));
      loop.wake();
    },
    /** Resolves when the current pass has finished. */
    stop: loop.stop,
  };
};
