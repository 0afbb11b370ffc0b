// Why no node, or only some, can take a task: in one sentence with numbers, and node by node. Pure.

import type { Needs } from './needs.ts';
import { type Refusal, type Room, refusalsOf, roomFor } from './placement.ts';
import type { Cause } from './task-cause.ts';

export type ExcludedNode = { id: string; hostname: string; refusals: Refusal[] };
export type Placement = {
  /** How many nodes were looked at. */
  nodes: number;
  excluded: ExcludedNode[];
  /** How many more of its tasks there is room for. */
  room: number;
  /** How many it has on nodes now. */
  placed: number;
};

/** @param rooms of all nodes; of a task of a global service: of its node alone. */
export const placementOf = (needs: Needs, serviceId: string | null, rooms: readonly Room[]): Placement => ({
  nodes: rooms.length,
  excluded: rooms.flatMap((room) => {
    const refusals = refusalsOf(needs, serviceId, room);
    const { id, hostname } = room.node;
    return refusals.length === 0 ? [] : [{ id, hostname, refusals }];
  }),
  room: rooms.reduce((sum, room) => sum + roomFor(needs, serviceId, room), 0),
  placed: rooms.reduce((sum, room) => sum + (room.replicas.get(serviceId ?? '') ?? 0), 0),
});

const namedNodes = 3;

/** The excluded nodes by their first refusal, the largest group first. */
const groupByRefusal = ({ excluded }: Placement): { refusal: Refusal; names: string[] }[] => {
  const groups = new Map<string, { refusal: Refusal; names: string[] }>();
  for (const { hostname, refusals } of excluded) {
    const [refusal] = refusals;
    if (!refusal) continue;
    const group = groups.get(refusal.text);
    if (group) group.names.push(hostname);
    else groups.set(refusal.text, { refusal, names: [hostname] });
  }
  return [...groups.values()].sort((a, b) => b.names.length - a.names.length);
};

/** @param named with the names of some nodes. */
export const reasonsOf = (placement: Placement, named = false): string =>
  groupByRefusal(placement)
    .map(({ refusal, names }) => {
      const some = names.slice(0, namedNodes).join(', ');
      const more = names.length > namedNodes ? ` and ${names.length - namedNodes} more` : '';
      return `${names.length} ${names.length === 1 ? refusal.text : refusal.pluralText}${named ? ` (${some}${more})` : ''}`;
    })
    .join(', ');

/** `none of the 12 nodes can run it: 9 lack disk=ssd, 3 are drained`. Null: a node can take it. */
export const whyNowhere = (placement: Placement): Pick<Cause, 'summary' | 'text'> | null => {
  const { nodes, excluded } = placement;
  const [first] = excluded;
  if (!first || excluded.length < nodes) return null;
  const explain = (summary: string, reasons: string) => ({ summary, text: `${summary}: ${reasons}` });
  const details = first.refusals.map(({ detail }) => detail).join(' and ');
  if (nodes === 1) return explain('no node can run it', `${first.hostname} ${details}`);
  const [largest] = groupByRefusal(placement);
  return largest?.names.length === nodes
    ? explain('no node can run it', `all ${nodes} nodes ${largest.refusal.pluralText}`)
    : explain(`none of the ${nodes} nodes can run it`, reasonsOf(placement));
};
