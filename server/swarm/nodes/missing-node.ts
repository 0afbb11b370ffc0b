// The failure for a reference that fits no node.

import { formatTime } from '../../../shared/format-time.ts';
import { isSameMachine, suggestMachineName } from '../../../shared/similar-names.ts';
import { getHostClusterId, type Host } from '../../hosts/host.ts';
import { Failure, remedyFromSteps } from '../../platform/failure.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';
import { remedies } from '../../platform/remedies.ts';
import { skep } from '../../platform/steps/skep.ts';

type Search = {
  ref: string;
  clusterIds: readonly string[];
  nodeNames: string[];
  isRemoval: boolean;
  /** Whether the caller may see the hosts that are in no cluster. */
  seesAllHosts: boolean;
};

const createFailure = (message: string, ...steps: NextStep[]): Failure =>
  new Failure('NOT_FOUND', message, remedyFromSteps(steps));

/** Returns the latest removed node that the reference names, by its id, its hostname or the name of its host. */
const findRemovedNode = (hosts: readonly Host[], { ref, clusterIds }: Search) =>
  hosts
    .flatMap((host) =>
      host.memberships.flatMap(({ nodeId, clusterId, leftAt, settings }, index) => {
        if (!settings || !leftAt || !clusterIds.includes(clusterId)) return [];
        const isNamed =
          nodeId === ref || [host.name, settings.hostname].some((name) => isSameMachine(name, ref));
        return isNamed ? { leftAt, retiredAt: index === 0 ? host.retiredAt : null } : [];
      }),
    )
    .sort((a, b) => b.leftAt.getTime() - a.leftAt.getTime())[0];

const findUnjoinedHost = (hosts: readonly Host[], ref: string): Host | undefined =>
  hosts.find(
    (host) =>
      getHostClusterId(host) === null && !host.retiredAt && !host.revokedAt && isSameMachine(host.name, ref),
  );

/** A similar name belongs to another machine, so none is suggested for a removal or for a node that is gone. */
export const createMissingNodeFailure = (hosts: readonly Host[], search: Search): Failure => {
  const { ref, nodeNames, isRemoval, seesAllHosts } = search;
  const removed = findRemovedNode(hosts, search);
  if (removed) {
    const { retiredAt, leftAt } = removed;
    const time = formatTime(retiredAt ?? leftAt);
    return createFailure(
      `no node ${ref}: it ${retiredAt ? 'was decommissioned' : 'left the cluster'} at ${time}`,
      nextStep('See who removed it, and why', skep.showNodeHistory(ref)),
    );
  }
  const unjoined = seesAllHosts ? findUnjoinedHost(hosts, ref) : undefined;
  if (unjoined)
    return createFailure(
      `no node ${ref}: the host has not joined a swarm`,
      isRemoval
        ? nextStep('List hosts', skep.listHosts())
        : nextStep('Join it', skep.joinSwarm(unjoined.name)),
    );
  if (isRemoval)
    return createFailure(
      `no node ${ref}`,
      nextStep('List nodes', skep.listNodes()),
      nextStep('See which were already removed', skep.showNodeHistory({ kind: 'removed' })),
    );
  const suggestion = suggestMachineName(ref, nodeNames);
  return new Failure(
    'NOT_FOUND',
    `no node ${ref}`,
    suggestion === null ? remedies.listNodes : `did you mean ${suggestion}?`,
  );
};
