// Pure functions over the active alarm conditions: how a transition changes them, and which messages follow.
import type { AlarmCondition as Row } from '../../../../prisma/generated/client.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { type AlarmKind, alarms, withdrawnMessageType } from './alarms.ts';
import type { AlarmPayload, WebhookMessage } from './message.ts';

/**
 * `id` identifies the alarm in its start and end messages. `subjectId` is a node, host, cluster or token.
 * `toldAt` is when it was reported, or null during the grace period.
 */
export type AlarmCondition = Omit<Row, 'kind' | 'toldJson'> & { kind: AlarmKind; payload: AlarmPayload };

export type AlarmTransition =
  | {
      do: 'begin';
      kind: AlarmKind;
      subjectId: string;
      clusterId: string | null;
      since: Date;
      payload: AlarmPayload;
      /** The alarm's id, if it was sent before it could be stored. Defaults to a new id. */
      id?: string;
    }
  | { do: 'end'; kind: AlarmKind; subjectId: string; payload: AlarmPayload }
  /** Withdraws an alarm that has neither ended nor continues. */
  | { do: 'drop'; kind: AlarmKind; subjectId: string; reason: string }
  /** A one-time event rather than a lasting condition. */
  | { do: 'once'; kind: AlarmKind; clusterId: string | null; at: Date; payload: AlarmPayload };

export type AlarmConditions = ReadonlyMap<string, AlarmCondition>;
export const getConditionKey = ({ kind, subjectId }: { kind: AlarmKind; subjectId: string }): string =>
  `${kind} ${subjectId}`;

export const toStartMessage = ({
  id,
  kind,
  clusterId,
  since,
  payload,
}: Omit<AlarmCondition, 'subjectId' | 'toldAt'>): WebhookMessage => ({
  kind,
  type: alarms[kind].begins,
  clusterId,
  alarm: { id, since },
  payload,
});

/** @returns the conditions after the transitions, and the messages to send, in order. */
export const applyTransitions = (
  before: AlarmConditions,
  steps: readonly AlarmTransition[],
  now: Date,
): { after: Map<string, AlarmCondition>; messages: WebhookMessage[] } => {
  const after = new Map(before);
  const messages: WebhookMessage[] = [];
  for (const step of steps) {
    if (step.do === 'once') {
      const { kind, clusterId, at, payload } = step;
      const alarm = { id: uuidv7(), since: at };
      messages.push({ kind, type: alarms[kind].begins, clusterId, alarm, payload });
      continue;
    }
    const key = getConditionKey(step);
    const existing = after.get(key);
    if (step.do === 'begin') {
      if (existing) continue;
      const { do: _, ...rest } = step;
      const hasGracePeriod = alarms[step.kind].waits;
      const condition: AlarmCondition = {
        ...rest,
        id: step.id ?? uuidv7(),
        toldAt: hasGracePeriod ? null : now,
      };
      after.set(key, condition);
      if (!hasGracePeriod) messages.push(toStartMessage(condition));
      continue;
    }
    if (!existing) continue;
    after.delete(key);
    // The condition ended before it was reported.
    if (!existing.toldAt) continue;
    const { id, kind, clusterId, since } = existing;
    const alarm = { id, since };
    const { ends } = alarms[kind];
    if (step.do === 'drop')
      messages.push({
        kind,
        type: withdrawnMessageType,
        clusterId,
        alarm,
        payload: existing.payload,
        reason: step.reason,
      });
    else if (ends) messages.push({ kind, type: ends, clusterId, alarm, payload: step.payload });
  }
  return { after, messages };
};

/**
 * Returns when the grace period ends.
 * @param startedAt the server's start. Before it, the condition was not observed and may have ended.
 */
export const getDueAt = ({ since }: AlarmCondition, startedAt: Date, graceMs: number): Date =>
  new Date(Math.max(since.getTime(), startedAt.getTime()) + graceMs);

/**
 * Reports the conditions whose grace period has ended, up to `maxMessages`; the rest follow in the next call.
 * A start time in the future, after the clock was set back, is reset to now so that the alarm is not delayed.
 */
export const notifyDueConditions = (
  before: AlarmConditions,
  now: Date,
  startedAt: Date,
  graceMs: number,
  maxMessages = Number.POSITIVE_INFINITY,
): { after: Map<string, AlarmCondition>; messages: WebhookMessage[] } => {
  const after = new Map(before);
  const messages: WebhookMessage[] = [];
  for (const [key, stored] of before) {
    if (messages.length >= maxMessages) break;
    if (stored.toldAt) continue;
    const condition = stored.since > now ? { ...stored, since: now } : stored;
    after.set(key, condition);
    if (getDueAt(condition, startedAt, graceMs) > now) continue;
    after.set(key, { ...condition, toldAt: now });
    messages.push(toStartMessage(condition));
  }
  return { after, messages };
};

export const fromConditionRow = ({ toldJson, ...row }: Row): AlarmCondition => ({
  ...row,
  kind: row.kind as AlarmKind,
  payload: JSON.parse(toldJson),
});
export const toConditionRow = ({ payload, ...condition }: AlarmCondition): Row => ({
  ...condition,
  toldJson: JSON.stringify(payload),
});
