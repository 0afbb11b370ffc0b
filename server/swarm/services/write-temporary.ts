// Adds and removes temporary constraints and replicas (shared/temporary-changes.ts). Every write is a three-way
// merge of that change alone, so it can be repeated and never overwrites what others changed.

import { isDeepStrictEqual } from 'node:util';
import { capabilities } from '../../../protocol/capabilities.ts';
import type { Json } from '../../../shared/json.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import {
  addTemporaryChange,
  getTemporaryReplicas,
  isInEffect,
  isReplicaChange,
  listHoldConstraints,
  listTemporaryChanges,
  removeTemporaryChange,
  stripTemporaryChanges,
  type TemporaryChange,
  type TemporaryHold,
  toConstraint,
  toTemporaryLabel,
  toTemporaryLabelValue,
} from '../../../shared/temporary-changes.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Run } from '../../operations/action.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure, toFailureInfo } from '../../platform/failure.ts';
import { requireCluster } from '../clusters/find.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { authorizeChange } from '../clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../clusters/object-rules/stack-scope.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';
import { hasOnlyUnstartedReplacements } from './contested-slots.ts';
import { getServiceLock, type ServicesDeps } from './deps.ts';
import { mayRestartUnder } from './engine-upgrade.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import type { ServiceRead } from './read.ts';
import { housekeepingNeeds, toAccessRequest, writeSpec } from './write-housekeeping.ts';

export type TemporaryWrite = {
  clusterId: string;
  serviceId: string;
  change: TemporaryChange;
  /** How long to wait for other changes of the service. Defaults to ten minutes. */
  deadline?: Date;
};

const pollIntervalMs = 500;
const defaultWaitSeconds = 600;
/** After this timeout, cancellation and the deadline are checked again. */
const lockTimeoutMs = 1_000;

export const isUpdateRunning = ({ service }: ServiceRead): boolean =>
  ['updating', 'rollback_started'].includes(service.updateStatus?.state ?? '');

export const isUpdatePaused = ({ service }: ServiceRead): boolean =>
  ['paused', 'rollback_paused'].includes(service.updateStatus?.state ?? '');

const listOutdatedTasks = ({ tasks, upToDate }: ServiceRead): Task[] =>
  tasks.filter((task) => task.desiredState === 'RUNNING' && hasNotEnded(task) && !upToDate.has(task.id));

export const isUpdateUnfinished = (read: ServiceRead): boolean =>
  isUpdateRunning(read) || isUpdatePaused(read) || listOutdatedTasks(read).length > 0;

/** @throws Failure NOT_ALLOWED if no manager's agent can write temporary changes, or CLUSTER_UNREACHABLE. */
export const assertAgentsCanWrite = ({ managers, clusters }: ServicesDeps, clusterId: string): void =>
  void findSuitableManagers(managers, requireCluster(clusters, clusterId), housekeepingNeeds);

/** Released agents ask for host access to change the limit of replicas per node. */
const toTemporaryRequest = (
  read: ServiceRead,
  kind?: TemporaryChange['kind'],
): ReturnType<typeof toAccessRequest> => ({
  ...toAccessRequest(read),
  ...(kind === 'HOLD' && { exemption: capabilities.servicePins }),
});

/**
 * Checks that the actor and an agent may change where the service runs.
 * @throws Failure FORBIDDEN, NOT_ALLOWED, INVALID_ARGUMENT unless the service is a server
 */
export const authorizeTemporary = async (
  deps: ServicesDeps,
  actor: Actor,
  clusterId: string,
  read: ServiceRead,
  changeKind?: TemporaryChange['kind'],
): Promise<void> => {
  const { kind } = getServiceKind(read);
  if (kind !== 'server')
    throw new Failure(
      'INVALID_ARGUMENT',
      `${read.service.name} ${kind === 'once' ? 'is a one-time service' : 'is periodic'}, and moving it would start another run`,
    );
  authorizeChange(
    deps,
    actor,
    getServicePlace(clusterId, read.service),
    toTemporaryRequest(read, changeKind),
  );
};

/** Any write would resume the update. Returns null for a running update, which ends by itself. */
export const findUnfinishedUpdate = (read: ServiceRead): Failure | null => {
  const { name } = read.service;
  if (isUpdateRunning(read) || (!isUpdatePaused(read) && listOutdatedTasks(read).length === 0)) return null;
  return new Failure(
    isUpdatePaused(read) ? 'UPDATE_PAUSED' : 'BUSY',
    `${isUpdatePaused(read) ? `the update of ${name} is paused` : `${name} has outdated tasks`}, and moving its tasks would continue that update`,
    sh`update it again, or roll it back: skep service rollback ${name}`,
  );
};

/** Whether the removal replaces no task that another client's update left behind. */
export const canRemoveNow = (read: ServiceRead, change: TemporaryChange): boolean => {
  const { spec, previous } = read.stored;
  const outdated = listOutdatedTasks(read);
  if (outdated.length === 0 && !isUpdateRunning(read)) return true;
  // A start-first update needs room for one more task on a node, so it cannot end while the hold lasts.
  const isStartFirst = (spec as ServiceSpec).UpdateConfig?.Order === 'start-first';
  if (change.kind === 'HOLD' && isStartFirst && read.service.updateStatus?.state === 'updating') return true;
  const getUserTemplate = (of: Json): unknown => withPlacement(stripTemporaryChanges(of)).TaskTemplate;
  if (previous === null || !isDeepStrictEqual(getUserTemplate(previous), getUserTemplate(spec))) return false;
  // A running update that empties another node is left to finish.
  const exclusions = isUpdateRunning(read) ? [change] : listTemporaryChanges(spec.Labels);
  return outdated.every(
    ({ nodeId, state }) =>
      // A replacement that started just before an affinity was written may stay.
      (change.kind === 'PIN' && nodeId !== change.nodeId && state === 'RUNNING') ||
      exclusions.some((other) => other.kind === 'EXCLUSION' && other.nodeId === nodeId),
  );
};

const hasLabel = (spec: Json | null, change: TemporaryChange): boolean =>
  listTemporaryChanges(spec?.Labels).some((other) => isDeepStrictEqual(other, change));

type SpecParts = { without: Json; within: Json };

/** @param spec has the hold, or is about to get it. */
export const toHoldParts = (hold: TemporaryHold, spec: ServiceSpec): SpecParts => {
  const isHeld = toTemporaryLabel(hold) in (spec.Labels ?? {});
  const toPart = (of: ServiceSpec, isPresent: boolean): Json => {
    const MaxReplicas = of.TaskTemplate?.Placement?.MaxReplicas;
    const Constraints = isPresent ? listHoldConstraints(hold) : [];
    return {
      Labels: isPresent ? { [toTemporaryLabel(hold)]: toTemporaryLabelValue(hold) } : {},
      TaskTemplate: { Placement: { Constraints, ...(MaxReplicas ? { MaxReplicas } : {}) } },
    };
  };
  return {
    without: toPart(isHeld ? removeTemporaryChange(spec, hold) : spec, false),
    within: toPart(isHeld ? spec : addTemporaryChange(spec, hold), true),
  };
};

/** Returns the parts of a spec that the change affects, with and without it. */
const toSpecParts = (change: TemporaryChange, spec: ServiceSpec, hasEffect: boolean): SpecParts => {
  if (change.kind === 'HOLD') return toHoldParts(change, spec);
  const toPart = (isPresent: boolean): Json => ({
    Labels: isPresent ? { [toTemporaryLabel(change)]: change.operationId } : {},
    ...(hasEffect &&
      (isReplicaChange(change)
        ? { Mode: { Replicated: { Replicas: isPresent ? getTemporaryReplicas(change) : change.replicas } } }
        : { TaskTemplate: { Placement: { Constraints: isPresent ? [toConstraint(change)] : [] } } })),
  });
  return { without: toPart(false), within: toPart(true) };
};

/** The operation resumes with the locks that it held. The service locks would otherwise stay until it ends. */
export const releaseServiceLocks = async (run: Run): Promise<void> => {
  const held = run.operation.locks.filter((name) => name.startsWith(getServiceLock('')));
  (await run.acquireLocks(held, lockTimeoutMs))();
};

/**
 * Calls `advance` with fresh reads, under the service's lock, until it returns DONE. It returns WRITTEN after a
 * write, which the next read verifies, or the reason why it has to wait.
 */
const repeatUntilDone = async (
  deps: ServicesDeps,
  run: Run,
  { clusterId, serviceId, deadline }: TemporaryWrite,
  advance: (read: ServiceRead) => Promise<'DONE' | 'WRITTEN' | Failure>,
  shouldStop: () => boolean,
): Promise<void> => {
  const lock = getServiceLock(serviceId);
  let obstacle = new Failure('NOT_OBSERVED', `the change of service ${serviceId} did not appear`);
  const attempt = async (): Promise<true | null> => {
    const release = run.operation.locks.includes(lock)
      ? () => undefined
      : await run.acquireLocks([lock], lockTimeoutMs);
    try {
      // A removal takes up to three writes.
      for (let reads = 0; reads < 4; reads += 1) {
        const read = await deps.services.one(clusterId, serviceId);
        run.setUnknown(false);
        const result = read ? await advance(read) : 'DONE';
        if (result === 'DONE') return true;
        if (result === 'WRITTEN') continue;
        obstacle = result;
        break;
      }
      return null;
    } finally {
      release();
    }
  };
  const poll = async (): Promise<true | null> => {
    if (shouldStop()) return true;
    const result = await attempt().catch(catchFailure);
    if (!(result instanceof Failure)) return result;
    if (result.code === 'SERVICE_NOT_FOUND') return true;
    if (!toFailureInfo(result).retryable) throw result;
    obstacle = result;
    return null;
  };
  const until = deadline ?? computeDeadline(run.clock, run.clock.now(), defaultWaitSeconds);
  if (!(await waitFor(run, poll, { deadline: until, intervalMs: pollIntervalMs }))) throw obstacle;
};

export const updateInProgress = ({ service: { name } }: ServiceRead): Failure =>
  new Failure('BUSY', sh`${name} is still being updated`, sh`see its tasks: skep service ps ${name}`);

/**
 * Waits for a running update of the service, then adds the change. It returns without a write if the operation is
 * cancelled or the service is gone.
 * @throws Failure FORBIDDEN, NOT_ALLOWED, UPDATE_PAUSED, BUSY, INVALID_ARGUMENT
 */
export const addTemporary = (deps: ServicesDeps, run: Run, write: TemporaryWrite): Promise<void> =>
  repeatUntilDone(
    deps,
    run,
    write,
    async (read) => {
      const { clusterId, change } = write;
      const { service, stored } = read;
      if (isDeepStrictEqual(addTemporaryChange(stored.spec, change), stored.spec)) return 'DONE';
      if (change.kind === 'REPLICA' && service.replicas !== change.replicas)
        throw new Failure('CHANGED_SINCE', `${service.name} was scaled meanwhile`, 'try again');
      // Two holds would each restore the limit of the other.
      if (
        change.kind === 'HOLD' &&
        listTemporaryChanges(stored.spec.Labels).some(({ kind }) => kind === 'HOLD')
      )
        return new Failure(
          'BUSY',
          `a replica of ${service.name} still waits for its node`,
          'see why: skep problems',
        );
      if (isUpdateRunning(read)) return updateInProgress(read);
      const unfinished = findUnfinishedUpdate(read);
      if (unfinished) throw unfinished;
      await authorizeTemporary(deps, run.operation.actor, clusterId, read, change.kind);
      const { without, within } = toSpecParts(change, stored.spec, true);
      await writeSpec(
        deps,
        run,
        clusterId,
        read,
        without,
        within,
        false,
        toTemporaryRequest(read, change.kind),
      );
      return 'WRITTEN';
    },
    () => run.cancel.aborted,
  );

/**
 * Removes the change, also from Docker's PreviousSpec, to which `docker service rollback` would return. It runs to
 * its end after a cancellation.
 * @throws Failure BUSY or UPDATE_PAUSED if another client's update of the service has not finished.
 */
export const removeTemporary = async (deps: ServicesDeps, run: Run, write: TemporaryWrite): Promise<void> => {
  let affinity: TemporaryChange | undefined;
  let isRewritten = false;
  await repeatUntilDone(
    deps,
    run,
    write,
    async (read) => {
      const { clusterId, change } = write;
      const { spec, previous } = read.stored;
      if (!hasLabel(spec, change)) {
        // Otherwise another client wrote last, and a rollback has to return to the spec before that write.
        const isOwnWriteLast =
          previous !== null &&
          hasLabel(previous, change) &&
          isDeepStrictEqual(stripTemporaryChanges(previous), stripTemporaryChanges(spec));
        if (affinity || !isOwnWriteLast || isUpdatePaused(read)) return 'DONE';
        await writeSpec(deps, run, clusterId, read, {}, {});
        return 'WRITTEN';
      }
      // If the removal itself replaced the tasks, they could start away from their data. A write without a change
      // lets that happen while the constraint still keeps them on their nodes.
      if (!isRewritten && !isUpdateUnfinished(read) && mayRestartUnder(read, change.kind)) {
        await writeSpec(deps, run, clusterId, read, {}, {});
        isRewritten = true;
        return 'WRITTEN';
      }
      if (isRewritten && isUpdateUnfinished(read)) {
        if (isUpdatePaused(read)) throw findUnfinishedUpdate(read);
        return updateInProgress(read);
      }
      if (!canRemoveNow(read, change)) {
        const unfinished = findUnfinishedUpdate(read);
        if (unfinished) throw unfinished;
        return updateInProgress(read);
      }
      const { without, within } = toSpecParts(change, spec, isInEffect(spec, change));
      // An affinity in place of the exclusion makes Swarm keep the running tasks and drop their replacements.
      if (change.kind === 'EXCLUSION' && hasOnlyUnstartedReplacements(read, change.nodeId))
        affinity = { ...change, kind: 'PIN' };
      const after = affinity ? toSpecParts(affinity, spec, true).within : without;
      await writeSpec(
        deps,
        run,
        clusterId,
        read,
        within,
        after,
        false,
        toTemporaryRequest(read, change.kind),
      );
      return 'WRITTEN';
    },
    () => false,
  );
  if (affinity) await removeTemporary(deps, run, { ...write, change: affinity });
};
