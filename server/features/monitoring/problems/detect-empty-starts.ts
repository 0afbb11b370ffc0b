// Detects services that have started on a new volume, because the old one was deleted or their stack was renamed.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { hasService } from '../../../swarm/services/data/inventory/follow-hosts.ts';
import { type DataRecord, holdsLocalData } from '../../../swarm/services/data/inventory/record.ts';
import { findOldStack } from '../../../swarm/services/data/inventory/renamed-stacks.ts';
import {
  findVolumeMount,
  keepsDataInVolume,
} from '../../../swarm/services/data/inventory/vanished-volumes.ts';
import type { UsedDataDeps } from '../../../swarm/services/data/protection/used-data.ts';
import { listCachedMounts } from '../../../swarm/services/data/service-data.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { DetectedProblem } from './problem.ts';

const needsVolume = ({ state }: UsedDataDeps, service: CachedService, record: DataRecord): boolean => {
  const mount = findVolumeMount(
    listCachedMounts(service, state.tasks(service.clusterId, service.id)),
    record,
  );
  return mount !== undefined && keepsDataInVolume(mount);
};

const detectDeletedVolumes = (deps: UsedDataDeps, { id: clusterId }: Cluster): DetectedProblem[] => {
  const started = deps.dataTracker.listVanished(clusterId).filter(({ vanished }) => vanished?.hasStarted);
  return [...groupBy(started, ({ serviceName }) => serviceName ?? '')].flatMap(
    ([name, records]): DetectedProblem[] => {
      const service = deps.state.service(clusterId, name);
      const missed = service ? records.filter((record) => needsVolume(deps, service, record)) : [];
      if (!service || missed.length === 0) return [];
      return [
        {
          kind: 'VOLUME_DELETED',
          severity: 'ERROR',
          clusterId,
          subject: { kind: 'SERVICE', id: service.id, name },
          what: `${name} started without its data`,
          summary: 'started without its data',
          since: null,
          graceMs: 0,
          cause: `the ${formatNames(missed.map(formatLocalData), 3)} ${missed.length === 1 ? 'was' : 'were'} deleted outside Skep, so ${name} got a new volume`,
          next: nextStep(`Restore the data of ${name} from a backup, then give up the deleted data`),
          alternative: mutationStep('Give up the deleted data', skep.acceptMove(name), clusterId),
        },
      ];
    },
  );
};

const detectRenamedStacks = (deps: UsedDataDeps, { id: clusterId }: Cluster): DetectedProblem[] =>
  [...deps.dataTracker.listHomes(clusterId)].flatMap(([id, homes]): DetectedProblem[] => {
    const service = homes.some(({ predecessorId }) => predecessorId) && deps.state.service(clusterId, id);
    if (!service) return [];
    const [name, stack] = [service.name, getStackName(service)];
    const matches = homes.flatMap((home) => {
      const old = deps.dataTracker
        .listInCluster(clusterId)
        .find((record) => record.id === home.predecessorId);
      if (!old || hasService(deps.state, old) || !holdsLocalData(old) || !needsVolume(deps, service, home))
        return [];
      return [{ old, oldStack: findOldStack({ stack, serviceName: name, mount: home.mount }, old) }];
    });
    const oldStack = matches[0]?.oldStack;
    if (!stack || !oldStack) return [];
    const accept = mutationStep(
      `If ${name} does not need the old data, give it up`,
      skep.acceptMove(name),
      clusterId,
    );
    return [
      {
        kind: 'STACK_RENAMED',
        severity: 'WARNING',
        clusterId,
        subject: { kind: 'SERVICE', id, name },
        what: `${name} may have started without its data`,
        summary: 'may have started without its data',
        since: null,
        graceMs: 0,
        cause: `it got a new volume, while the removed stack ${oldStack} has left its data in the ${formatNames(
          matches.map(({ old }) => formatLocalData(old)),
          3,
        )}`,
        next: nextStep(
          `To use the old data, deploy under the old name. What ${name} has written stays in its own volume`,
          chain(skep.removeStack(stack), skep.deployStack(oldStack)),
        ),
        alternative: accept,
        // The removed stack may be that of another team.
        stackExplanation: {
          cause: 'it got a new volume, while a removed stack with the same service has left its data',
          next: nextStep('If you have renamed the stack, remove it and deploy it under its old name'),
          alternative: accept,
        },
      },
    ];
  });

export const detectEmptyStarts = (deps: UsedDataDeps, cluster: Cluster): DetectedProblem[] => [
  ...detectDeletedVolumes(deps, cluster),
  ...detectRenamedStacks(deps, cluster),
];
