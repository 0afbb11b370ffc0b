// Executes a move: records it, copies the data, switches, and settles. README.md describes each step.

import { formatNames } from '../../../../shared/format-names.ts';
import { toSingleLine } from '../../../../shared/printable.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import { OperationStoppedError } from '../../../operations/run.ts';
import { skipPendingTargets, skipTarget } from '../../../operations/skip-targets.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { catchFailure, Failure, toFailureInfo } from '../../../platform/failure.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { converge } from '../../../swarm/services/rollout/converge.ts';
import { stallTimeoutMs } from '../../../swarm/services/rollout/stuck.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { assertRunsOnTarget } from './check-started.ts';
import { copyData } from './copy-data.ts';
import type { MoveDeps } from './deps.ts';
import { findLossFailure } from './lost-volumes.ts';
import type { PlannedMove } from './plan.ts';
import { settleMove } from './settle.ts';
import { type MoveRecord, moveParts } from './store.ts';
import { recordChanges, switchToCopy } from './switch.ts';

const convergeTimeoutSeconds = 600;
const minDeadlineSeconds = 3_600;

const seeProblems = nextStep('See what is left to do', skep.listProblems());

const recordMove = async (deps: MoveDeps, run: Run, planned: PlannedMove): Promise<void> => {
  const knownTaskIds: string[] = [];
  for (const { id } of planned.services) {
    const read = await retryRead(run, () => deps.services.one(planned.clusterId, id));
    knownTaskIds.push(...(read?.tasks ?? []).map((task) => task.id));
  }
  await deps.moves.save({
    ...planned,
    operationId: run.operation.id,
    phase: 'COPYING',
    pending: moveParts,
    knownTaskIds,
    strays: [],
    isStopped: false,
    isCopyStarted: false,
    knownStarts: [],
    verifiedCopies: [],
    sourceDoubt: null,
    isAccepted: false,
    holderHostIds: planned.volumes.length > 0 ? [planned.source.hostId, planned.target.hostId] : [],
    isCopyUsed: false,
    lostVolumes: [],
    isRestored: false,
    revertReason: null,
    obstacle: null,
  });
};

/** @returns the error that prevented the switch, or null after the switch or a cancellation. */
const copyAndSwitch = async (deps: MoveDeps, run: Run, deadlineSeconds: number): Promise<unknown> => {
  const { id, startedAt } = run.operation;
  const expired = new AbortController();
  const expire = (): void =>
    expired.abort(
      new Failure(
        'MOVE_DEADLINE',
        `the copy was not complete after ${deadlineSeconds} seconds`,
        'try again with a longer deadline',
      ),
    );
  const remainingMs =
    computeDeadline(run.clock, startedAt, deadlineSeconds).getTime() - run.clock.now().getTime();
  if (remainingMs <= 0) expire();
  const cancelTimer = run.clock.after(Math.max(0, remainingMs), expire);
  try {
    await copyData(deps, run, AbortSignal.any([run.signal, run.cancel, expired.signal]));
    await run.step('switch', null, () => switchToCopy(deps, deps.moves.get(id)));
    return null;
  } catch (error) {
    if (run.signal.aborted || error instanceof OperationStoppedError) throw error;
    if (deps.moves.get(id).phase === 'SWITCHED') return null;
    const revertReason = error instanceof Failure ? error.message : 'an error in Skep interrupted the move';
    const isSourceChanged = error instanceof Failure && error.code === 'VOLUME_CHANGED';
    await deps.moves.update(id, {
      phase: 'REVERTING',
      // Skep cannot tell a write from damage, which only a verified copy would have escaped.
      ...(isSourceChanged && deps.moves.get(id).verifiedCopies.length > 0 && { sourceDoubt: 'CHANGED' }),
      revertReason: run.cancel.aborted ? null : revertReason,
    });
    return run.cancel.aborted ? null : error;
  } finally {
    cancelTimer();
  }
};

/**
 * A cancellation does not end this wait, because the move can no longer be undone. If the tasks keep failing, it
 * releases its locks, so that the change which repairs them need not wait.
 */
const waitUntilConverged = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  const { clock, operation } = run;
  const uncancellable = { ...run, cancel: new AbortController().signal };
  const deadline = computeDeadline(clock, clock.now(), convergeTimeoutSeconds);
  const options = { clusterId: move.clusterId, deadline, previousTaskIds: new Set(move.knownTaskIds) };
  const releaseLocks = await run.acquireLocks([...operation.locks], 0);
  const watchForStall =
    (updateStep: UpdateStep): UpdateStep =>
    (report, fields) => {
      if (fields?.stalledSince && clock.now().getTime() - fields.stalledSince.getTime() > stallTimeoutMs)
        releaseLocks();
      updateStep(report, fields);
    };
  const reportProgress = (done: number, total: number): void => run.progress({ done, total, unit: 'tasks' });
  for (const target of operation.targets) {
    const { id: serviceId, kind } = target;
    if (kind !== 'SERVICE' || serviceId === null) continue;
    await run.step('converge', serviceId, async (updateStep) => {
      const read = await converge(
        deps.services,
        uncancellable,
        target,
        { ...options, serviceId },
        watchForStall(updateStep),
        reportProgress,
      );
      if (read) assertRunsOnTarget(deps, move, read);
    });
  }
};

const addWarnings = (run: Run, { strays, services }: MoveRecord, obstacle: Failure | null): void => {
  for (const { serviceId, name, hostname } of strays) {
    const title = `a change outside Skep started ${name} on ${hostname}, without its data`;
    const volumes = formatNames(services.find(({ id }) => id === serviceId)?.volumes ?? []);
    const detail = `may have written to ${volumes || 'a new volume'} on ${hostname}, which Skep keeps`;
    const subjects = [serviceSubject({ serviceId, name }, detail)];
    run.warn(
      withMessage({ code: 'STRAY_TASK', target: serviceId, title, subjects, nextSteps: [seeProblems] }),
    );
  }
  if (!obstacle) return;
  const title = `Skep finishes the move of ${services[0]?.name} as soon as it can: ${obstacle.message}`;
  run.warn(withMessage({ code: 'MOVE_UNFINISHED', target: null, title, nextSteps: [seeProblems] }));
};

/** Every failure says on which node the data is. */
const describeFailure = (cause: Failure, { phase, services, source, target }: MoveRecord): Failure => {
  const name = services[0]?.name ?? '';
  const state =
    phase === 'SWITCHED'
      ? `the data of ${name} is on ${target.hostname} now, but`
      : `${name} stays on ${source.hostname} with its data, because`;
  const message = `${toSingleLine(state)} ${cause.message}`;
  return new Failure(cause.code, message, cause.hint ?? sh`see its tasks: skep service ps ${name}`, {
    ...cause.details,
    title: message,
  });
};

/** All targets share the outcome. It is set here, because the record tells it even if the cluster cannot be read. */
export const executeMove = async (
  deps: MoveDeps,
  run: Run,
  planned: PlannedMove,
  deadlineSeconds: number | null,
): Promise<void> => {
  const { id, targets } = run.operation;
  if (!deps.moves.find(id)) {
    if (run.cancel.aborted) return skipPendingTargets(run);
    await recordMove(deps, run, planned);
  }
  for (const target of targets) target.state = 'RUNNING';
  await failpoint('move.recorded');
  const limit = deadlineSeconds ?? Math.max(minDeadlineSeconds, 10 * planned.downtimeSeconds);
  const error = deps.moves.get(id).phase === 'COPYING' ? await copyAndSwitch(deps, run, limit) : null;
  if (deps.moves.get(id).phase === 'SWITCHED') {
    recordChanges(run, deps.moves.get(id));
    await failpoint('move.switched');
  }
  const obstacle = await settleMove(deps, run, id);
  const move = deps.moves.get(id);
  addWarnings(run, move, obstacle);
  if (error !== null && !(error instanceof Failure)) throw error;
  const cause =
    move.phase === 'SWITCHED'
      ? (obstacle ?? (await waitUntilConverged(deps, run, move).catch(catchFailure)))
      : (error ?? (move.revertReason === null ? null : new Failure('INTERRUPTED', move.revertReason)));
  const failure = findLossFailure(move) ?? (cause ? describeFailure(cause, move) : null);
  for (const target of targets)
    if (failure) Object.assign(target, { state: 'FAILED', failure: toFailureInfo(failure) });
    else if (move.phase === 'SWITCHED') target.state = 'SUCCEEDED';
    else if (target !== targets[0]) target.state = 'SKIPPED';
    else skipTarget(target, `cancelled; the data stays on ${move.source.hostname}`);
};
