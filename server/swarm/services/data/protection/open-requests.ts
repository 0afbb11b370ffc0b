// Remembers what each open operation has requested, so that two requests cannot both pass on a state without the other.

import type { Operation } from '../../../../operations/operation.ts';
import type { RequestedState } from '../../../../operations/task-effect.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { asRemoved } from '../../../nodes/node-effect.ts';
import { getReplicas } from '../warnings/start-warnings.ts';

const requests = new WeakMap<Operation, RequestedState>();

const isBeingRefused = ({ guards, overrides }: Operation): boolean =>
  guards.some(({ guard }) => !overrides.includes(guard));

/** A maintenance requests nothing lasting, but the nodes that it is working on cannot be counted on. */
const listNodesInMaintenance = ({ nodes }: Cluster, { traits, targets }: Operation): NodeObservation[] =>
  traits?.outOfService?.isSequential
    ? targets.flatMap(({ id, state }) => (state === 'RUNNING' && nodes.get(id ?? '')) || []).map(asRemoved)
    : [];

/** Returns the requests of the other operations of the cluster, except for the operation's parent. */
export const listOpenRequests = (
  open: readonly Operation[],
  cluster: Cluster,
  operation: Operation,
): RequestedState[] =>
  open
    .filter(
      ({ id, clusterId }) => clusterId === cluster.id && id !== operation.id && id !== operation.parentId,
    )
    .filter((other) => !isBeingRefused(other))
    .flatMap((other) => {
      const nodes = listNodesInMaintenance(cluster, other);
      return nodes.length > 0 ? { nodes } : (requests.get(other) ?? []);
    });

/**
 * Registers the request of an operation, and returns those of the others. It is synchronous, so of two operations that
 * are validated at once, exactly the later one sees the other.
 */
export const registerRequest = (
  open: readonly Operation[],
  cluster: Cluster,
  operation: Operation,
  requested: RequestedState,
): RequestedState[] => {
  requests.set(operation, requested);
  return listOpenRequests(open, cluster, operation);
};

/** Returns the ids of the services that these requests remove or scale to 0. */
export const listServicesToStop = (all: readonly RequestedState[]): string[] =>
  all.flatMap(({ services = [] }) =>
    services.filter(({ spec }) => getReplicas(spec) === 0).map(({ id }) => id),
  );

/** Whether the rules have checked the changes of nodes in all steps of this operation together. */
export const hasCheckedItsSteps = (parent: Operation): boolean => requests.get(parent)?.nodes !== undefined;

/** Returns the operation, and its parent if it has one. */
export const listLineage = (open: readonly Operation[], operation: Operation): Operation[] => [
  operation,
  ...open.filter(({ id }) => id === operation.parentId),
];
