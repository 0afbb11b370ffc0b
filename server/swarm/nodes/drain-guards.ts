// What stands in the way of taking a node's tasks away, whichever mutation asks for it.

import type { IsOwnHost } from '../../hosts/own-host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Guard, Operation } from '../../operations/operation.ts';
import { findLeftNodeIds } from '../clusters/observe/host-membership.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';

const takesTasks = ({ availability, status }: NodeObservation): boolean =>
  availability === 'ACTIVE' && status.state === 'READY';

/** @param leaving ids of nodes that others take away at the same time, or whose hosts have left: not counted on. */
export const judgeAvailability = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
  wanted: Availability,
  leaving: ReadonlySet<string> = new Set(),
): Guard[] => {
  if (wanted === 'ACTIVE') return [];
  const ids = new Set(targets.map(({ id }) => id));
  const before = nodes.filter(takesTasks);
  const isLast = !before.some(({ id }) => !ids.has(id) && !leaving.has(id));
  return isLast && before.some(({ id }) => ids.has(id))
    ? [
        {
          guard: 'LAST_ACTIVE_NODE',
          message: 'no Ready node would be ACTIVE, so no new task could start',
        },
      ]
    : [];
};

export type DrainGuards = ReturnType<typeof createDrainGuards>;

/** Operations that wait until nodes are empty. */
const drains: ReadonlySet<string> = new Set(['drainNodes', 'decommissionNodes', 'rollMaintenance']);
/** Those that take their nodes one by one, over hours: what is not begun yet is not counted. */
const oneByOne: ReadonlySet<string> = new Set(['rollMaintenance']);
const takesAway: ReadonlySet<string> = new Set([
  ...drains,
  'setNodeAvailability',
  'removeNodes',
  'leaveSwarm',
]);

/** @param open all open operations, in the order in which they came. */
export const createDrainGuards = ({
  open,
  hosts,
  isOwnHost,
}: {
  open: () => readonly Operation[];
  hosts: Hosts;
  isOwnHost: IsOwnHost;
}) => {
  /** Of two that come at once only the later sees the other; one that has begun is seen by all. */
  const before = (operation: Operation): Operation[] => {
    const all = open();
    const own = all.findIndex(({ id }) => id === operation.id);
    return all.filter(
      (other, at) =>
        other.id !== operation.id &&
        other.clusterId === operation.clusterId &&
        (own === -1 || at < own || other.state !== 'QUEUED'),
    );
  };

  const nodesOf = ({ action, plan, targets }: Operation): string[] => {
    if (!takesAway.has(action)) return [];
    const stays =
      plan !== null && typeof plan === 'object' && 'availability' in plan && plan.availability === 'ACTIVE';
    if (stays) return [];
    return targets.flatMap(({ kind, id, state }) => {
      if (id === null || state === 'SKIPPED' || state === 'FAILED') return [];
      if (oneByOne.has(action) && state !== 'RUNNING') return [];
      const nodeId = kind === 'NODE' ? id : hosts.find(id)?.membership?.nodeId;
      return nodeId ? [nodeId] : [];
    });
  };

  const drainsNow = (other: Operation): boolean =>
    drains.has(other.action) && (!oneByOne.has(other.action) || nodesOf(other).length > 0);

  const leaving = (operation: Operation): ReadonlySet<string> =>
    new Set([...findLeftNodeIds(hosts), ...before(operation).flatMap(nodesOf)]);

  return {
    /** Ids of the nodes that other open operations are about to take out of service, or just have, and of those that left. */
    leaving,
    /** @param operation the one that is judged. */
    validate: (
      operation: Operation,
      nodes: readonly NodeObservation[],
      targets: readonly NodeObservation[],
    ): Guard[] => {
      const concurrent = before(operation).find(drainsNow);
      const own = targets.find(({ id }) => {
        const host = hosts.findByMember(id);
        return host !== null && isOwnHost(host.id);
      });
      return [
        ...judgeAvailability(nodes, targets, 'DRAIN', leaving(operation)),
        ...(concurrent
          ? [
              {
                guard: 'CONCURRENT_DRAIN' as const,
                message: `operation ${concurrent.id} (${concurrent.action}) is draining other nodes of this cluster; their tasks may move to these nodes`,
              },
            ]
          : []),
        ...(own
          ? [
              {
                guard: 'HOSTS_SKEP' as const,
                message: `the Skep server runs on the host of node ${own.hostname}`,
              },
            ]
          : []),
      ];
    },
  };
};
