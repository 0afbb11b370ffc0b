// Removes the pins and holds of a node. Each stays until its service runs there again, because Swarm would otherwise start
// the service on another node, without its data.

import { sh } from '../../../shared/shell-quote.ts';
import {
  listTemporaryChanges,
  type TemporaryChange,
  type TemporaryHold,
  toConstraint,
} from '../../../shared/temporary-changes.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import type { ClusterReader } from '../clusters/observe/read.ts';
import type { Clusters } from '../clusters/registry.ts';
import { hasNotEnded } from '../nodes/tasks.ts';
import type { ServicesDeps } from '../services/deps.ts';
import type { ServiceRead } from '../services/read.ts';
import { removeAllTemporary, retryRead, warnOfLeftover } from '../services/remove-temporary.ts';
import type { Service } from '../services/swarm-service.ts';
import { removeTemporary } from '../services/write-temporary.ts';
import type { GracefulPlan } from './graceful.ts';
import { canReleaseHold } from './holds.ts';

type PinDeps = ServicesDeps & { read: ClusterReader };
/** The node whose maintenance ends. For a manager outage, services on the other nodes were pinned too. */
type PinScope = { nodeId: string; includesOtherNodes: boolean };

export const wayBackHint =
  'within a minute, this shows the way back: skep problems; then start the maintenance again for any remaining nodes';

/** How long a node that is active again may take to start its pinned services. */
const startTimeoutMs = 60_000;

const isActive = (clusters: Clusters, clusterId: string, nodeId: string): boolean => {
  const node = clusters.find(clusterId)?.nodes.get(nodeId);
  return node?.availability === 'ACTIVE' && node.status.state === 'READY';
};

type Pin = { kind: 'PIN'; nodeId: string; operationId: string };

/** Whether the change keeps tasks with their data. */
export const keepsData = (change: TemporaryChange): change is Pin | TemporaryHold =>
  change.kind === 'PIN' || change.kind === 'HOLD';

export const canUnpin = (
  clusters: Clusters,
  clusterId: string,
  change: Pin | TemporaryHold,
  read: Pick<ServiceRead, 'service' | 'tasks'>,
): boolean => {
  const { nodeId } = change;
  if (change.kind === 'HOLD')
    return canReleaseHold(change, read, clusters.find(clusterId)?.nodes.values() ?? []);
  return (
    isActive(clusters, clusterId, nodeId) &&
    read.tasks.filter(
      (task) => task.nodeId === nodeId && task.state === 'RUNNING' && task.desiredState === 'RUNNING',
    ).length >= (read.service.replicas ?? 0)
  );
};

/** Ends the hold of a node that is back as soon as it is full, because it keeps any further replica from starting. */
export const releaseFullHold = async (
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
      (found) => found.kind === 'HOLD' && found.nodeId === nodeId && found.operationId === run.operation.id,
    );
  if (read && change && canUnpin(deps.clusters, clusterId, change, read))
    await removeTemporary(deps, run, { clusterId, serviceId, change, deadline: run.clock.now() });
};

/**
 * Warns of each service that has lost its pin.
 * @returns those of them that have a task on another node.
 */
const findMovedServices = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  pinned: readonly Service[],
  pin: Pin,
): Promise<Service[]> => {
  const moved: Service[] = [];
  for (const { id, name, constraints } of pinned) {
    if (constraints.includes(toConstraint(pin))) continue;
    const message = `a change outside Skep removed the pin of ${name}, so it may run without its data; check it: ${sh`skep service ps ${name}`}`;
    run.warn({ code: 'TEMPORARY_CHANGE_REMOVED', message, target: id });
    const read = await retryRead(run, () => deps.services.one(clusterId, id));
    const isElsewhere = read?.tasks.some(
      (task) => hasNotEnded(task) && task.nodeId && task.nodeId !== pin.nodeId,
    );
    if (read && isElsewhere && read.service.mounts.length > 0) moved.push(read.service);
  }
  return moved;
};

const unpinServices = async (
  deps: PinDeps,
  run: Run,
  clusterId: string,
  services: readonly Service[],
  { nodeId, includesOtherNodes }: PinScope,
): Promise<void> => {
  const isPin = (change: TemporaryChange): change is Pin | TemporaryHold =>
    keepsData(change) &&
    change.operationId === run.operation.id &&
    (includesOtherNodes || change.nodeId === nodeId);
  const findPin = (labels: unknown): Pin | TemporaryHold | undefined =>
    listTemporaryChanges(labels).find(isPin);
  if (!services.some(({ labels, previous }) => findPin(labels) ?? findPin(previous?.labels))) return;
  await run.step('unpin', nodeId, async () => {
    const waiting = new Map<string, { service: Service; pin: Pin | TemporaryHold }>();
    for (const service of services) {
      const pin = findPin(service.labels);
      if (pin) waiting.set(service.id, { service, pin });
    }
    // After a manager outage, the cache may still list a node as Ready that has yet to reconnect.
    await retryRead(run, () => deps.read.fresh(clusterId));
    const poll = async (): Promise<true | null> => {
      for (const [id, { pin }] of waiting) {
        const read = await deps.services.one(clusterId, id).catch(ignoreFailure);
        if (read && canUnpin(deps.clusters, clusterId, pin, read)) waiting.delete(id);
      }
      return (
        [...waiting.values()].every(({ pin }) => !isActive(deps.clusters, clusterId, pin.nodeId)) || null
      );
    };
    await waitFor(run, poll, { timeoutMs: startTimeoutMs, intervalMs: 500 });
    for (const { service, pin } of waiting.values())
      warnOfLeftover(
        run,
        service,
        pin,
        'it stays pinned to the node with its data until it runs there again',
      );
    await removeAllTemporary(deps, run, clusterId, (change, { id }) => isPin(change) && !waiting.has(id));
  });
};

/**
 * Pins that have to stay become warnings.
 * @throws Failure LOCAL_DATA if a service lost its pin and left its node.
 */
export const removePins = async (
  deps: PinDeps,
  run: Run,
  plan: GracefulPlan,
  scope: PinScope,
): Promise<void> => {
  const { clusterId } = plan;
  const services = await retryRead(run, () => deps.services.all(clusterId));
  const moved: Service[] = [];
  for (const [nodeId, pinnedIds] of Object.entries(plan.pins ?? {})) {
    if (pinnedIds.length === 0 || !(scope.includesOtherNodes || nodeId === scope.nodeId)) continue;
    const pin: Pin = { kind: 'PIN', nodeId, operationId: run.operation.id };
    const pinned = services.filter(({ id }) => pinnedIds.includes(id));
    const found = await findMovedServices(deps, run, clusterId, pinned, pin);
    moved.push(...found);
    // After a restart, only these are checked again. The others are about to lose their pin on purpose.
    plan.pins = { ...plan.pins, [nodeId]: found.map(({ id }) => id) };
    await run.persist();
  }
  await unpinServices(deps, run, clusterId, services, scope);
  if (moved.length > 0)
    throw new Failure(
      'LOCAL_DATA',
      `a change outside Skep removed the pin of ${moved.map(({ name }) => name).join(', ')}, which started on another node without its data; the maintained node has its earlier availability`,
      wayBackHint,
    );
};
