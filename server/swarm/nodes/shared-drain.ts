// Lets a caller add or withdraw a drain while a maintenance holds the node's lock, which can take hours. Only the list
// of requests changes, because the maintenance keeps the node drained.
import type { AvailabilityRequest } from '../../hosts/host.ts';
import type { ResolvedAction, Run } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import type { NodeUpdater } from './change.ts';
import type { DrainGuards } from './drain-guards.ts';
import type { NodesPlan } from './plan.ts';
import { recordRequest } from './requests.ts';

/** The id of the maintenance that holds a node's lock instead of this operation, by node id. */
export type SharedDrainPlan = NodesPlan & { maintenanceIds?: Record<string, string> };

/**
 * Drops the locks of the nodes that a maintenance has drained.
 * @param canShare gets the requests that are older than the maintenance's.
 */
export const shareMaintainedNodes = <Plan extends SharedDrainPlan>(
  { change, guards }: { change: NodeUpdater; guards: DrainGuards },
  resolved: ResolvedAction<Plan>,
  canShare: (older: readonly AvailabilityRequest[]) => boolean = () => true,
): ResolvedAction<Plan> => {
  const { plan, locks = [] } = resolved;
  const shared = plan.nodeIds.flatMap((nodeId) => {
    const requests = change.requests.list(plan.clusterId, nodeId);
    const index = requests.findIndex(
      ({ availability, operationId }) =>
        availability === 'DRAIN' && guards.findOpen(operationId)?.traits?.outOfService?.isSequential,
    );
    const maintenanceId = requests[index]?.operationId;
    return maintenanceId && canShare(requests.slice(0, index)) ? [[nodeId, maintenanceId] as const] : [];
  });
  if (shared.length === 0) return resolved;
  const sharedLocks = new Set(shared.map(([nodeId]) => `node:${nodeId}`));
  return {
    ...resolved,
    plan: { ...plan, maintenanceIds: Object.fromEntries(shared) },
    locks: shared.length === plan.nodeIds.length ? [] : locks.filter((lock) => !sharedLocks.has(lock)),
  };
};

/**
 * @param isRetryable is false once the operation runs, because its idempotency key then returns this failure again.
 * @throws Failure BUSY if the node is shared, and its maintenance no longer keeps it drained.
 */
export const assertStillShared = (
  { maintenanceIds }: SharedDrainPlan,
  { id, hostname }: { id: string; hostname: string },
  requests: readonly AvailabilityRequest[],
  isRetryable: boolean,
): void => {
  const maintenanceId = maintenanceIds?.[id];
  if (maintenanceId && !requests.some(({ operationId }) => operationId === maintenanceId))
    throw new Failure('BUSY', `the maintenance of ${hostname} is just ending`, 'send a new request', {
      isRetryable,
    });
};

/**
 * Adds the operation's drain to a shared node.
 * @returns false if the node is not shared.
 */
export const joinSharedDrain = async (
  deps: { change: NodeUpdater },
  run: Run,
  plan: SharedDrainPlan,
  node: { id: string; hostname: string },
): Promise<boolean> => {
  if (!plan.maintenanceIds?.[node.id]) return false;
  await recordRequest(deps, run, plan.clusterId, node.id, 'DRAIN', (requests) =>
    assertStillShared(plan, node, requests, false),
  );
  return true;
};

/** Returns the nodes that need safety checks. The others are drained already, by a maintenance that has passed them. */
export const listUnsharedNodes = <Node extends { id: string; hostname: string }>(
  { change }: { change: NodeUpdater },
  plan: SharedDrainPlan,
  nodes: readonly Node[],
): Node[] => {
  for (const node of nodes)
    assertStillShared(plan, node, change.requests.list(plan.clusterId, node.id), true);
  return nodes.filter(({ id }) => !plan.maintenanceIds?.[id]);
};
