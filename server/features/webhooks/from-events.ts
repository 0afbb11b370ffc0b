// From an operation that failed to its alarm.

import { isFinal } from '../../../shared/operation-states.ts';
import type { Operation } from '../../operations/operation.ts';
import type { StoredEvent, Topic } from '../../platform/events/event.ts';
import type { Step } from './conditions.ts';
import type { Told } from './message.ts';

/** Names of what events name by id. */
export type Names = {
  cluster(id: string | null): { id: string; name: string } | null;
  hostOfNode(nodeId: string): { id: string; name: string } | null;
};

/** The only alarms that events tell of: the others follow from the list of problems. */
export const topic = 'OPERATION' satisfies Topic;

type Between<T> = { before: T | null; after: T };

/** Whoever asks for a test hears how it went. */
const quiet: ReadonlySet<string> = new Set(['testWebhook']);

export const ofOperation = (
  { before, after }: Between<Operation>,
  clusterId: string | null,
  at: Date,
  names: Names,
): Step[] => {
  const { id, action, state, actor, failure, targets } = after;
  if (state !== 'FAILED' && state !== 'UNRESOLVED') return [];
  if ((before && isFinal(before.state)) || quiet.has(action)) return [];
  const told: Told = {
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
  return [{ do: 'once', kind: 'OPERATION_FAILED', clusterId, at, told }];
};

/** @param event of {@link topic} */
export const stepsOf = ({ kind, clusterId, at, before, after }: StoredEvent, names: Names): Step[] =>
  // What is gone is seen by looking at what is there.
  kind === 'REMOVED'
    ? []
    : ofOperation({ before: before as Operation | null, after: after as Operation }, clusterId, at, names);
