// Guards against removing a node's tasks, shared by all mutations that do so.

import type { IsOwnHost } from '../../hosts/own-host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Guard, Operation } from '../../operations/operation.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { viewStep } from '../../platform/next-step.ts';
import { suggestContinuingMaintenance } from '../../platform/remedies.ts';
import { skep } from '../../platform/steps/skep.ts';
import { findLeftNodeIds } from '../clusters/observe/host-membership.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import { isSchedulable } from './impact/cluster-model.ts';

/**
 * @param leaving ids of nodes that cannot be counted on, because other operations are taking them out of
 * service or their hosts have left.
 */
export const checkLastActiveNode = (
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
  desired: Availability,
  leaving: ReadonlySet<string> = new Set(),
): Guard[] => {
  if (desired === 'ACTIVE') return [];
  const ids = new Set(targets.map(({ id }) => id));
  const before = nodes.filter(isSchedulable);
  const isLast = !before.some(({ id }) => !ids.has(id) && !leaving.has(id));
  const isAnotherAway = nodes.some(
    ({ id, availability }) => !ids.has(id) && (availability === 'ACTIVE' || leaving.has(id)),
  );
  return isLast && before.some(({ id }) => ids.has(id))
    ? [
        {
          guard: 'LAST_ACTIVE_NODE',
          message: 'no Ready node would be ACTIVE, so no new task could start',
          title: 'no active node would be left to run tasks',
          nextSteps: [viewStep('Activate or add another node first', skep.listNodes())],
          ...(isAnotherAway && { isTransient: true }),
        },
      ]
    : [];
};

export type DrainGuards = ReturnType<typeof createDrainGuards>;

/** @param open returns all open operations in order of arrival. */
export const createDrainGuards = ({
  open,
  hosts,
  isOwnHost,
}: {
  open: () => readonly Operation[];
  hosts: Hosts;
  isOwnHost: IsOwnHost;
}) => {
  /**
   * Of two queued operations, only the later one sees the other. An operation that has started is visible to
   * all.
   */
  const listEarlierOperations = (operation: Pick<Operation, 'id' | 'clusterId'>): Operation[] => {
    const all = open();
    const ownIndex = all.findIndex(({ id }) => id === operation.id);
    return all.filter(
      (other, index) =>
        other.id !== operation.id &&
        other.clusterId === operation.clusterId &&
        (ownIndex === -1 || index < ownIndex || other.state !== 'QUEUED'),
    );
  };

  const getAffectedNodeIds = ({ traits, plan, targets }: Operation): string[] => {
    const outOfService = traits?.outOfService;
    if (!outOfService) return [];
    const staysActive =
      plan !== null && typeof plan === 'object' && 'availability' in plan && plan.availability === 'ACTIVE';
    if (staysActive) return [];
    return targets.flatMap(({ kind, id, state }) => {
      if (id === null || state === 'SKIPPED' || state === 'FAILED') return [];
      if (outOfService.isSequential && state !== 'RUNNING') return [];
      const nodeId = kind === 'NODE' ? id : hosts.find(id)?.membership?.nodeId;
      return nodeId ? [nodeId] : [];
    });
  };

  const isDraining = (other: Operation): boolean => {
    const { isDrain = false, isSequential = false } = other.traits?.outOfService ?? {};
    return isDrain && (!isSequential || getAffectedNodeIds(other).length > 0);
  };

  const leaving = (operation: Pick<Operation, 'id' | 'clusterId'>): ReadonlySet<string> =>
    new Set([...findLeftNodeIds(hosts), ...listEarlierOperations(operation).flatMap(getAffectedNodeIds)]);

  const hostsServer = (nodeId: string): boolean => {
    const host = hosts.findByMember(nodeId);
    return host !== null && isOwnHost(host.id);
  };

  return {
    hostsServer,
    findOpen: (operationId: string | null): Operation | undefined =>
      open().find(({ id }) => id === operationId),
    /**
     * Returns the ids of nodes that have left, or that other open operations are taking out of service or
     * just did.
     */
    leaving,
    /** @param operation the operation that is being validated. */
    validate: (
      operation: Operation,
      nodes: readonly NodeObservation[],
      targets: readonly NodeObservation[],
    ): Guard[] => {
      const concurrent = listEarlierOperations(operation).find(isDraining);
      const ownHostNode = targets.find(({ id }) => hostsServer(id));
      return [
        ...checkLastActiveNode(nodes, targets, 'DRAIN', leaving(operation)),
        ...(concurrent
          ? [
              {
                guard: 'CONCURRENT_DRAIN' as const,
                isTransient: true,
                message: `operation ${concurrent.id} (${concurrent.action}) is draining other nodes of this cluster; their tasks may move to these nodes`,
                title: 'another operation is draining nodes of this cluster',
                subjects: [
                  {
                    kind: 'OPERATION',
                    id: concurrent.id,
                    name: concurrent.id,
                    detail: 'may move tasks to these nodes',
                  },
                ],
                nextSteps: [
                  ...(concurrent.traits?.outOfService?.isSequential ? [suggestContinuingMaintenance()] : []),
                  viewStep('Wait until it ends', skep.waitForOperation(concurrent.id)),
                ],
              },
            ]
          : []),
        ...(ownHostNode
          ? [
              {
                guard: 'HOSTS_SKEP' as const,
                message: `the Skep server runs on the host of node ${ownHostNode.hostname}`,
                title: `the Skep server runs on ${ownHostNode.hostname}`,
                subjects: [nodeSubject(ownHostNode, 'runs the Skep server, which may stop')],
              },
            ]
          : []),
      ];
    },
  };
};
