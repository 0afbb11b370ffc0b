// Names the data and the waiting services that depend on nodes which leave the cluster.

import { formatNames } from '../../../shared/format-names.ts';
import type { Warning } from '../../operations/operation.ts';
import { getNames, listSubjects, suggestPlacement, warnIfAny } from '../../operations/task-effect.ts';
import { nodeSubject, serviceSubject, withMessage } from '../../platform/finding.ts';
import { mutationStep, type NextStep, nextStep, stepView, viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { isFormerManager } from '../clusters/cluster.ts';
import { requireCluster } from '../clusters/find.ts';
import { findLeftNodeIds } from '../clusters/observe/host-membership.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { hasLeft } from '../membership/cleanup.ts';
import { buildClusterModel, isSchedulable } from '../nodes/impact/cluster-model.ts';
import { moveDataStep } from '../nodes/impact/remedies.ts';
import { findStrandedServices } from '../nodes/impact/stranded.ts';
import { toNodeReference } from '../nodes/node-reference.ts';
import type { WorkloadReader } from '../nodes/workload.ts';
import { formatRecord } from '../services/data/inventory/record.ts';
import type { DataTracker } from '../services/data/inventory/tracker.ts';
import { seemsMovable } from '../services/data/movable.ts';
import { isCurrentData, isInUse, type UsedDataDeps } from '../services/data/protection/used-data.ts';
import type { Relocation } from './data-mover.ts';
import { describePinnedServices, listPinnedServices, type PinnedDeps } from './pinned-services.ts';

type RemovalDeps = PinnedDeps & { workload: WorkloadReader; dataTracker: DataTracker };

/** A decommission passes this. `relocations` is null unless it takes the data along. */
type Decommission = { relocations: readonly Relocation[] | null };

export const describeStoredData = (dataTracker: DataTracker, nodeId: string): string[] =>
  dataTracker.listStoredData(nodeId).map(formatRecord);

/** Returns the step that takes the data of these nodes along, if any of it seems movable. */
export const suggestMovingData = (
  deps: RemovalDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  decommission?: Decommission,
): NextStep[] => {
  const node = nodes.find((item) =>
    deps.dataTracker.listStoredData(item.id).some((record) => seemsMovable(deps, item, record)),
  );
  if (!node || decommission?.relocations) return [];
  if (decommission) return [moveDataStep];
  // A decommission refuses a hostname that a removed machine had, unless it is also the name of the host.
  const reference =
    deps.hosts.findByName(node.hostname)?.membership?.nodeId === node.id
      ? toNodeReference(node, requireCluster(deps.clusters, clusterId).nodes)
      : node.id;
  return [
    mutationStep(
      `Decommission ${node.hostname} instead, and move its volumes to other nodes`,
      skep.decommission(reference, { moveData: true }, node.id),
    ),
  ];
};

const suggestAwaitingNode = ({ hosts }: RemovalDeps, { id, hostname }: NodeObservation): NextStep[] => {
  const host = hosts.findByMember(id);
  return [
    viewStep(
      `Keep the node, which gets its services back when ${hostname} is up again. See why it is down`,
      skep.listProblems(),
    ),
    ...(host
      ? [
          nextStep(
            `If ${hostname} is lost for good, replace its host`,
            skep.replaceHost(host.name, 'NEW_HOST', { hostId: host.id, replacementId: '' }),
          ),
        ]
      : []),
  ];
};

/** Whether removing the node takes data from a service that needs it, which a protected cluster refuses. */
export const putsDataAtRisk = (
  deps: UsedDataDeps & Pick<RemovalDeps, 'clusters' | 'hosts' | 'pins'>,
  cluster: Cluster,
  node: NodeObservation,
): boolean => {
  const isFull = cluster.protection === 'FULL';
  if (findLeftNodeIds(deps.hosts).has(node.id)) return false;
  // A Down node may only be rebooting. Removing a manager from before a recovery is a step of that recovery.
  if (node.status.state === 'DOWN' && (!isFull || isFormerManager(cluster, node) || hasLeft(deps, node.id)))
    return false;
  return deps.dataTracker
    .listInCluster(cluster.id)
    .some((record) => record.nodeId === node.id && (isFull ? isCurrentData : isInUse)(deps, cluster, record));
};

const warnAboutStoredData = async (
  deps: RemovalDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  decommission?: Decommission,
): Promise<Warning[]> => {
  await deps.dataTracker.refresh(clusterId, nodes, ({ isExempt }) => !isExempt);
  return nodes.flatMap((node) => {
    const { id, hostname } = node;
    const moved = decommission?.relocations?.flatMap(({ fromNodeId, volumes }) =>
      fromNodeId === id ? volumes : [],
    );
    const data = deps.dataTracker
      .listStoredData(id)
      .filter(({ source }) => !moved?.includes(source))
      .map(formatRecord);
    if (data.length === 0) return [];
    const title = `data stays on ${hostname}`;
    const advice = 'Copy what you need before you erase the machine';
    // Skep lists only the volumes of nodes, and a script prints this step when the node is gone.
    const copyStep = nextStep(
      `${advice}. To list its volumes, run on it`,
      'docker volume ls',
      stepView('NODE_DISK', id),
    );
    // A decommission that moves data refuses by itself unless all of it is moved or given up.
    const isAtRisk =
      !decommission?.relocations && putsDataAtRisk(deps, requireCluster(deps.clusters, clusterId), node);
    const nextSteps =
      isAtRisk && node.status.state === 'DOWN'
        ? suggestAwaitingNode(deps, node)
        : suggestMovingData(deps, clusterId, [node], decommission);
    return {
      code: 'DATA_STAYS',
      ...(isAtRisk && { dataRisk: 'LEAVES_SWARM' }),
      message: `${title}: ${formatNames(data)}. ${advice}`,
      target: id,
      title,
      subjects: [nodeSubject({ id, hostname }, `keeps its data: ${formatNames(data)}`, copyStep)],
      ...(nextSteps.length > 0 && { nextSteps }),
    };
  });
};

/** Dissolving a cluster that no longer works is a step of its recovery, and adds no risk. */
export const warnAboutDissolution = (deps: RemovalDeps, cluster: Cluster): Warning[] => {
  const data = deps.dataTracker
    .listInCluster(cluster.id)
    .filter((record) => cluster.nodes.has(record.nodeId) && isInUse(deps, cluster, record))
    .map((record) => ({ ...record, name: record.serviceName ?? record.source }));
  if (cluster.readError || data.length === 0) return [];
  return [
    withMessage({
      code: 'DATA_STAYS',
      dataRisk: 'LEAVES_SWARM',
      target: null,
      title: `the data of ${formatNames([...new Set(getNames(data))], 3)} stays on hosts that leave the swarm`,
      subjects: listSubjects(data, (record) =>
        serviceSubject(record, `leaves the ${formatRecord({ ...record, serviceName: null })} behind`),
      ),
      nextSteps: [nextStep('Copy the data that you need first', skep.listVolumes())],
    }),
  ];
};

export const warnAboutNodeRemoval = async (
  deps: RemovalDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  decommission?: Decommission,
): Promise<Warning[]> => {
  const { clusters, workload } = deps;
  const warnings = await warnAboutStoredData(deps, clusterId, nodes, decommission);
  const movedIds = decommission?.relocations?.flatMap(({ serviceIds }) => serviceIds) ?? [];
  const pinned = listPinnedServices(deps, clusterId, nodes).filter(
    ({ service }) => !movedIds.includes(service.id),
  );
  if (pinned.length > 0) {
    const moveSteps = suggestMovingData(deps, clusterId, nodes, decommission);
    warnings.push(
      withMessage({ code: 'PINNED_SERVICE', target: null, ...describePinnedServices(pinned, moveSteps) }),
    );
  }
  if (nodes.every(isSchedulable)) return warnings;
  const model = await buildClusterModel(await workload.getLastObserved(requireCluster(clusters, clusterId)));
  const explainedIds = [...movedIds, ...pinned.map(({ service }) => service.id)];
  const stranded = findStrandedServices(
    model,
    nodes.map(({ id }) => id),
  ).filter(({ serviceId }) => !explainedIds.includes(serviceId));
  const names = getNames(stranded);
  const message = `${formatNames(names)} can run on no other node, and will stay down until you ${stranded.every(({ pinnedTo }) => pinnedTo) ? 'change the pin' : 'change the constraints or add a node that matches them'}`;
  return [
    ...warnings,
    ...warnIfAny('UNPLACEABLE', names, message, {
      title: `${formatNames(names, 3)} can run on no other node`,
      subjects: listSubjects(stranded, (service) =>
        serviceSubject(
          service,
          service.pinnedTo
            ? `stays down, because ${service.reason}`
            : 'stays down until a node matches its constraints',
          suggestPlacement(service),
        ),
      ),
    }),
  ];
};
