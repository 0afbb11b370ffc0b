// Lets acceptDataMove complete a failed move whose copy Skep has retained, for example because the source has died.
// The copy may be incomplete or outdated, so accepting it needs the override LOCAL_DATA unless it was verified.

import { formatNames } from '../../../../shared/format-names.ts';
import type { AnyAction, Run, ValidationResult } from '../../../operations/action.ts';
import type { Guard } from '../../../operations/operation.ts';
import { mergeGuards } from '../../../operations/validation.ts';
import { Failure } from '../../../platform/failure.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { validateCopy } from '../../../swarm/services/data/accept-copy.ts';
import type { acceptDataMoveAction } from '../../../swarm/services/data/accept-move.ts';
import type { MoveDeps } from './deps.ts';
import { warnAboutReplacedConstraints } from './host-constraints.ts';
import { listMoveLocks, listMoveTargets } from './move.ts';
import { stopServices } from './quiesce.ts';
import { findSourceWrites } from './source-writes.ts';
import { hasPartialCopy, isCopyVerified, type MoveRecord } from './store.ts';
import { listMovedData, recordChanges, switchToCopy } from './switch.ts';
import { inspectVolumes } from './transfer/volume-commands.ts';

type AcceptAction = ReturnType<typeof acceptDataMoveAction>;
type Plan = Parameters<AcceptAction['execute']>[1] & { moveId?: string };

/** A failed move keeps its copy until it has found the source intact. */
const hasRetainedCopy = (move: MoveRecord): boolean =>
  move.phase === 'REVERTING' && hasPartialCopy(move) && !move.isRestored;

/** Whether a later move has taken the data off the source. The ids of operations sort by time. */
const hasMovedAgain = ({ dataTracker }: MoveDeps, { operationId, source, volumes }: MoveRecord): boolean =>
  volumes.some(
    ({ name }) => (dataTracker.findStaleCopy(source.nodeId, name)?.stale.operationId ?? '') > operationId,
  );

const describeRisk = (move: MoveRecord, serviceName: string, hasWritten: boolean): string => {
  const laterWrites = `what ${serviceName} has written on ${move.source.hostname} since`;
  if (hasWritten) return `lacks ${laterWrites}`;
  return isCopyVerified(move) ? `may lack ${laterWrites}` : 'may be incomplete';
};

const listGuards = async (deps: MoveDeps, move: MoveRecord): Promise<Guard[]> => {
  const { clusterId, source, target, services, volumes } = move;
  const copy = `the copy of ${formatNames(volumes.map(({ name }) => name))} on ${target.hostname}`;
  if (hasMovedAgain(deps, move))
    return [
      withMessage({
        guard: 'LOCAL_DATA',
        title: `${copy} is older than the data that has moved away from ${source.hostname} since`,
        nextSteps: [nextStep('See where the current data is', skep.listVolumes())],
      }),
    ];
  const guards: Guard[] = [];
  for (const { id: serviceId, name } of services) {
    const writes = findSourceWrites(move, await deps.services.one(clusterId, serviceId));
    if (isCopyVerified(move) && writes === null) continue;
    const risk = describeRisk(move, name, writes === 'CERTAIN');
    guards.push(
      withMessage({
        guard: 'LOCAL_DATA',
        title: `${copy} ${risk}`,
        subjects: [serviceSubject({ serviceId, name }, `would use ${copy}, which ${risk}`)],
        nextSteps: [nextStep(`Use the data on ${source.hostname} if you can`, skep.listProblems())],
      }),
    );
  }
  return guards;
};

/** The copy is compared with its source as one that was made by hand, and finish.ts writes the pin. */
const validateRetainedCopy = async (deps: MoveDeps, move: MoveRecord | null): Promise<ValidationResult> => {
  if (!move || !hasRetainedCopy(move))
    throw new Failure(
      'CHANGED_BY_OTHERS',
      'the move that made this copy has ended meanwhile',
      'see: skep problems',
    );
  // Without the target's agent, nothing would notice that the copy is gone, and the services would start empty.
  await inspectVolumes(deps, move.target.hostId, { volumes: [] });
  const copy = { from: move.source, to: move.target, data: listMovedData(move) };
  const { guards = [] } = await validateCopy(deps, move.clusterId, copy);
  return {
    guards: mergeGuards([...(await listGuards(deps, move)), ...guards]),
    warnings: warnAboutReplacedConstraints(move),
  };
};

const acceptRetainedCopy = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  if (move.phase !== 'SWITCHED') {
    const names = move.volumes.map(({ name }) => name);
    const { volumes } = await inspectVolumes(deps, move.target.hostId, { volumes: names });
    const manualSources = volumes
      .filter(({ copiedBy }) => copiedBy !== move.operationId)
      .map(({ name }) => name);
    // This writes the labels again from which the replicas are restored.
    if (move.lostVolumes.length > 0) await stopServices(deps, run, move);
    const pending = [...new Set(['SERVICES' as const, ...move.pending])];
    await switchToCopy(
      deps,
      { ...move, pending, isAccepted: true, lostVolumes: [], obstacle: null },
      manualSources,
    );
  }
  recordChanges(run, move);
};

/**
 * Wraps acceptDataMove, and takes over if `to` names the node of a retained copy. Its plan then has `moveId`. The
 * inventory cannot plan this case, because it forgets a source that has vanished.
 */
export const withRetainedCopy = (deps: MoveDeps, action: AcceptAction): AnyAction => {
  const resolve: AcceptAction['resolve'] = async (input, requester) => {
    const retained = deps.moves.list().filter(hasRetainedCopy);
    if (!input.to || retained.length === 0) return action.resolve(input, requester);
    // Without its nodes, the request only resolves the service and checks the caller's scope.
    const resolved = await action.resolve({ ...input, to: null, from: null }, requester);
    const { clusterId, serviceId } = resolved.plan;
    const { id: nodeId } = deps.find.one(input.to, clusterId, requester).node;
    const move = retained.find(
      ({ target, services }) => target.nodeId === nodeId && services.some(({ id }) => id === serviceId),
    );
    if (!move) return action.resolve(input, requester);
    const plan: Plan = { clusterId, serviceId, moveId: move.operationId };
    const stacks = [...new Set(move.services.map(({ stack }) => stack))];
    return { ...resolved, plan, stacks, locks: listMoveLocks(move) };
  };
  const validate: NonNullable<AcceptAction['validate']> = async (plan: Plan, operation, transient) =>
    plan.moveId
      ? validateRetainedCopy(deps, deps.moves.find(plan.moveId))
      : action.validate?.(plan, operation, transient);
  const execute: AcceptAction['execute'] = (run, plan: Plan, transient) => {
    if (!plan.moveId) return action.execute(run, plan, transient);
    const move = deps.moves.find(plan.moveId);
    return run.forEachTarget(async () => (move ? acceptRetainedCopy(deps, run, move) : undefined));
  };
  const writes: AnyAction['writes'] = ({ moveId }: Plan) => {
    const move = moveId ? deps.moves.find(moveId) : null;
    return move ? { services: { targets: listMoveTargets(move) } } : {};
  };
  return { ...action, resolve, writes, validate, execute } as AnyAction;
};
