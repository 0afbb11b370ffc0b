// Rebalances services one task at a time, for `rebalanceCluster` and at the end of a maintenance.

import { sh } from '../../../../shared/shell-quote.ts';
import { listTemporaryChanges, type TemporaryReplica } from '../../../../shared/temporary-changes.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { waitForKnownNodes } from '../../../swarm/drain/await-known-nodes.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { releaseServiceLocks } from '../../../swarm/services/temporary/repeat-write.ts';
import { removeTemporary } from '../../../swarm/services/temporary/write-temporary.ts';
import { moveTask } from './move-task.ts';
import {
  findUnevenServices,
  type RebalanceDeps,
  toSkipWarning,
  toWarning,
  type UnevenService,
} from './plan.ts';
import { isMoreEven } from './spread.ts';

/** `deadlineSeconds` applies to each task that moves. */
export type RebalanceOptions = { clusterId: string; deadlineSeconds: number };
type ServiceRef = { id: string; name: string };

/** Only the lock's holder adds replicas, so any that it finds were left by an interruption or a failure. */
export const getRebalanceLock = (clusterId: string): string => `rebalance:${clusterId}`;

const findExtraReplica = ({ labels }: Pick<Service, 'labels'>): TemporaryReplica | undefined =>
  listTemporaryChanges(labels).find((change) => change.kind === 'REPLICA');

/** @returns why the service stays uneven, or null. */
const spreadTasks = async (
  deps: RebalanceDeps,
  run: Run,
  { clusterId, deadlineSeconds }: RebalanceOptions,
  { id: serviceId, name }: ServiceRef,
  updateStep: UpdateStep,
): Promise<string | null> => {
  const move = (change: TemporaryReplica): Promise<string[]> =>
    moveTask(deps, run, { clusterId, serviceId, name, change, deadlineSeconds }, updateStep);
  const findUneven = async (): Promise<UnevenService | undefined> => {
    await waitForKnownNodes(deps, run, clusterId);
    return (
      await retryRead(run, () => findUnevenServices(deps, clusterId, run.operation.actor, [serviceId]))
    )[0];
  };
  const read = await retryRead(run, () => deps.services.one(clusterId, serviceId));
  const leftover = read && findExtraReplica(read.service);
  // Only the previous spec has it if the server stopped between the two writes of its removal.
  const halfRemoved = read?.service.previous && findExtraReplica(read.service.previous);
  if (leftover) await move(leftover);
  else if (halfRemoved) await removeTemporary(deps, run, { clusterId, serviceId, change: halfRemoved });
  let current = await findUneven();
  while (current) {
    if (run.cancel.aborted) return 'the operation was cancelled';
    if (current.skipReason !== null) return current.skipReason;
    const errors = await move({ kind: 'REPLICA', replicas: current.replicas, operationId: run.operation.id });
    const next = await findUneven();
    if (next && !run.cancel.aborted && !isMoreEven(next.spread, current.spread)) {
      if (errors.length === 0) return 'Swarm did not place the new task on a less used node';
      throw new Failure(
        'REPLACEMENT_FAILED',
        `${name} stays uneven, because its new tasks failed: ${errors.join('; ')}`,
        sh`see its tasks: skep service ps ${name}`,
      );
    }
    current = next;
  }
  return null;
};

/**
 * The caller holds the rebalance lock.
 * @returns why the service stays uneven, which is also added as a warning, or null.
 * @throws Failure REPLACEMENT_FAILED
 */
export const rebalanceService = async (
  deps: RebalanceDeps,
  run: Run,
  options: RebalanceOptions,
  service: ServiceRef,
): Promise<string | null> => {
  if (run.resumed) await releaseServiceLocks(run);
  const skipReason = await run.step(
    'rebalance',
    service.id,
    (updateStep) => spreadTasks(deps, run, options, service, updateStep),
    (reason) =>
      reason === null ? `${service.name} is spread evenly` : toSkipWarning(service, reason).message,
  );
  if (skipReason !== null) run.warn(toSkipWarning(service, skipReason));
  return skipReason;
};

/** Lists the services that can move or have an extra replica left. The warnings also name those that are skipped. */
export const selectServices = async (
  deps: RebalanceDeps,
  clusterId: string,
  actor: Actor,
  serviceIds?: readonly string[],
): Promise<{ services: ServiceRef[]; warnings: Warning[] }> => {
  const uneven = await findUnevenServices(deps, clusterId, actor, serviceIds);
  const unfinished = (await deps.services.all(clusterId)).filter(
    (service) => findExtraReplica(service) && (serviceIds?.includes(service.id) ?? true),
  );
  const others = uneven.filter(({ id }) => !unfinished.some((service) => service.id === id));
  const selected: ServiceRef[] = [...unfinished, ...others.filter(({ skipReason }) => skipReason === null)];
  return { services: selected.map(({ id, name }) => ({ id, name })), warnings: others.map(toWarning) };
};

/**
 * Rebalances every service that can move, within another operation. One failure does not stop the other services.
 * @throws Failure BUSY, or the first failure of a service.
 */
export const rebalanceServices = async (
  deps: RebalanceDeps,
  run: Run,
  options: RebalanceOptions,
): Promise<void> => {
  const release = await run.acquireLocks(
    [getRebalanceLock(options.clusterId)],
    options.deadlineSeconds * 1_000,
  );
  try {
    await waitForKnownNodes(deps, run, options.clusterId);
    const { services, warnings } = await retryRead(run, () =>
      selectServices(deps, options.clusterId, run.operation.actor),
    );
    for (const warning of warnings) run.warn(warning);
    const results: unknown[] = [];
    for (const service of services)
      results.push(await rebalanceService(deps, run, options, service).catch(catchFailure));
    const failure = results.find((result) => result instanceof Failure);
    if (failure) throw failure;
  } finally {
    release();
  }
};
