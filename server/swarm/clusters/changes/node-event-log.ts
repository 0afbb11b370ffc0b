// Finds out from an engine's buffered events what happened to a node between two reads. The buffer can lack events
// and repeat old ones, so only a sequence that leads from the old value to the new one counts. All functions are pure.
import type { NodeEvent } from '../../../../protocol/results/cluster.ts';

/** `old` and `new` are in upper case. `at` is the time of the engine. */
type Transition = { old: string; new: string; at: Date };

export const getEventTime = ({ timeNano }: NodeEvent): Date =>
  new Date(Number(BigInt(timeNano) / 1_000_000n));

/** Returns null for a time that is not in Docker's format. */
const parseNanoseconds = (time: string): bigint | null => {
  const ms = Date.parse(time.replace(/\.\d+/, ''));
  const fraction = /\.(\d{1,9})/.exec(time)?.[1] ?? '';
  return Number.isNaN(ms) ? null : BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
};

/** A manager that starts, or was just promoted, emits the end of the raft log again. */
export const groupEventsByNode = (events: readonly NodeEvent[]): Map<string, NodeEvent[]> => {
  const byNode = new Map<string, NodeEvent[]>();
  for (const event of events) {
    const earlier = byNode.get(event.nodeId) ?? [];
    const isRepeated = earlier.some(
      ({ action, timeNano }) =>
        action === event.action && (action !== 'update' || timeNano === event.timeNano),
    );
    if (!isRepeated) byNode.set(event.nodeId, [...earlier, event]);
  }
  return byNode;
};

/**
 * Returns the updates after one state of a node, up to another. An update has the time that it gave the node as
 * `updatedAt`, so the server's clock plays no part.
 * @param before null for a node that joined in between.
 * @param after null for a node that was removed in between.
 */
export const listUpdatesBetween = (
  events: readonly NodeEvent[],
  before: { updatedAt: string } | null,
  after: { updatedAt: string } | null,
): NodeEvent[] => {
  const from = before ? parseNanoseconds(before.updatedAt) : 0n;
  const to = after ? parseNanoseconds(after.updatedAt) : Number.POSITIVE_INFINITY;
  if (from === null || to === null) return [];
  // An earlier event can have a later time, if the clock of an earlier leader was ahead.
  const start = events.findIndex(({ timeNano }) => BigInt(timeNano) === from) + 1;
  return events
    .slice(start)
    .filter(
      ({ action, timeNano }) => action === 'update' && BigInt(timeNano) > from && BigInt(timeNano) <= to,
    );
};

const listTransitions = (
  updates: readonly NodeEvent[],
  field: 'availability' | 'role' | 'state',
): Transition[] =>
  updates.flatMap((event) => {
    const [old, value] = [event.attributes[`${field}.old`], event.attributes[`${field}.new`]];
    return old && value
      ? [{ old: old.toUpperCase(), new: value.toUpperCase(), at: getEventTime(event) }]
      : [];
  });

const knownValues: ReadonlySet<string> = new Set(['ACTIVE', 'PAUSE', 'DRAIN', 'MANAGER', 'WORKER']);

/**
 * Returns the changes of a setting, or null if the events do not lead from one value to the other.
 * @param from undefined if it is unknown, as is `to`.
 */
export const traceSetting = (
  updates: readonly NodeEvent[],
  field: 'availability' | 'role',
  from: string | undefined,
  to: string | undefined,
): Transition[] | null => {
  const all = listTransitions(updates, field);
  // Events report the role that a node has reached. Skep may have recorded the request for it before.
  const transitions = field === 'role' && all[0]?.new === from ? all.slice(1) : all;
  let value = from ?? transitions[0]?.old ?? to;
  for (const transition of transitions) {
    if (transition.old !== value || !knownValues.has(transition.old) || !knownValues.has(transition.new))
      return null;
    value = transition.new;
  }
  return to === undefined || value === to ? transitions : null;
};

/** Returns the periods from Down to Ready. An election can make a node Unknown in between. */
export const listDownPeriods = (updates: readonly NodeEvent[]): { from: Date; to: Date }[] => {
  const periods: { from: Date; to: Date }[] = [];
  let from: Date | null = null;
  let state: string | null = null;
  for (const transition of listTransitions(updates, 'state')) {
    if (transition.old !== state) from = null;
    state = transition.new;
    if (state === 'DOWN') from ??= transition.at;
    if (state !== 'READY' || from === null) continue;
    periods.push({ from, to: transition.at });
    from = null;
  }
  return periods;
};
