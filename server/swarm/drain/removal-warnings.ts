// Names the data and the waiting services that depend on nodes which leave the cluster.
import type { Warning } from '../../operations/operation.ts';
import { getNames, warnIfAny } from '../../operations/task-effect.ts';
import { formatNames } from '../../platform/format-names.ts';
import { requireCluster } from '../clusters/find.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import { buildClusterModel, isSchedulable } from '../nodes/impact/cluster-model.ts';
import { findStrandedServices } from '../nodes/impact/stranded.ts';
import type { WorkloadReader } from '../nodes/workload.ts';
import { formatRecord } from '../services/inventory/record.ts';
import type { DataTracker } from '../services/inventory/tracker.ts';

const warnAboutStoredData = async (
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

type RemovalDeps = { clusters: Clusters; workload: WorkloadReader; dataTracker: DataTracker };

export const warnAboutNodeRemoval = async (
  { clusters, workload, dataTracker }: RemovalDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
): Promise<Warning[]> => {
  const dataWarnings = await warnAboutStoredData(dataTracker, clusterId, nodes);
  if (nodes.every(isSchedulable)) return dataWarnings;
  const model = await buildClusterModel(await workload.getLastObserved(requireCluster(clusters, clusterId)));
  const names = getNames(
    findStrandedServices(
      model,
      nodes.map(({ id }) => id),
    ),
  );
  const message = `${formatNames(names)} can run on no other node, and will stay down until you change the constraints or add a node that matches them`;
  return [...dataWarnings, ...warnIfAny('UNPLACEABLE', names, message)];
};
