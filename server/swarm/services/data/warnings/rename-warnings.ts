// Warns before a stack starts with new volumes beside those that it had under another name.

import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { formatLocalData } from '../../../nodes/impact/local-data.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { hasService } from '../inventory/follow-hosts.ts';
import { isRecordOf } from '../inventory/record.ts';
import { findOldStack, findPredecessor } from '../inventory/renamed-stacks.ts';
import { keepsDataInVolume } from '../inventory/vanished-volumes.ts';
import { isHomeRecord } from '../locate-data.ts';
import type { UsedDataDeps } from '../protection/used-data.ts';
import type { ServiceChange } from './start-warnings.ts';

/** It declares no risk, because the names may match by chance, and the old volume stays as it is. */
export const warnAboutRename = (
  { state, dataTracker }: UsedDataDeps,
  cluster: Cluster,
  { read, spec }: ServiceChange,
): Warning[] => {
  const stack = (spec as ServiceSpec | null)?.Labels?.['com.docker.stack.namespace'];
  if (read || !spec || !stack) return [];
  const { name, mounts, mode } = toImpactService('', spec);
  const homes = dataTracker.listInCluster(cluster.id).filter(isHomeRecord);
  if (mode !== 'REPLICATED' || homes.some((home) => isRecordOf(name, home))) return [];
  const orphans = homes.filter((home) => !hasService(state, home));
  return mounts.filter(keepsDataInVolume).flatMap(({ source }): Warning[] => {
    const volume = { stack, serviceName: name, mount: source };
    const old = findPredecessor(volume, orphans);
    const oldStack = old && findOldStack(volume, old);
    if (!old || !oldStack) return [];
    return [
      withMessage({
        code: 'LOCAL_DATA',
        target: name,
        title: `${name} would not use the data of the removed stack ${oldStack}`,
        subjects: [
          serviceSubject({ serviceId: null, name }, `gets the new volume ${source}`),
          serviceSubject(
            { serviceId: null, name: old.serviceName ?? oldStack },
            `has left its data in the ${formatLocalData(old)}`,
          ),
        ],
        nextSteps: [nextStep('To use that data, deploy under the old name', skep.deployStack(oldStack))],
      }),
    ];
  });
};
