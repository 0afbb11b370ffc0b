// Explains why no node, or only some nodes, can run a task: as one sentence with counts, and per node. All
// functions are pure.

import { formatNames } from '../../../shared/format-names.ts';
import { getPinnedName } from '../../../shared/service-pins.ts';
import { isTemporaryConstraint } from '../../../shared/temporary-changes.ts';
import { matchesConstraint } from '../tasks/constraints.ts';
import { countFreeSlots, findRefusals, type NodeCapacity, type Refusal } from '../tasks/placement.ts';
import type { Cause } from '../tasks/task-cause.ts';
import type { TaskRequirements } from '../tasks/task-requirements.ts';
import type { RenamedNode } from './renamed-node.ts';

export type ExcludedNode = { id: string; hostname: string; refusals: Refusal[] };
export type Placement = {
  /** The number of nodes that were considered. */
  nodes: number;
  excluded: ExcludedNode[];
  /** How many more of the service's tasks fit. */
  room: number;
  /** How many of the service's tasks are on nodes now. */
  placed: number;
  /** Set if a constraint names a node by a hostname that it no longer has. */
  renamed?: RenamedNode;
  /** Set if the service is pinned: the nodes of its hosts. */
  pinned?: { id: string; hostname: string }[];
};

/** @param rooms the capacity of all nodes or, for a task of a global service, of its node only. */
export const computePlacement = (
  needs: TaskRequirements,
  serviceId: string | null,
  rooms: readonly NodeCapacity[],
): Placement => {
  const hostnames = new Map(rooms.map(({ node }) => [node.id, node.hostname]));
  const pin = needs.constraints.find((constraint) => getPinnedName(constraint) !== null);
  const pinned = pin ? rooms.filter(({ node }) => matchesConstraint(pin, node)) : null;
  return {
    ...(pinned && { pinned: pinned.map(({ node: { id, hostname } }) => ({ id, hostname })) }),
    nodes: rooms.length,
    excluded: rooms.flatMap((room) => {
      const refusals = findRefusals(needs, serviceId, room, hostnames);
      const { id, hostname } = room.node;
      return refusals.length === 0 ? [] : [{ id, hostname, refusals }];
    }),
    room: rooms.reduce((sum, room) => sum + countFreeSlots(needs, serviceId, room), 0),
    placed: rooms.reduce((sum, room) => sum + (room.replicas.get(serviceId ?? '') ?? 0), 0),
  };
};

/** Returns the renamed node with what would exclude it even under its old hostname. */
export const findOtherObstacles = ({ excluded }: Placement, renamed: RenamedNode): ExcludedNode[] =>
  excluded.flatMap((node) => {
    const refusals = node.refusals.filter(({ constraint }) => constraint !== renamed.constraint);
    return node.id === renamed.nodeId && refusals.length > 0 ? [{ ...node, refusals }] : [];
  });

const formatRename = (placement: Placement, renamed: RenamedNode): string =>
  [
    `${renamed.oldHostname} is now called ${renamed.hostname}`,
    ...findOtherObstacles(placement, renamed).flatMap(({ refusals }) => refusals.map(({ detail }) => detail)),
  ].join(' and ');

const maxNamedNodes = 3;

/** Returns the constraint with which a user rules out a pinned node. A promotion is the node's fault instead. */
export const getPinConflict = ({ constraint, needsWorker }: Refusal): string | null =>
  constraint && !needsWorker && !isTemporaryConstraint(constraint) && getPinnedName(constraint) === null
    ? constraint
    : null;

const describePinObstacle = (refusal: Refusal): string =>
  getPinConflict(refusal) ? `does not meet its constraint ${refusal.constraint}` : refusal.detail;

/** The pin excludes all other nodes, so only its own need a reason. */
const formatPin = ({ excluded, pinned = [] }: Placement): string => {
  if (pinned.length === 0) return 'it is pinned, and no node has its pin';
  const names = [...new Set(pinned.map(({ hostname }) => hostname))].sort();
  const obstacles = excluded
    .filter((node) => pinned.some(({ id }) => id === node.id))
    .slice(0, maxNamedNodes)
    .map(
      ({ hostname, refusals }) =>
        `${names.length === 1 ? 'which' : `and ${hostname}`} ${refusals.map(describePinObstacle).join(' and ')}`,
    );
  return [`it is pinned to ${formatNames(names, maxNamedNodes)}`, ...new Set(obstacles)].join(', ');
};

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

/** @param withNames whether to include some of the nodes' names. */
export const formatExclusionReasons = (placement: Placement, withNames = false): string => {
  if (placement.renamed) return formatRename(placement, placement.renamed);
  if (placement.pinned) return formatPin(placement);
  return groupByRefusal(placement)
    .map(({ refusal, names }) => {
      const listed = formatNames(names, maxNamedNodes);
      return `${names.length} ${names.length === 1 ? refusal.text : refusal.pluralText}${withNames ? ` (${listed})` : ''}`;
    })
    .join(', ');
};

/**
 * Returns a text such as `none of the 12 nodes can run it: 9 lack disk=ssd, 3 are drained`, or null if a node
 * can run the task.
 * @param separator `, because ` suits a text that follows a colon.
 */
export const explainUnschedulable = (
  placement: Placement,
  separator: ': ' | ', because ' = ': ',
): Pick<Cause, 'summary' | 'text'> | null => {
  const { nodes, excluded } = placement;
  const [first] = excluded;
  if (!first || excluded.length < nodes) return null;
  const explain = (summary: string, reasons: string) => ({
    summary,
    text: `${summary}${separator}${reasons}`,
  });
  if (placement.renamed || placement.pinned)
    return explain('no node can run it', formatExclusionReasons(placement));
  const details = first.refusals.map(({ detail }) => detail).join(' and ');
  if (nodes === 1) return explain('no node can run it', `${first.hostname} ${details}`);
  const [largest] = groupByRefusal(placement);
  return largest?.names.length === nodes
    ? explain('no node can run it', `all ${nodes} nodes ${largest.refusal.pluralText}`)
    : explain(`none of the ${nodes} nodes can run it`, formatExclusionReasons(placement));
};
