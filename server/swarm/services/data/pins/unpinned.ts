// Finds the services that have local data and no pin, and decides which of them `skep service pin --all` skips.

import { formatNames } from '../../../../../shared/format-names.ts';
import { followsPin } from '../../../../../shared/service-pins.ts';
import { mutationStep, type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { disposableLabel, formatAnonymousData, needsItsData } from '../../../nodes/impact/local-data.ts';
import { suggestDisposable, suggestKeepingWithData } from '../../../nodes/impact/remedies.ts';
import { toNodeReference } from '../../../nodes/node-reference.ts';
import type { SavedCredentials } from '../../../registries/saved.ts';
import { matchesAllConstraints } from '../../../tasks/constraints.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { getServiceKind } from '../../kinds/service-kind.ts';
import { listTasksWithOlderCredentials } from '../../moved-tasks.ts';
import { toSpecChange } from '../../options.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { type DataPlace, isHome, isLocal } from '../locate-data.ts';
import { listCachedMounts, locateCachedData } from '../service-data.ts';
import { findOpenUpdate } from './rollback-loss.ts';
import { findPinObstacle } from './rules.ts';
import { namesOneNode } from './tie.ts';
import { findSeparatedSharer } from './volume-sharers.ts';

export const pinSkipReasons = {
  DISPOSABLE: { description: 'All of its local data is marked as disposable.' },
  TIED_TO_NODE: { description: 'A constraint names one node.' },
  PERIODIC: { description: 'It is a periodic or one-time service, or a job.' },
  SEVERAL_REPLICAS: { description: 'A pin would limit its replicas and its update order.' },
  WOULD_RESTART: { description: 'A pin could replace its task, or interrupt its update.' },
  NOT_PINNABLE: { description: 'Skep cannot choose a host, or a pin would keep none of its data.' },
} as const;

export type UnpinnedService = {
  service: CachedService;
  /** The homes of its local data. */
  places: readonly DataPlace[];
  skipReason: keyof typeof pinSkipReasons | null;
  /** Whether Docker could start the service without data that it needs. */
  isAtRisk: boolean;
  message: string;
  /** A risk that remains with a pin. */
  note?: string;
  nextSteps: readonly NextStep[];
};

export type UnpinnedDeps = {
  state: SwarmState;
  dataTracker: DataTracker;
  registries: { list(clusterId: string): readonly SavedCredentials[] };
};

export const mayNeedPin = (service: CachedService): boolean =>
  service.mounts.length > 0 && !service.mode.startsWith('GLOBAL') && !followsPin(service);

/** Returns the step that ties a service to the nodes with its data, if it cannot have a pin. */
export const suggestConstraint = (
  { nodes }: Cluster,
  { name, mode, constraints }: CachedService,
  homes: readonly NodeObservation[],
): NextStep => {
  const [home, other] = homes;
  if (!home || other || mode !== 'REPLICATED' || !matchesAllConstraints(constraints, home))
    return nextStep(`Add a constraint that keeps ${name} on the nodes with its data`);
  const isUnique = toNodeReference(home, nodes) === home.hostname;
  return nextStep(
    `Add a constraint that keeps ${name} on ${home.hostname}, also to its stack file. A service that ends by itself may then run once`,
    skep.addConstraint(name, isUnique ? `node.hostname==${home.hostname}` : `node.id==${home.id}`),
  );
};

const assess = (
  deps: UnpinnedDeps,
  cluster: Cluster,
  read: { service: CachedService; tasks: Task[] },
  places: readonly DataPlace[],
  ignoresTie: boolean,
): UnpinnedService => {
  const { service } = read;
  const { name, image, labels, replicas } = service;
  const toResult = (skipReason: UnpinnedService['skipReason'], detail: string, ...nextSteps: NextStep[]) => ({
    service,
    places,
    skipReason,
    isAtRisk: skipReason !== 'TIED_TO_NODE' && places.length > 0,
    message: `${name} ${detail}`,
    nextSteps,
  });
  if (places.some(({ move }) => move !== null)) {
    const step = nextStep(`Choose which data ${name} keeps`, skep.listProblems());
    return toResult('WOULD_RESTART', 'runs on another node than the one with its data', step);
  }
  const tie = service.constraints.find((text) => namesOneNode(cluster, text));
  if (tie && !ignoresTie) return toResult('TIED_TO_NODE', `is already tied to one node by ${tie}`);

  const nodeIds = [...new Set(places.map(({ nodeId }) => nodeId))];
  const nodes = nodeIds.flatMap((id) => cluster.nodes.get(id) ?? []);
  const isLocated = nodes.length > 0 && nodes.length === nodeIds.length;
  const obstacle = findPinObstacle(read, nodes);
  const keepStep =
    isLocated && !obstacle
      ? mutationStep(`Pin ${name} anyway`, skep.pinService(name))
      : suggestConstraint(cluster, service, isLocated ? nodes : []);
  const { kind } = getServiceKind(read);
  if (kind !== 'server')
    return toResult('PERIODIC', kind === 'once' ? 'is a one-time service' : 'is periodic', keepStep);
  if ((replicas ?? 0) > 1) {
    const steps = obstacle?.details.nextSteps ?? [keepStep];
    return toResult('SEVERAL_REPLICAS', `has ${replicas} replicas`, ...steps, suggestDisposable(service));
  }
  if (!isLocated || nodes.length > 1) {
    const step = nextStep('Name the host', skep.pinService(name, ['HOST']));
    const detail = isLocated ? `has data on ${nodes.length} nodes` : 'has no known data on a current node';
    return toResult('NOT_PINNABLE', detail, step);
  }
  if (obstacle)
    return toResult(
      'NOT_PINNABLE',
      `cannot be pinned: ${obstacle.message}`,
      ...(obstacle.details.nextSteps ?? [keepStep]),
    );
  const sharer = findSeparatedSharer(deps, cluster, service.id, places);
  if (sharer)
    return toResult(
      'NOT_PINNABLE',
      `has the volume ${sharer.copy.source} on ${nodes[0]?.hostname}, but ${sharer.name} uses a volume of that name on ${sharer.copy.hostname}`,
      mutationStep(`If each service needs only its own copy, pin ${name} where it is`, skep.pinService(name)),
      nextStep(
        'If they must share the data, pin both to the host with the copy that you want to keep',
        skep.pinService(name, ['HOST']),
      ),
    );
  const openUpdate = findOpenUpdate(read);
  if (openUpdate) {
    const step = nextStep(
      `Pin ${name} when the update has completed or is rolled back`,
      skep.pinService(name),
    );
    return toResult('WOULD_RESTART', `cannot be pinned yet: ${openUpdate.message}`, step);
  }
  const stored = { spec: toSpecChange({ image, labels }) };
  if (listTasksWithOlderCredentials({ ...read, stored }, deps.registries.list(cluster.id)).length > 0)
    return toResult(
      'WOULD_RESTART',
      'may restart, because its registry credentials may have changed since its task started',
      keepStep,
    );
  return toResult(null, `has data on ${nodes[0]?.hostname} and no pin`, suggestKeepingWithData(name));
};

/**
 * Returns null if the service is pinned or global, or mounts no local data.
 * @param ignoresTie assesses a service that its own constraint ties to one node like any other.
 */
export const findUnpinnedData = (
  deps: UnpinnedDeps,
  cluster: Cluster,
  service: CachedService,
  tasks: readonly Task[],
  ignoresTie = false,
): UnpinnedService | null => {
  if (!mayNeedPin(service)) return null;
  const homes = locateCachedData(deps, cluster, service, tasks).filter(isHome);
  if (homes.length > 0 && !homes.some(isLocal)) return null;
  if (homes.length > 0 || needsItsData({ mounts: listCachedMounts(service, tasks) }))
    return assess(deps, cluster, { service, tasks: [...tasks] }, homes.filter(isLocal), ignoresTie);
  const labels = service.labels.filter(({ key }) => key !== disposableLabel);
  if (!needsItsData({ mounts: listCachedMounts({ ...service, labels }, tasks) })) return null;
  const message = `${service.name} has only disposable data`;
  return { service, places: [], skipReason: 'DISPOSABLE', isAtRisk: false, message, nextSteps: [] };
};

/** A pin cannot keep an anonymous volume, but it is still useful for the service's other data. */
export const noteAnonymousData = (
  { dataTracker }: UnpinnedDeps,
  service: CachedService,
  unpinned: UnpinnedService | null,
): UnpinnedService | null => {
  const { clusterId, id, name } = service;
  const volumes = dataTracker
    .listOfService(clusterId, id)
    .filter(
      ({ role, taskId, isEmpty, isExempt }) =>
        role === 'ANONYMOUS' && taskId && isEmpty === false && !isExempt,
    );
  if (volumes.length === 0) return unpinned;
  const message = `${name} ${followsPin(service) ? 'is already pinned' : 'has no data that a pin can keep'}`;
  return {
    ...(unpinned ?? { service, places: [], skipReason: 'NOT_PINNABLE', message, nextSteps: [] }),
    isAtRisk: true,
    note: `${name} loses its ${formatNames(volumes.map(formatAnonymousData), 3)} with every new task, also with a pin. Copy that data to a named volume, and mount the volume at the same path`,
  };
};

/** Uses the cached services and tasks. The result is sorted by name. */
export const listUnpinnedServices = (deps: UnpinnedDeps, cluster: Cluster): UnpinnedService[] =>
  deps.state
    .services(cluster.id)
    .flatMap(
      (service) => findUnpinnedData(deps, cluster, service, deps.state.tasks(cluster.id, service.id)) ?? [],
    );
