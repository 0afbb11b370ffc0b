// Derives alarms from the events of failed operations.

import { isFinal } from '../../../../shared/operation-states.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { StoredEvent, Topic } from '../../../platform/events/event.ts';
import type { AlarmTransition } from './conditions.ts';
import type { AlarmPayload } from './message.ts';

/** Resolves the ids in events to names. */
export type NameResolver = {
  cluster(id: string | null): { id: string; name: string } | null;
  hostOfNode(nodeId: string): { id: string; name: string } | null;
};

/** Only operation alarms come from events; the others are derived from the list of problems. */
export const alarmEventTopic = 'OPERATION' satisfies Topic;

type BeforeAfter<T> = { before: T | null; after: T };

/** The caller of a test gets its result directly. */
const silentActions: ReadonlySet<string> = new Set(['testWebhook', 'testNotificationChannel']);

const getOperationTransitions = (
  { before, after }: BeforeAfter<Operation>,
  clusterId: string | null,
  at: Date,
  names: NameResolver,
): AlarmTransition[] => {
  const { id, action, state, actor, failure, targets } = after;
  if (state !== 'FAILED' && state !== 'UNRESOLVED') return [];
  if ((before && isFinal(before.state)) || silentActions.has(action)) return [];
  const payload: AlarmPayload = {
    cluster: names.cluster(clusterId),
    operation: {
      id,
      action,
      state,
      actor: { kind: actor.kind, id: actor.id, name: actor.name },
      failure: failure && { code: failure.code, message: failure.message },
      targets: targets.slice(0, 20).map((target) => ({
        kind: target.kind,
        id: target.id,
        name: target.name,
        state: target.state,
      })),
    },
    from: before?.state ?? null,
    to: state,
    page: `/operations/${id}`,
  };
  return [{ do: 'once', kind: 'OPERATION_FAILED', clusterId, at, payload }];
};

/** @param event an event of {@link alarmEventTopic}. */
export const getEventTransitions = (event: StoredEvent, names: NameResolver): AlarmTransition[] => {
  // Removals are detected from the current state instead. Progress has no changes, and can be costly to parse.
  if (event.kind === 'REMOVED' || event.changes.length === 0) return [];
  const { clusterId, at, before, after } = event;
  return getOperationTransitions(
    { before: before as Operation | null, after: after as Operation },
    clusterId,
    at,
    names,
  );
};
