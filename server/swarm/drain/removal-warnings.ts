// Names the data and the waiting services that depend on nodes which leave the cluster.

import type { Warning } from '../../operations/operation.ts';
import { getNames, listSubjects, suggestPlacement, warnIfAny } from '../../operations/task-effect.ts';
import { nodeSubject, serviceSubject } from '../../platform/finding.ts';
import { formatNames } from '../../platform/format-names.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import { requireCluster } from '../clusters/find.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import { buildClusterModel, isSchedulable } from '../nodes/impact/cluster-model.ts';
import { findStrandedServices } from '../nodes/impact/stranded.ts';
import type { WorkloadReader } from '../nodes/workload.ts';
import { formatRecord } from '../services/inventory/record.ts';
import type { DataTracker } from '../services/inventory/tracker.ts';

export const describeStoredData = (dataTracker: DataTracker, nodeId: string): string[] =>
  dataTracker.listStoredData(nodeId).map(formatRecord);

const warnAboutStoredData = async (
  dataTracker: DataTracker,
  clusterId: string,
  nodes: readonly NodeObservation[],
): Promise<Warning[]> => {
  await dataTracker.refresh(clusterId, nodes, ({ isExempt }) => !isExempt);
  return nodes.flatMap(({ id, hostname }) => {
    const data = describeStoredData(dataTracker, id);
    if (data.length === 0) return [];
    const title = `data stays on ${hostname}`;
    const advice = 'Copy what you need before you erase the machine';
    // Skep lists only the volumes of nodes, and a script prints this step when the node is gone.
    const copyStep = nextStep(
      `${advice}. To list its volumes, run on it`,
      'docker volume ls',
      stepView('NODE_DISK', id),
    );
    return {
      code: 'DATA_STAYS',
      message: `${title}: ${formatNames(data)}. ${advice}`,
      target: id,
      title,
      subjects: [nodeSubject({ id, hostname }, `keeps its data: ${formatNames(data)}`, copyStep)],
    };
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
  const stranded = findStrandedServices(
    model,
    nodes.map(({ id }) => id),
  );
  const names = getNames(stranded);
  const message = `${formatNames(names)} can run on no other node, and will stay down until you change the constraints or add a node that matches them`;
  return [
    ...dataWarnings,
    ...warnIfAny('UNPLACEABLE', names, message, {
      title: `${formatNames(names, 3)} can run on no other node`,
      subjects: listSubjects(stranded, (service) =>
        serviceSubject(service, 'stays down until a node matches its constraints', suggestPlacement(service)),
      ),
    }),
  ];
};
