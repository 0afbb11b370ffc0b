// Removes the pins of a node. A pin stays until its service runs there again, because Swarm would otherwise start
// the service on another node, without its data.
import {
  listTemporaryChanges,
  type TemporaryChange,
  toConstraint,
} from '../../../shared/temporary-changes.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { ServicesDeps } from '../services/deps.ts';
import type { ServiceRead } from '../services/read.ts';
import { removeAllTemporary, retryRead, warnOfLeftover } from '../services/remove-temporary.ts';
import type { GracefulPlan } from './graceful.ts';

/** How long a node that is active again may take to start its pinned services. */
const startTimeoutMs = 60_000;

const isActive = (clusters: Clusters, clusterId: string, nodeId: string): boolean => {
  const node = clusters.find(clusterId)?.nodes.get(nodeId);
  return node?.availability === 'ACTIVE' && node.status.state === 'READY';
};

export const canUnpin = (
  clusters: Clusters,
  clusterId: string,
  nodeId: string,
  { service, tasks }: Pick<ServiceRead, 'service' | 'tasks'>,
): boolean =>
  isActive(clusters, clusterId, nodeId) &&
  tasks.filter(
    (task) => task.nodeId === nodeId && task.state === 'RUNNING' && task.desiredState === 'RUNNING',
  ).length >= (service.replicas ?? 0);

/** Pins that have to stay become warnings. */
export const removePins = async (
  deps: ServicesDeps,
  run: Run,
  plan: GracefulPlan,
  nodeId: string,
): Promise<void> => {
  const { clusterId } = plan;
  const pin = { kind: 'PIN', nodeId, operationId: run.operation.id } as const;
  const isPin = (change: TemporaryChange): boolean =>
    change.kind === 'PIN' && change.nodeId === nodeId && change.operationId === pin.operationId;
  const services = await retryRead(run, () => deps.services.all(clusterId));
  const pinnedIds = plan.pins?.[nodeId] ?? [];
  for (const { id, name, constraints } of services)
    if (pinnedIds.includes(id) && !constraints.includes(toConstraint(pin))) {
      const message = `a change outside Skep removed the pin of ${name}, so it may run without its data; check it: skep service ps ${name}`;
      run.warn({ code: 'TEMPORARY_CHANGE_REMOVED', message, target: id });
    }
  if (pinnedIds.length > 0) {
    plan.pins = { ...plan.pins, [nodeId]: [] };
    await run.persist();
  }
  const hasPin = (labels: unknown): boolean => listTemporaryChanges(labels).some(isPin);
  if (!services.some(({ labels, previous }) => hasPin(labels) || hasPin(previous?.labels))) return;
  await run.step('unpin', nodeId, async () => {
    const waiting = new Map(
      services.filter(({ labels }) => hasPin(labels)).map((service) => [service.id, service]),
    );
    const poll = async (): Promise<true | null> => {
      for (const id of waiting.keys()) {
        const read = await deps.services.one(clusterId, id).catch(ignoreFailure);
        if (read && canUnpin(deps.clusters, clusterId, nodeId, read)) waiting.delete(id);
      }
      return waiting.size === 0 || !isActive(deps.clusters, clusterId, nodeId) || null;
    };
    await waitFor(run, poll, { timeoutMs: startTimeoutMs, intervalMs: 500 });
    for (const service of waiting.values())
      warnOfLeftover(
        run,
        service,
        pin,
        'it stays pinned to the node with its data until it runs there again',
      );
    await removeAllTemporary(deps, run, clusterId, (change, { id }) => isPin(change) && !waiting.has(id));
  });
};
