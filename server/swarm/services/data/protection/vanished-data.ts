// Finds the services that a request would start although their volume was deleted outside Skep.

import { formatNames } from '../../../../../shared/format-names.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { listSubjects, type RequestedState } from '../../../../operations/task-effect.ts';
import { formatSubject, serviceSubject } from '../../../../platform/finding.ts';
import { formatNextStep, mutationStep } from '../../../../platform/next-step.ts';
import { chain } from '../../../../platform/steps/command.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { createEligibilityTest } from '../../../nodes/impact/cluster-model.ts';
import { formatLocalData, isPerSlot } from '../../../nodes/impact/local-data.ts';
import { type ImpactService, isGlobal, toImpactService } from '../../../nodes/impact/state.ts';
import { hasNotEnded, isEnding, isRunning, type Task } from '../../../tasks/tasks.ts';
import type { DataRecord } from '../inventory/record.ts';
import { findVolumeMount, isExpectedVolume, keepsDataInVolume } from '../inventory/vanished-volumes.ts';
import { type ClusterState, gainsRoom, getServiceIn, mayAffect, type Transition } from './cluster-states.ts';
import type { UsedDataDeps } from './used-data.ts';

/** Returns the nodes on which a task may start that expects this volume. */
const listStartNodes = (
  { nodes }: Pick<ClusterState, 'nodes'>,
  spec: ImpactService | null,
  tasks: readonly Task[],
  record: DataRecord,
): NodeObservation[] => {
  const mount = spec && findVolumeMount(spec.mounts, record);
  if (!spec || !mount || !keepsDataInVolume(mount) || spec.mode.endsWith('_JOB')) return [];
  const listAllowed = (): NodeObservation[] =>
    [...nodes.values()]
      .filter(({ availability }) => availability === 'ACTIVE')
      .filter(createEligibilityTest(spec));
  if (isGlobal(spec)) return listAllowed().filter(({ id }) => id === record.nodeId || id === record.hostId);
  const replicas = spec.slotCount ?? 1;
  const running = tasks.filter(
    (task) => isRunning(task) && nodes.get(task.nodeId ?? '')?.status.state !== 'DOWN',
  );
  const hasSlot =
    (record.slot ?? 1) <= replicas ||
    tasks.some((task) => task.slot === record.slot && hasNotEnded(task) && !isEnding(task));
  return replicas > running.length && (hasSlot || !isPerSlot(mount)) ? listAllowed() : [];
};

type Request = { transitions: readonly Transition[]; newServices: RequestedState['newServices'] };

/** Returns the records whose service gets a task, or a further node for a waiting one, because of the request. */
const selectStarted = async (
  { state }: UsedDataDeps,
  cluster: Cluster,
  { transitions, newServices = [] }: Request,
  records: readonly DataRecord[],
): Promise<DataRecord[]> => {
  const created = new Map(newServices.map((spec) => [spec.Name, spec]));
  const isStarted = (record: DataRecord, transition: Transition): boolean => {
    const { before, after } = transition;
    const newSpec = created.get(record.serviceName ?? '');
    if (newSpec) return listStartNodes(after, toImpactService('', newSpec), [], record).length > 0;
    const service = state.service(cluster.id, record.serviceName ?? '');
    if (!service || !mayAffect(transition, service)) return false;
    const tasks = state.tasks(cluster.id, service.id);
    // Docker deletes no volume that a container uses.
    if (!record.vanished && tasks.some((task) => task.nodeId === record.nodeId && isRunning(task)))
      return false;
    const [oldSpec, spec] = [getServiceIn(before, service, tasks), getServiceIn(after, service, tasks)];
    const change = after.services.get(service.id);
    const startsTasks = change !== before.services.get(service.id) && change?.startsTasks;
    const oldIds = new Set(listStartNodes(before, oldSpec, tasks, record).map(({ id }) => id));
    return listStartNodes(after, spec, tasks, record).some(
      ({ id }) => startsTasks || !oldIds.has(id) || gainsRoom(transition, service.id, id),
    );
  };
  const selected = await mapInSlices(records, (record) =>
    transitions.some((transition) => isStarted(record, transition)) ? [record] : [],
  );
  return selected.flat();
};

/** All services share one warning, so that one command gets a stack through that was reset on purpose. */
const toWarning = ({ state }: UsedDataDeps, cluster: Cluster, vanished: readonly DataRecord[]): Warning => {
  const names = [...new Set(vanished.map(({ serviceName }) => serviceName ?? ''))].sort();
  const subjects = listSubjects(
    names.map((name) => ({ name, serviceId: state.service(cluster.id, name)?.id ?? null })),
    (service) => {
      const volumes = vanished.filter(({ serviceName }) => serviceName === service.name).map(formatLocalData);
      const verb = volumes.length === 1 ? 'was' : 'were';
      const detail = `starts without its data, because the ${formatNames(volumes, 3)} ${verb} deleted`;
      return serviceSubject(service, detail);
    },
  );
  const step = mutationStep(
    'To start empty, or on a backup that you have restored, give up the deleted data',
    chain(...names.map((name) => skep.acceptMove(name))),
  );
  return {
    code: 'LOCAL_DATA',
    dataRisk: 'STARTS_WITHOUT_DATA',
    message: [...subjects.map(formatSubject), formatNextStep(step)].join('. '),
    target: names.length === 1 ? (subjects[0]?.id ?? names[0] ?? null) : null,
    title: `${formatNames(names, 3)} would start without ${names.length === 1 ? 'its' : 'their'} data`,
    subjects,
    nextSteps: [step],
  };
};

/** Scans the hosts of the unused volumes first. A host that cannot be read counts as still having them. */
export const warnAboutVanishedData = async (
  deps: UsedDataDeps,
  cluster: Cluster,
  request: Request,
): Promise<Warning[]> => {
  const { dataTracker } = deps;
  const expected = dataTracker.listInCluster(cluster.id).filter(isExpectedVolume);
  const listVanished = (): DataRecord[] =>
    dataTracker.listVanished(cluster.id).filter(({ vanished }) => !vanished?.hasStarted);
  const needed = await selectStarted(deps, cluster, request, [...expected, ...listVanished()]);
  if (needed.length === 0) return [];
  const nodes = new Set(needed.flatMap(({ nodeId }) => cluster.nodes.get(nodeId) ?? []));
  await dataTracker.refresh(cluster.id, [...nodes], () => false);
  const vanished = await selectStarted(deps, cluster, request, listVanished());
  return vanished.length === 0 ? [] : [toWarning(deps, cluster, vanished)];
};
