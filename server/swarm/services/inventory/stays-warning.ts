// Names the data that stays on machines that leave the cluster.
import type { Warning } from '../../../operations/operation.ts';
import { formatNames } from '../../../platform/format-names.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { formatRecord } from './record.ts';
import type { DataTracker } from './tracker.ts';

export const warnAboutStoredData = async (
  dataTracker: DataTracker,
  clusterId: string,
  nodes: readonly NodeObservation[],
): Promise<Warning[]> => {
  await dataTracker.refresh(clusterId, nodes, ({ isExempt }) => !isExempt);
  return nodes.flatMap(({ id, hostname }) => {
    const data = dataTracker.listStoredData(id).map(formatRecord);
    const message = `data stays on ${hostname}: ${formatNames(data)}. Copy what you need before you erase the machine`;
    return data.length === 0 ? [] : [{ code: 'DATA_STAYS', message, target: id }];
  });
};
