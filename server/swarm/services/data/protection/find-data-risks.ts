// Finds the risks for which a cluster that protects its data holds a change back.

import { formatNames } from '../../../../../shared/format-names.ts';
import { followsPin } from '../../../../../shared/service-pins.ts';
import type { Guard, Warning } from '../../../../operations/operation.ts';
import { listSubjects } from '../../../../operations/task-effect.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { type DataRecord, formatRecord } from '../inventory/record.ts';
import { isInUse, type UsedDataDeps } from './used-data.ts';

/** Without the workload, only the inventory tells whether there is data to lose. */
const checkInventory = (
  deps: UsedDataDeps,
  cluster: Cluster,
  mayBeAffected: (record: DataRecord) => boolean,
): Guard[] => {
  const isPinned = ({ role, serviceId }: DataRecord): boolean => {
    const service = deps.state.service(cluster.id, serviceId ?? '');
    // No pin keeps an anonymous volume.
    return role === 'HOME' && service !== null && followsPin(service);
  };
  const data = deps.dataTracker
    .listInCluster(cluster.id)
    .filter((record) => record.role !== 'OTHER' && isInUse(deps, cluster, record) && !isPinned(record))
    .filter(mayBeAffected)
    .map((record) => ({ ...record, name: record.serviceName ?? record.source }));
  if (data.length === 0) return [];
  const names = formatNames([...new Set(data.map(({ name }) => name))].sort(), 3);
  return [
    withMessage({
      guard: 'PROTECTED_DATA',
      title: `Skep cannot read the services, so it cannot tell whether the data of ${names} is at risk`,
      subjects: listSubjects(data, (record) =>
        serviceSubject(record, `may lose the ${formatRecord({ ...record, serviceName: null })}`),
      ),
      nextSteps: [nextStep('Try again in a moment')],
    }),
  ];
};

/**
 * @returns the warnings that declare a known risk, and the failed check of the inventory if the workload was not read.
 * @param mayBeAffected selects the records for that check.
 */
export const findDataRisks = (
  deps: UsedDataDeps,
  cluster: Cluster,
  { warnings, hasUnknownMounts }: { warnings: readonly Warning[]; hasUnknownMounts?: boolean | undefined },
  mayBeAffected: (record: DataRecord) => boolean,
): { known: Warning[]; unchecked: Guard[] } => {
  const risks = warnings.filter(({ dataRisk }) => dataRisk);
  const known = risks.filter(({ dataRisk }) => dataRisk !== 'UNKNOWN');
  const isUnread = hasUnknownMounts || known.length < risks.length;
  return { known, unchecked: isUnread ? checkInventory(deps, cluster, mayBeAffected) : [] };
};
