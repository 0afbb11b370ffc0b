// Finds the services whose tasks are spread unevenly, and decides which of them can be rebalanced.

import { wholeCluster } from '../../../../shared/grants.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import type { Actor } from '../../../audit/actor.ts';
import { needsPermission } from '../../../operations/needs-permission.ts';
import type { Warning } from '../../../operations/operation.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterReader } from '../../../swarm/clusters/observe/read.ts';
import {
  buildClusterModel,
  type ClusterModel,
  type ServiceModel,
} from '../../../swarm/nodes/impact/cluster-model.ts';
import { selectAnonymousData } from '../../../swarm/nodes/impact/data-risks.ts';
import {
  findLocalData,
  formatAnonymousData,
  formatLocalData,
} from '../../../swarm/nodes/impact/local-data.ts';
import type { WorkloadReader } from '../../../swarm/nodes/workload.ts';
import type { ServicesDeps } from '../../../swarm/services/deps.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { getRolloutStatus } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import {
  assertAgentsCanWrite,
  authorizeTemporary,
} from '../../../swarm/services/temporary/authorize-temporary.ts';
import { findUnfinishedUpdate, isUpdateRunning } from '../../../swarm/services/update-status.ts';
import { getAttribute } from '../../../swarm/tasks/constraints.ts';
import { countFreeSlots } from '../../../swarm/tasks/placement.ts';
import { type NodeSpread, predictMoves } from './spread.ts';

export type RebalanceDeps = ServicesDeps & { workload: WorkloadReader; read: ClusterReader };

export type UnevenService = {
  id: string;
  name: string;
  replicas: number;
  spread: readonly NodeSpread[];
  moves: number;
  /** Why the service is left as it is, or null if it can be rebalanced. */
  skipReason: string | null;
};

/** @throws Failure FORBIDDEN, or NOT_ALLOWED if no manager's agent is new enough and may change services. */
export const assertCanRebalance = (deps: ServicesDeps, { id }: Pick<Cluster, 'id'>, actor: Actor): void => {
  if (!deps.authorize(actor, 'service:write', wholeCluster(id)))
    throw needsPermission(deps, actor, wholeCluster(id), 'rebalancing', 'service:write');
  assertAgentsCanWrite(deps, id);
};

const getSpread = (
  model: ClusterModel,
  { spec, replicas }: ServiceModel,
  { preferences }: Service,
): NodeSpread[] =>
  [...new Set([...model.getEligible(spec), ...replicas.keys()])].flatMap((position) => {
    const [node, capacity] = [model.getNode(position), model.capacities[position]];
    return {
      nodeId: node.id,
      hostname: node.hostname,
      groups: preferences.map((key) => getAttribute(node, key) ?? ''),
      tasks: replicas.get(position) ?? 0,
      freeSlots: capacity ? countFreeSlots(spec, spec.id, capacity) : 0,
    };
  });

/** Swarm chooses the destination, so an obstacle on any possible one counts. */
const findStorageReason = (model: ClusterModel, service: ServiceModel): string | null => {
  const [data] = service.tasks.flatMap(({ position, slot }) => {
    const node = model.getNode(position);
    return findLocalData({ service: service.spec, node, slot }, model.state.resources.get(node.id));
  });
  if (data) return `it has local data (${formatLocalData(data)})`;
  const [anonymous] = selectAnonymousData(model.state.anonymousData, service.spec);
  if (anonymous) return `it has local data (${formatAnonymousData(anonymous)})`;
  if (service.spec.clusterVolumes.length > 0) return 'its cluster volume may not be usable on other nodes';
  const holdsData = service.spec.mounts.some((mount) => mount.holdsData);
  const obstacles = model.getObstacles(service);
  for (const position of model.getEligible(service.spec)) {
    const obstacle = model.schedulable[position] ? obstacles?.find(position) : null;
    const { hostname } = model.getNode(position);
    if (obstacle && obstacle.kind !== 'UNKNOWN') return `${hostname} lacks ${obstacle.subject}`;
    if (obstacle && holdsData) return `${obstacle.subject} could not be checked on ${hostname}`;
  }
  return null;
};

const findStateReason = (read: ServiceRead): string | null => {
  if (/\{\{[^}]*\.Task\.Slot\b/.test(JSON.stringify(read.stored.spec.TaskTemplate)))
    return 'its tasks depend on their slot numbers, which would change';
  if (listTemporaryChanges(read.stored.spec.Labels).length > 0)
    return 'another operation is moving its tasks';
  if (isUpdateRunning(read)) return 'it is being updated';
  const { running, desired } = getRolloutStatus(read);
  return (
    findUnfinishedUpdate(read)?.message ??
    (running.length === desired ? null : `only ${running.length} of its ${desired} tasks run`)
  );
};

/**
 * Reads the cluster. Only a replicated server with several replicas can be uneven.
 * @param serviceIds limits the result to these services.
 */
export const findUnevenServices = async (
  deps: RebalanceDeps,
  clusterId: string,
  actor: Actor,
  serviceIds?: readonly string[],
): Promise<UnevenService[]> => {
  const { nodes } = await deps.read.fresh(clusterId);
  const [state, services] = await Promise.all([
    deps.workload.readImpactState(clusterId, nodes, []),
    deps.services.all(clusterId),
  ]);
  const specModel = await buildClusterModel(state);
  const candidates = services.filter(
    ({ id, mode, replicas }) =>
      mode === 'REPLICATED' && (replicas ?? 0) > 1 && (serviceIds?.includes(id) ?? true),
  );
  const uneven = (
    await mapInSlices(candidates, (service) => {
      const found = specModel.services.get(service.id);
      const spread = found ? getSpread(specModel, found, service) : [];
      const { moves } = predictMoves(spread);
      return found && moves > 0 ? [{ spec: found.spec, spread, moves }] : [];
    })
  ).flat();
  const specs = uneven.map(({ spec }) => spec);
  const model = await buildClusterModel({
    ...state,
    resources: await deps.workload.readResources(state, specs),
  });
  const result: UnevenService[] = [];
  for (const { spec, spread, moves } of uneven) {
    const [read, service] = [await deps.services.one(clusterId, spec.id), model.services.get(spec.id)];
    if (!read || !service || getServiceKind(read).kind !== 'server') continue;
    const refusal = await authorizeTemporary(deps, actor, clusterId, read).catch(catchFailure);
    const skipReason =
      findStorageReason(model, service) ??
      findStateReason(read) ??
      (refusal instanceof Failure ? refusal.message : null);
    result.push({
      id: spec.id,
      name: spec.name,
      replicas: read.service.replicas ?? 0,
      spread,
      moves,
      skipReason,
    });
  }
  return result;
};

const maxListedNodes = 5;

/** Returns a text such as `w1: 3, w2: 1`, fullest nodes first. */
const formatSpread = (spread: readonly NodeSpread[]): string => {
  const used = spread.filter(({ tasks }) => tasks > 0).toSorted((a, b) => b.tasks - a.tasks);
  const listed = used.slice(0, maxListedNodes).map(({ hostname, tasks }) => `${hostname}: ${tasks}`);
  const more = used.length - listed.length;
  return `${listed.join(', ')}${more > 0 ? `, and ${more} more nodes` : ''}`;
};

export const toSkipWarning = ({ id, name }: Pick<UnevenService, 'id' | 'name'>, reason: string): Warning => ({
  code: 'NOT_REBALANCED',
  message: `${name} stays uneven: ${reason}`,
  target: id,
});

export const toWarning = (service: UnevenService): Warning => {
  const { id, name, replicas, spread, moves, skipReason } = service;
  if (skipReason !== null) return toSkipWarning(service, skipReason);
  return {
    code: 'EXTRA_REPLICA',
    message: `${name} (${formatSpread(spread)}) runs ${replicas + 1} replicas instead of ${replicas} while ${moves === 1 ? '1 task moves' : `${moves} tasks move`}`,
    target: id,
  };
};
