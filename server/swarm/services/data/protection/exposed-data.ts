// Finds the services that a request lets start on a node without their data. Unlike the predictions, it follows no
// task: it compares where a service may run with where its data is. So Down nodes count, and a service needs no task.

import { isDeepStrictEqual } from 'node:util';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { warnAboutEach } from '../../../../operations/task-effect.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import { formatNextStep, nextStep } from '../../../../platform/next-step.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import {
  buildClusterModel,
  createEligibilityTest,
  isSchedulable,
} from '../../../nodes/impact/cluster-model.ts';
import { createObstacleFinder } from '../../../nodes/impact/obstacles.ts';
import { suggestKeepingWithData } from '../../../nodes/impact/remedies.ts';
import type { ImpactService } from '../../../nodes/impact/state.ts';
import { isGlobal } from '../../../nodes/impact/state.ts';
import type { DataAdvice } from '../../../nodes/impact/warnings.ts';
import { toPinAdvice, warnAboutMissedData } from '../../../nodes/impact/warnings.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { hasNotEnded, isEnding } from '../../../tasks/tasks.ts';
import { getCachedImpactState } from '../../impact-state.ts';
import { getServiceKind, isScheduled } from '../../kinds/service-kind.ts';
import type { ReadServices } from '../../read.ts';
import type { CachedService } from '../../state.ts';
import type { DataPlace } from '../locate-data.ts';
import { isHome } from '../locate-data.ts';
import { findPinHosts } from '../pins/offer.ts';
import { suggestConstraint } from '../pins/unpinned.ts';
import { locateCachedData } from '../service-data.ts';
import type { LocalDataDeps } from '../warnings/local-data-warnings.ts';
import type { ClusterState, Transition } from './cluster-states.ts';
import { gainsRoom, getServiceIn, mayAffect } from './cluster-states.ts';
import { hasRoom } from './free-room.ts';

export type ExposureDeps = LocalDataDeps & { hosts: Hosts; services: Pick<ReadServices, 'one'> };

type ServiceWithPlaces = {
  service: CachedService;
  tasks: readonly Task[];
  places: readonly DataPlace[];
  isScheduled: boolean;
};

/** `nodes` may get a task although they lack `data`. `isCertain` means that no node with that data may get it. */
type Exposure = { nodes: NodeObservation[]; data: DataPlace[]; isCertain: boolean };

const noExposure: Exposure = { nodes: [], data: [], isCertain: false };

const isOn = ({ nodeId, record }: DataPlace, { id }: NodeObservation): boolean =>
  nodeId === id || record?.hostId === id;

/** Each task of a global service has data of its own, so the service loses its data only with its last such node. */
const findGlobalExposure = (eligible: NodeObservation[], data: DataPlace[]): Exposure =>
  eligible.some((node) => data.some((place) => isOn(place, node)))
    ? noExposure
    : { nodes: eligible.filter(({ availability }) => availability === 'ACTIVE'), data, isCertain: true };

const findExposure = (
  state: ClusterState,
  { service, tasks, places, isScheduled }: ServiceWithPlaces,
): Exposure => {
  const spec = getServiceIn(state, service, tasks);
  const isNeeded = ({ mount, content }: DataPlace): boolean =>
    content === 'DATA' &&
    (spec?.mounts.some(({ source, holdsData }) => holdsData && source === mount) ?? false);
  const data = places.filter(isNeeded);
  if (!spec || data.length === 0) return noExposure;
  const eligible = [...state.nodes.values()].filter(createEligibilityTest(spec));
  if (isGlobal(spec)) return findGlobalExposure(eligible, data);

  const startsTasks = isScheduled || (state.services.get(service.id)?.startsTasks ?? false);
  const isReplaced = spec.restarts !== 'NEVER' && getServiceKind({ service, tasks }).kind === 'server';
  const isWaiting = tasks.some((task) => task.nodeId === null && hasNotEnded(task) && !isEnding(task));
  if (!(startsTasks || isReplaced || isWaiting) || (spec.slotCount === 0 && !isScheduled)) return noExposure;

  const allowed = eligible.filter(({ availability }) => availability === 'ACTIVE');
  const keepsTask = ({ nodeId, tasks: users }: DataPlace): boolean => {
    const node = state.nodes.get(nodeId);
    if (startsTasks || users.length === 0 || !node || node.status.state === 'DOWN') return false;
    if (node.availability !== 'PAUSE') return allowed.includes(node);
    // Swarm enforces constraints on a paused node only when an update of the service changes them.
    return eligible.includes(node) || isDeepStrictEqual(spec.constraints, service.constraints);
  };
  const vacant = data.filter((place) => !keepsTask(place));
  if (vacant.length === 0) return noExposure;
  const homes = vacant.map((place) => allowed.find((node) => isOn(place, node)));
  const canStartAtHome = homes.every((node) => node && isSchedulable(node));
  // Further replicas are expected to start empty.
  if (canStartAtHome && (spec.slotCount ?? 1) > new Set(data.map(({ nodeId }) => nodeId)).size)
    return noExposure;
  const nodes = allowed
    .filter((node) => !places.some((place) => isOn(place, node)))
    // A task that can start now does not wait for a node to return.
    .filter((node) => isSchedulable(node) || isScheduled || !canStartAtHome);
  return { nodes, data: vacant, isCertain: homes.every((node) => !node) };
};

/** Returns the exposure with only the nodes that the request adds to the risk. */
const findAddedExposure = (transition: Transition, subject: ServiceWithPlaces): Exposure => {
  const { before, after } = transition;
  const [old, exposure] = [findExposure(before, subject), findExposure(after, subject)];
  if (old.nodes.length === 0 || (exposure.isCertain && !old.isCertain)) return exposure;
  // The runs of such a service already start on any of several nodes.
  if (subject.isScheduled && !exposure.isCertain) return noExposure;
  const isAdded = ({ id }: NodeObservation): boolean =>
    !old.nodes.some((node) => node.id === id) || gainsRoom(transition, subject.service.id, id);
  return { ...exposure, nodes: exposure.nodes.filter(isAdded) };
};

/** Returns null for a service that has left its data already, because nothing may block its way back. */
const withPlaces = (
  deps: ExposureDeps,
  cluster: Cluster,
  service: CachedService,
): ServiceWithPlaces | null => {
  const tasks = deps.state.tasks(cluster.id, service.id);
  const all = locateCachedData(deps, cluster, service, tasks);
  if (all.some(({ move, use, tasks: users }) => move !== null || (use === 'STALE' && users.length > 0)))
    return null;
  const read = { service, tasks };
  const holdsItsData = (place: DataPlace): boolean => {
    // Only a record shows that the folder of a global service is not network storage or a socket.
    if (isGlobal(service)) return place.kind === 'VOLUME' && (isHome(place) || place.use === 'SCALED_AWAY');
    return isHome(place) || (place.use === 'CANDIDATE' && isScheduled(read));
  };
  return { ...read, places: all.filter(holdsItsData), isScheduled: isScheduled(read) };
};

/** Leaves out the nodes that are up, but would reject the task or have no room for it. */
const selectFittingNodes = async (
  { state, workload }: ExposureDeps,
  cluster: Cluster,
  spec: ImpactService,
  { nodes, data }: Exposure,
  { room }: Transition,
): Promise<NodeObservation[]> => {
  const places = data.flatMap(({ nodeId, slot }) => {
    const node = cluster.nodes.get(nodeId);
    return node ? [{ node, slot }] : [];
  });
  const isUp = (node: NodeObservation): boolean =>
    cluster.nodes.has(node.id) && node.status.state === 'READY';
  const cached = await getCachedImpactState(state, cluster);
  const queried = [...nodes.filter(isUp), ...places.map(({ node }) => node)];
  const resources = await workload.readResources({ nodes: queried, tasks: cached.tasks }, [spec]);
  const model = await buildClusterModel(cached);
  const findObstacle = createObstacleFinder(spec, places, resources);
  const fits = ({ id }: NodeObservation): boolean =>
    room?.after.get(spec.id)?.has(id) || hasRoom(model, spec, id);
  return nodes.filter(
    (node) => !isUp(node) || (fits(node) && findObstacle?.(node, resources.get(node.id))?.kind !== 'MISSING'),
  );
};

const adviseOnExposure = (
  deps: ExposureDeps,
  cluster: Cluster,
  { service }: ServiceWithPlaces,
  { data }: Exposure,
): DataAdvice => {
  const pinHosts = findPinHosts(deps, cluster, service.id);
  if (pinHosts) return toPinAdvice(suggestKeepingWithData(service.name, pinHosts));
  const homes = [...new Set(data.flatMap(({ nodeId }) => cluster.nodes.get(nodeId) ?? []))];
  const step = isGlobal(service)
    ? nextStep(`Keep ${service.name} on a node with its data, or copy the data first`)
    : suggestConstraint(cluster, service, homes);
  return { text: formatNextStep(step), steps: [step] };
};

const findExposedService = async (
  deps: ExposureDeps,
  cluster: Cluster,
  transitions: readonly Transition[],
  service: CachedService,
) => {
  // The cache may lack a task that has just started on its data. This read updates it; if it fails, the cache decides.
  await deps.services.one(cluster.id, service.id).catch(ignoreFailure);
  const findAll = () => {
    const subject = withPlaces(deps, cluster, service);
    return transitions.flatMap((transition) => {
      const exposure = subject ? findAddedExposure(transition, subject) : noExposure;
      const spec = subject && getServiceIn(transition.after, service, subject.tasks);
      return subject && spec && exposure.nodes.length > 0 ? [{ subject, spec, exposure, transition }] : [];
    });
  };
  const unused = findAll().flatMap(({ exposure }) => exposure.data.filter(({ tasks }) => tasks.length === 0));
  // A volume that no task uses may be empty.
  await deps.dataTracker.readDataRecords(
    cluster.id,
    [...new Set(unused.flatMap(({ nodeId }) => cluster.nodes.get(nodeId) ?? []))],
    unused,
  );
  for (const { subject, spec, exposure, transition } of findAll()) {
    const nodes = await selectFittingNodes(deps, cluster, spec, exposure, transition);
    if (nodes.length === 0) continue;
    const isCertain = exposure.isCertain && nodes.some(isSchedulable);
    const advice = adviseOnExposure(deps, cluster, subject, exposure);
    return { serviceId: service.id, name: service.name, isCertain, localData: exposure.data, advice };
  }
  return null;
};

/** @param skippedIds the services that the request settles, or about which a prediction warns already. */
export const warnAboutExposedData = async (
  deps: ExposureDeps,
  cluster: Cluster,
  transitions: readonly Transition[],
  skippedIds: ReadonlySet<string | null>,
): Promise<Warning[]> => {
  const candidates = await mapInSlices(deps.state.services(cluster.id), (service) => {
    if (service.mounts.length === 0 || service.mode.endsWith('_JOB') || skippedIds.has(service.id)) return [];
    const relevant = transitions.filter((transition) => mayAffect(transition, service));
    const subject = relevant.length > 0 && withPlaces(deps, cluster, service);
    return subject && relevant.some((transition) => findAddedExposure(transition, subject).nodes.length > 0)
      ? [service]
      : [];
  });
  const exposed = [];
  for (const service of candidates.flat())
    exposed.push(await findExposedService(deps, cluster, transitions, service));
  return warnAboutEach(
    exposed.filter((service) => service !== null),
    (service) => warnAboutMissedData(service, service.advice),
    'may also start without their data',
  );
};
