// Adds and removes temporary constraints and replicas (shared/temporary-changes.ts). Every write is a three-way
// merge of that change alone, so it can be repeated and never overwrites what others changed.

import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../../../../shared/json.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { withPlacement } from '../../../../shared/spec-policy/placement.ts';
import {
  addTemporaryChange,
  isInEffect,
  listTemporaryChanges,
  stripTemporaryChanges,
  type TemporaryChange,
} from '../../../../shared/temporary-changes.ts';
import type { Run } from '../../../operations/action.ts';
import { Failure } from '../../../platform/failure.ts';
import type { ServicesDeps } from '../deps.ts';
import { mayRestartUnder } from '../engine-upgrade.ts';
import type { ServiceRead } from '../read.ts';
import {
  findUnfinishedUpdate,
  isUpdatePaused,
  isUpdateRunning,
  isUpdateUnfinished,
  listOutdatedTasks,
  updateInProgress,
} from '../update-status.ts';
import { writeSpec } from '../write-housekeeping.ts';
import { authorizeTemporary, toTemporaryRequest } from './authorize-temporary.ts';
import { hasOnlyUnstartedReplacements } from './contested-slots.ts';
import type { TemporaryWrite, WriteResult } from './repeat-write.ts';
import { repeatUntilDone } from './repeat-write.ts';
import { toSpecParts } from './temporary-spec-parts.ts';

/**
 * Waits for a running update of the service, then adds the change. It returns without a write if the operation is
 * cancelled or the service is gone.
 * @throws Failure FORBIDDEN, NOT_ALLOWED, UPDATE_PAUSED, BUSY, INVALID_ARGUMENT
 */
export const addTemporary = (deps: ServicesDeps, run: Run, write: TemporaryWrite): Promise<void> => {
  const { clusterId, change } = write;
  const advance = async (read: ServiceRead): Promise<WriteResult> => {
    const { service, stored } = read;
    if (isDeepStrictEqual(addTemporaryChange(stored.spec, change), stored.spec)) return 'DONE';
    if (change.kind === 'REPLICA' && service.replicas !== change.replicas)
      throw new Failure('CHANGED_SINCE', `${service.name} was scaled meanwhile`, 'try again');
    // Two confinements would each restore the limit of the other.
    if (
      change.kind === 'CONFINEMENT' &&
      listTemporaryChanges(stored.spec.Labels).some(({ kind }) => kind === 'CONFINEMENT')
    )
      return new Failure(
        'BUSY',
        `a replica of ${service.name} still waits for its node`,
        'see why: skep problems',
      );
    if (isUpdateUnfinished(read)) return waitOrRefuse(read);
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
  };
  return repeatUntilDone(deps, run, write, advance, () => run.cancel.aborted);
};

/**
 * Removes the change, also from Docker's PreviousSpec, to which `docker service rollback` would return. It runs to
 * its end after a cancellation.
 * @throws Failure BUSY or UPDATE_PAUSED if another client's update of the service has not finished.
 */
export const removeTemporary = async (deps: ServicesDeps, run: Run, write: TemporaryWrite): Promise<void> => {
  const { clusterId, change } = write;
  /** Set if an affinity has taken the place of the change, and must be removed next. */
  let affinity: TemporaryChange | undefined;
  let isRewritten = false;

  /** A write without a change overwrites PreviousSpec. */
  const rewrite = async (read: ServiceRead): Promise<WriteResult> => {
    await writeSpec(deps, run, clusterId, read, {}, {});
    return 'WRITTEN';
  };

  const advance = async (read: ServiceRead): Promise<WriteResult> => {
    const { spec } = read.stored;
    if (!hasLabel(spec, change))
      return !affinity && isLeftInPreviousSpec(read, change) && !isUpdatePaused(read)
        ? rewrite(read)
        : 'DONE';
    // If the removal itself replaced the tasks, they could start away from their data. A write without a change
    // lets that happen while the constraint still keeps them on their nodes.
    if (!isRewritten && !isUpdateUnfinished(read) && mayRestartUnder(read, change.kind)) {
      const result = await rewrite(read);
      isRewritten = true;
      return result;
    }
    if (isRewritten && isUpdateUnfinished(read))
      return isUpdatePaused(read) ? waitOrRefuse(read) : updateInProgress(read);
    if (!canRemoveNow(read, change)) return waitOrRefuse(read);
    const { without, within } = toSpecParts(change, spec, isInEffect(spec, change));
    // An affinity in place of the exclusion makes Swarm keep the running tasks and drop their replacements.
    if (change.kind === 'EXCLUSION' && hasOnlyUnstartedReplacements(read, change.nodeId))
      affinity = { ...change, kind: 'AFFINITY' };
    const after = affinity ? toSpecParts(affinity, spec, true).within : without;
    await writeSpec(deps, run, clusterId, read, within, after, false, toTemporaryRequest(read, change.kind));
    return 'WRITTEN';
  };

  await repeatUntilDone(deps, run, write, advance, () => false);
  if (affinity) await removeTemporary(deps, run, { ...write, change: affinity });
};

/**
 * Returns the reason to wait for an update that ends by itself.
 * @throws Failure UPDATE_PAUSED or BUSY for any other unfinished update.
 */
const waitOrRefuse = (read: ServiceRead): Failure => {
  const unfinished = findUnfinishedUpdate(read);
  if (unfinished) throw unfinished;
  return updateInProgress(read);
};

const hasLabel = (spec: Json | null, change: TemporaryChange): boolean =>
  listTemporaryChanges(spec?.Labels).some((other) => isDeepStrictEqual(other, change));

/** False if another client wrote last, because a rollback then has to return to the spec before that write. */
const isLeftInPreviousSpec = (
  { stored: { spec, previous } }: ServiceRead,
  change: TemporaryChange,
): boolean =>
  previous !== null &&
  hasLabel(previous, change) &&
  isDeepStrictEqual(stripTemporaryChanges(previous), stripTemporaryChanges(spec));

/** Whether the removal replaces no task that another client's update left behind. */
export const canRemoveNow = (read: ServiceRead, change: TemporaryChange): boolean => {
  const { spec, previous } = read.stored;
  const outdated = listOutdatedTasks(read);
  if (outdated.length === 0 && !isUpdateRunning(read)) return true;
  // A start-first update needs room for one more task on a node, so it cannot end while the confinement lasts.
  const isStartFirst = (spec as ServiceSpec).UpdateConfig?.Order === 'start-first';
  if (change.kind === 'CONFINEMENT' && isStartFirst && read.service.updateStatus?.state === 'updating')
    return true;
  const getUserTemplate = (of: Json): unknown => withPlacement(stripTemporaryChanges(of)).TaskTemplate;
  if (previous === null || !isDeepStrictEqual(getUserTemplate(previous), getUserTemplate(spec))) return false;
  // A running update that empties another node is left to finish.
  const exclusions = isUpdateRunning(read) ? [change] : listTemporaryChanges(spec.Labels);
  return outdated.every(
    ({ nodeId, state }) =>
      // A replacement that started just before an affinity was written may stay.
      (change.kind === 'AFFINITY' && nodeId !== change.nodeId && state === 'RUNNING') ||
      exclusions.some((other) => other.kind === 'EXCLUSION' && other.nodeId === nodeId),
  );
};
