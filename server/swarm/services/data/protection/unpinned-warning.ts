// Lists the services that still need a pin when a cluster starts to protect its data.

import type { Warning } from '../../../../operations/operation.ts';
import { listSubjects } from '../../../../operations/task-effect.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { formatNames } from '../../../../platform/format-names.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { listUnpinnedServices, type UnpinnedDeps, type UnpinnedService } from '../pins/unpinned.ts';

const describeService = ({ service, message, skipReason }: UnpinnedService): string => {
  const detail = message.slice(service.name.length + 1);
  return skipReason === null ? detail : `has unpinned local data, and ${detail}`;
};

export const warnAboutUnpinnedServices = (deps: UnpinnedDeps, cluster: Cluster): Warning[] => {
  const pinAll = nextStep('Pin the services to their data', skep.pinAllServices());
  if (deps.state.readAt(cluster.id).tasks === null) {
    const title = `Skep has not read the services of ${cluster.name}, so it cannot tell which need a pin`;
    return [withMessage({ code: 'WORKLOAD_UNKNOWN', target: null, title, nextSteps: [pinAll] })];
  }
  const unpinned = listUnpinnedServices(deps, cluster)
    .filter(({ isAtRisk }) => isAtRisk)
    .map((item) => ({ ...item, serviceId: item.service.id, name: item.service.name }));
  if (unpinned.length === 0) return [];
  const names = formatNames(unpinned.map(({ name }) => name));
  return [
    withMessage({
      code: 'UNPINNED_DATA',
      target: null,
      title: `after a failure, Swarm can still start ${names} without ${unpinned.length === 1 ? 'its' : 'their'} data`,
      subjects: listSubjects(unpinned, (item) =>
        // A service cannot be pinned before the adoption.
        serviceSubject(item, describeService(item), cluster.adoptedAt ? item.nextSteps[0] : undefined),
      ),
      nextSteps: unpinned.some(({ skipReason }) => skipReason === null) ? [pinAll] : [],
    }),
  ];
};
