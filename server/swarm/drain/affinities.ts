// Removes the affinities and confinements of a node. An affinity is a temporary constraint that keeps a service on one node.
// Each stays until its service runs there again, because Swarm would otherwise start it elsewhere, without its data.

import { sh } from '../../../shared/shell-quote.ts';
import {
  listTemporaryChanges,
  type TemporaryChange,
  type TemporaryConfinement,
  toConstraint,
} from '../../../shared/temporary-changes.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { nextStep, stepView } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { ClusterReader } from '../clusters/observe/read.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { ServicesDeps } from '../services/deps.ts';
import type { ServiceRead } from '../services/read.ts';
import type { Service } from '../services/swarm-service.ts';
import { removeAllTemporary, retryRead, warnOfLeftover } from '../services/temporary/remove-temporary.ts';
import { removeTemporary } from '../services/temporary/write-temporary.ts';
import { hasNotEnded } from '../tasks/tasks.ts';
import { canReleaseConfinement } from './confinement.ts';
import type { GracefulPlan } from './graceful.ts';

type AffinityDeps = ServicesDeps & { read: ClusterReader };
/** The node whose maintenance ends. For a manager outage, services on the other nodes have affinities too. */
type AffinityScope = { nodeId: string; includesOtherNodes: boolean };

export const wayBackHint =
  'within a minute, this shows the way back: skep problems; then start the maintenance again for any remaining nodes';

/** How long a node that is active again may take to start the services that wait for it. */
const startTimeoutMs = 60_000;

const isActive = (clusters: Clusters, clusterId: string, nodeId: string): boolean => {
  const node = clusters.find(clusterId)?.nodes.get(nodeId);
  return node?.availability === 'ACTIVE' && node.status.state === 'READY';
};

type Affinity = { kind: 'AFFINITY'; nodeId: string; operationId: string };

/** Whether the change keeps tasks with their data. */
export const keepsData = (change: TemporaryChange): change is Affinity | TemporaryConfinement =>
  change.kind === 'AFFINITY' || change.kind === 'CONFINEMENT';

export const canRelease = (
  clusters: Clusters,
  clusterId: string,
  change: Affinity | TemporaryConfinement,
  read: Pick<ServiceRead, 'service' | 'tasks'>,
): boolean => {
  const { nodeId } = change;
  if (change.kind === 'CONFINEMENT')
    return canReleaseConfinement(change, read, clusters.find(clusterId)?.nodes.values() ?? []);
  return (
    isActive(clusters, clusterId, nodeId) &&
    read.tasks.filter(
      (task) => task.nodeId === nodeId && task.state === 'RUNNING' && task.desiredState === 'RUNNING',
    ).length >= (read.service.replicas ?? 0)
  );
};

/** Ends the confinement of a node that is back as soon as it is full, because it keeps any further replica from starting. */
export const releaseFullConfinement = async (
  deps: ServicesDeps,
  run: Run,
  { clusterId, heldServices }: GracefulPlan,
  nodeId: string,
  serviceId: string,
): Promise<void> => {
  if (!heldServices?.[nodeId]?.includes(serviceId)) return;
  const read = await deps.services.one(clusterId, serviceId);
  const change = listTemporaryChanges(read?.service.labels)
    .filter(keepsData)
    .find(
      (found) =>
        found.kind === 'CONFINEMENT' && found.nodeId === nodeId && found.operationId === run.operation.id,
    );
  if (read && change && canRelease(deps.clusters, clusterId, change, read))
    await removeTemporary(deps, run, { clusterId, serviceId, change, deadline: run.clock.now() });
};

/**
 * Warns of each service that has lost its affinity.
 * @returns those of them that have a task on another node.
 */
const findMovedServices = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  services: readonly Service[],
  affinity: Affinity,
): Promise<Service[]> => {
  const moved: Service[] = [];
  for (const { id, name, constraints } of services) {
    if (constraints.includes(toConstraint(affinity))) continue;
    const title = `a change outside Skep removed the temporary constraint of ${name}, so it may run without its data`;
    const message = `${title}; check it: ${sh`skep service ps ${name}`}`;
    const nextSteps = [
      nextStep('Check where its tasks run', skep.listTasks(name), stepView('SERVICE', name)),
    ];
    run.warn({ code: 'TEMPORARY_CHANGE_REMOVED', message, title, nextSteps, target: id });
    const read = await retryRead(run, () => deps.services.one(clusterId, id));
    const isElsewhere = read?.tasks.some(
      (task) => hasNotEnded(task) && task.nodeId && task.nodeId !== affinity.nodeId,
    );
    if (read && isElsewhere && read.service.mounts.length > 0) moved.push(read.service);
  }
  return moved;
};

const releaseServices = async (
  deps: AffinityDeps,
  run: Run,
  clusterId: string,
  services: readonly Service[],
  { nodeId, includesOtherNodes }: AffinityScope,
): Promise<void> => {
  const isOwnChange = (change: TemporaryChange): change is Affinity | TemporaryConfinement =>
    keepsData(change) &&
    change.operationId === run.operation.id &&
    (includesOtherNodes || change.nodeId === nodeId);
  const findAffinity = (labels: unknown): Affinity | TemporaryConfinement | undefined =>
    listTemporaryChanges(labels).find(isOwnChange);
  if (!services.some(({ labels, previous }) => findAffinity(labels) ?? findAffinity(previous?.labels)))
    return;
  await run.step('unpin', nodeId, async () => {
    const waiting = new Map<string, { service: Service; affinity: Affinity | TemporaryConfinement }>();
    for (const service of services) {
      const affinity = findAffinity(service.labels);
      if (affinity) waiting.set(service.id, { service, affinity });
    }
    // After a manager outage, the cache may still list a node as Ready that has yet to reconnect.
    await retryRead(run, () => deps.read.fresh(clusterId));
    const poll = async (): Promise<true | null> => {
      for (const [id, { affinity }] of waiting) {
        const read = await deps.services.one(clusterId, id).catch(ignoreFailure);
        if (read && canRelease(deps.clusters, clusterId, affinity, read)) waiting.delete(id);
      }
      return (
        [...waiting.values()].every(({ affinity }) => !isActive(deps.clusters, clusterId, affinity.nodeId)) ||
        null
      );
    };
    await waitFor(run, poll, { timeoutMs: startTimeoutMs, intervalMs: 500 });
    for (const { service, affinity } of waiting.values())
      warnOfLeftover(
        run,
        service,
        affinity,
        'it is kept on the node with its data until it runs there again',
      );
    await removeAllTemporary(
      deps,
      run,
      clusterId,
      (change, { id }) => isOwnChange(change) && !waiting.has(id),
    );
  });
};

/**
 * Affinities that have to stay become warnings.
 * @throws Failure LOCAL_DATA if a service lost its affinity and left its node.
 */
export const removeAffinities = async (
  deps: AffinityDeps,
  run: Run,
  plan: GracefulPlan,
  scope: AffinityScope,
): Promise<void> => {
  const { clusterId } = plan;
  const services = await retryRead(run, () => deps.services.all(clusterId));
  const moved: Service[] = [];
  for (const [nodeId, serviceIds] of Object.entries(plan.pins ?? {})) {
    if (serviceIds.length === 0 || !(scope.includesOtherNodes || nodeId === scope.nodeId)) continue;
    const affinity: Affinity = { kind: 'AFFINITY', nodeId, operationId: run.operation.id };
    const withAffinity = services.filter(({ id }) => serviceIds.includes(id));
    const found = await findMovedServices(deps, run, clusterId, withAffinity, affinity);
    moved.push(...found);
    // After a restart, only these are checked again. The others are about to lose their affinity on purpose.
    plan.pins = { ...plan.pins, [nodeId]: found.map(({ id }) => id) };
    await run.persist();
  }
  await releaseServices(deps, run, clusterId, services, scope);
  if (moved.length > 0)
    throw new Failure(
      'LOCAL_DATA',
      `a change outside Skep removed the temporary constraint of ${moved.map(({ name }) => name).join(', ')}, which started on another node without its data; the maintained node has its earlier availability`,
      wayBackHint,
    );
};
