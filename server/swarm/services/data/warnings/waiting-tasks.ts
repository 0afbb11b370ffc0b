// Warns if a change of nodes lets waiting tasks start away from their data.
import type { Warning } from '../../../../operations/operation.ts';
import { warnAboutEach } from '../../../../operations/task-effect.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import {
  type ClusterModel,
  createEligibilityTest,
  isSchedulable,
  type ServiceModel,
} from '../../../nodes/impact/cluster-model.ts';
import type { StorageMount } from '../../../nodes/impact/local-data.ts';
import { isPerSlot } from '../../../nodes/impact/local-data.ts';
import { suggestKeepingWithData } from '../../../nodes/impact/remedies.ts';
import { type ImpactService, isGlobal } from '../../../nodes/impact/state.ts';
import { type DataAdvice, toPinAdvice, warnAboutMissedData } from '../../../nodes/impact/warnings.ts';
import type { DataRecord } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { locateData } from '../locate-data.ts';
import { findMissedData, type MissedData, type MountStart } from './find-missed-data.ts';

/**
 * A service whose waiting tasks can start on `newNodes` after the change, and could not before. `mounts` are those
 * that hold data.
 */
type WaitingStart = {
  spec: ImpactService;
  /** The tasks that have a node. */
  placed: MountStart['tasks'];
  mounts: StorageMount[];
  waitingCount: number;
  newNodes: NodeObservation[];
};

const limitStep = nextStep('Limit it to the nodes with its data, or move the data first');
const waitingTaskAdvice: DataAdvice = {
  text: `It waits for a node now. ${limitStep.text}`,
  steps: [limitStep],
};

/** A pin works for a single replica whose own data is on one host. */
export const adviseWaitingService = (
  spec: ImpactService,
  replicas: number,
  data: readonly DataRecord[],
  pinHosts: readonly string[] | null,
): DataAdvice => {
  const hostId = data[0]?.hostId;
  const awaited = locateData(spec, { tasks: [], nodes: new Map(), records: data }).filter(
    ({ use, record }) => use === 'AWAITED' && record?.hostId === hostId,
  );
  if (replicas !== 1 || !hostId || awaited.length < data.length || !pinHosts) return waitingTaskAdvice;
  const advice = toPinAdvice(suggestKeepingWithData(spec.name, pinHosts));
  return { ...advice, text: `It waits for a node now. ${advice.text}` };
};

const listWaitingStarts = (
  model: ClusterModel,
  changed: readonly NodeObservation[],
): (WaitingStart & Pick<ServiceModel, 'demands'>)[] =>
  [...model.waitingTasks].flatMap(([service, waitingCount]) => {
    const mounts = service.spec.mounts.filter(({ holdsData }) => holdsData);
    if (isGlobal(service.spec) || mounts.length === 0) return [];
    const isEligible = createEligibilityTest(service.spec);
    const takesTasks = (node: NodeObservation): boolean => isSchedulable(node) && isEligible(node);
    const newNodes = changed.filter((node) => {
      const position = model.positions.get(node.id);
      return position !== undefined && takesTasks(node) && !takesTasks(model.getNode(position));
    });
    if (newNodes.length === 0) return [];
    const { spec, demands, tasks } = service;
    const placed = tasks.map(({ position, slot }) => ({ nodeId: model.getNode(position).id, slot }));
    return [{ spec, demands, placed, mounts, waitingCount, newNodes }];
  });

export const listMissedData = (
  { spec, placed: tasks, mounts, waitingCount, newNodes }: WaitingStart,
  records: readonly DataRecord[],
): MissedData[] => {
  // A node that already has a task counts too: its replica does not miss its data.
  const candidateIds = new Set([
    ...newNodes.map(({ id }) => id),
    ...tasks.flatMap(({ nodeId }) => nodeId ?? []),
  ]);
  const candidates = [...candidateIds].map((id) => ({ id }));
  const maxPerNode = spec.hostPorts?.length ? 1 : spec.maxReplicas || waitingCount;
  return mounts.flatMap((mount) => {
    // If only some tasks fit, the scheduler may choose any of the waiting slots.
    const count = isPerSlot(mount) ? waitingCount : Math.min(waitingCount, maxPerNode * newNodes.length);
    return findMissedData(
      { service: spec, mount, replicas: tasks.length + count, tasks },
      candidates,
      records,
    );
  });
};

/** @param changed the nodes that change, as they are afterwards. */
export const warnAboutWaitingTasks = (
  model: ClusterModel,
  changed: readonly NodeObservation[],
  records: readonly DataRecord[],
): Warning[] => {
  const affected = listWaitingStarts(model, changed).flatMap((start) => {
    const missed = listMissedData(start, records);
    if (missed.length === 0) return [];
    const { spec, demands } = start;
    // A task with reservations or host ports may not fit on the node.
    const isCertain = demands.length === 0 && missed.some((item) => item.isCertain);
    const localData = missed.map(({ record }) => record);
    const pinHosts = model.state.findPinHosts?.(spec.id) ?? null;
    const advice = adviseWaitingService(spec, start.placed.length + start.waitingCount, localData, pinHosts);
    return [{ serviceId: spec.id, name: spec.name, isCertain, localData, advice }];
  });
  return warnAboutEach(
    affected,
    (service) => warnAboutMissedData(service, service.advice),
    'may also start without their data',
  );
};

/** Like `warnAboutWaitingTasks`, after measuring the data. It reads no node unless a task with data can start. */
export const checkWaitingTasks = async (
  dataTracker: DataTracker,
  clusterId: string,
  model: ClusterModel,
  changed: readonly NodeObservation[],
): Promise<Warning[]> => {
  const mounts = listWaitingStarts(model, changed).flatMap((start) => start.mounts);
  if (mounts.length === 0) return [];
  const records = await dataTracker.readDataRecords(clusterId, model.state.nodes, mounts);
  return warnAboutWaitingTasks(model, changed, records);
};
