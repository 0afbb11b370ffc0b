// Resolves the nodes of a rolling maintenance. They are listed explicitly, or selected by role and labels
// when the operation is created.
import type { Requester } from '../../../audit/actor.ts';
import type { ResolvedAction } from '../../../operations/action.ts';
import { Failure } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { findCluster } from '../../../swarm/clusters/find.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenanceInput, MaintenancePlan, NodeSelector } from './plan.ts';
import { sortForMaintenance } from './rules.ts';

const matchesSelector = ({ role, labels }: NodeSelector, node: ObservedNode): boolean =>
  (role == null || node.role === role) && labels.every(({ key, value }) => node.labels[key] === value);

/**
 * @throws Failure NOT_FOUND if the cluster, a node or the hook does not exist, or if the selector matches
 * nothing.
 */
export const resolveMaintenanceNodes = (
  { find, clusters, scopeOf, hooks }: MaintenanceDeps,
  input: MaintenanceInput,
  requester: Requester,
): ResolvedAction<MaintenancePlan> => {
  const { nodes: refs, selector, hook, returnHook } = input;
  const cluster = findCluster(clusters, input.cluster, scopeOf, requester);
  const nodes = refs
    ? find.all(refs, cluster.id, requester).nodes
    : sortForMaintenance(
        [...cluster.nodes.values()].filter((node) => selector != null && matchesSelector(selector, node)),
        input.managersFirst,
      );
  if (nodes.length === 0) throw new Failure('NOT_FOUND', 'the selector matches no node', remedies.listNodes);
  const unknownHook = [hook, returnHook].find((name) => name != null && !hooks.names.includes(name));
  if (unknownHook)
    throw new Failure(
      'NOT_FOUND',
      `the server has no maintenance hook ${unknownHook}`,
      hooks.names.length > 0
        ? `it has ${hooks.names.join(', ')}`
        : 'SKEP_MAINTENANCE_HOOKS on the server defines them',
    );
  return {
    clusterId: cluster.id,
    plan: {
      clusterId: cluster.id,
      nodeIds: nodes.map(({ id }) => id),
      maxUnavailable: input.maxUnavailable,
      proceed: input.proceed,
      hook: hook ?? null,
      returnHook: returnHook ?? null,
      settleSeconds: input.settleSeconds,
      drainDeadlineSeconds: input.drainDeadlineSeconds,
      backDeadlineSeconds: input.backDeadlineSeconds,
      workloadDeadlineSeconds: input.workloadDeadlineSeconds,
      graceful: input.graceful,
      rebalance: input.rebalance,
      managersFirst: input.managersFirst,
      ...(input.withCommands && { withCommands: true }),
      paused: null,
      works: {},
    },
    targets: nodes.map(({ id, hostname }) => ({ kind: 'NODE', id, name: hostname })),
    // The operation can run for hours, so each node's locks are acquired only when that node starts.
    locks: [],
  };
};
