// Decides for each service on a node what a graceful drain does with it: move it, keep it by an affinity or a confinement, or leave it.

import { flattenLines } from '../../../shared/printable.ts';
import { followsPin } from '../../../shared/service-pins.ts';
import { quoteForShell } from '../../../shared/shell-quote.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import type { ServiceImpact } from '../../operations/service-impact.ts';
import { describeStop, toUnplacedSubject } from '../../operations/task-effect.ts';
import { mergeGuards } from '../../operations/validation.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import { catchFailure, Failure, toFailureInfo } from '../../platform/failure.ts';
import { serviceSubject } from '../../platform/finding.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { computeImpact } from '../nodes/impact/impact.ts';
import { disposableLabel } from '../nodes/impact/local-data.ts';
import { copyDataStep, suggestMaintenance, suggestMovingVolumes } from '../nodes/impact/remedies.ts';
import type { ImpactState } from '../nodes/impact/state.ts';
import { describeMissedData, suggestKeepingData } from '../nodes/impact/warnings.ts';
import { toNodeReference } from '../nodes/node-reference.ts';
import { listTasksWithOlderSavedCredentials } from '../services/moved-tasks.ts';
import type { ServiceRead } from '../services/read.ts';
import { assertAgentsCanWrite, authorizeTemporary } from '../services/temporary/authorize-temporary.ts';
import { findUnfinishedUpdate } from '../services/update-status.ts';
import { hasNotEnded } from '../tasks/tasks.ts';
import type { WorkloadDeps } from './await-workload.ts';
import { type ConfinementSettings, changesPlacement, planConfinement } from './confinement.ts';

/** Only a node in maintenance is known to return. */
export type DrainPurpose = 'DRAIN' | 'DECOMMISSION' | 'MAINTENANCE';

/** The lists have service ids. */
export type Moves = {
  moved: string[];
  withAffinity: string[];
  /** The services whose replicas on a node wait for it, while the others run on. */
  confined: { serviceId: string; settings: ConfinementSettings }[];
  /** The services that a stored pin keeps on the node. */
  tied: string[];
  plain: string[];
  leavingData: string[];
  guards: Guard[];
  warnings: Warning[];
};

export type MovesRequest = {
  clusterId: string;
  actor: Actor;
  purpose: DrainPurpose;
  nodes: readonly NodeObservation[];
  /** Each batch is drained as a whole, and is back before the next one. */
  batches: readonly (readonly NodeObservation[])[];
  /** The services that have left their data on an earlier node of this operation. */
  leftData?: readonly string[] | undefined;
  /** The services that may leave their data without an override. */
  acceptedData?: readonly string[] | undefined;
};

export const maxConcurrentReads = 8;

const describeData = ({ localData }: ServiceImpact): string =>
  localData
    .map(
      ({ kind, source, hostname }) =>
        `${kind === 'BIND' ? 'the folder' : 'the volume'} ${source} on ${hostname}`,
    )
    .join(' and ');

const toLocalDataGuard = (impact: ServiceImpact, obstacle: string, steps: readonly NextStep[]): Guard => ({
  guard: 'LOCAL_DATA',
  ...describeMissedData(impact, { steps }),
  message: `${impact.name} would leave ${describeData(impact)} behind${obstacle}; if it needs no old data, label it in its stack file, or run: skep service update --label-add ${disposableLabel}=true ${quoteForShell(impact.name)}`,
});

/** Only access is missing for an affinity, so the message does not suggest giving up the data. */
const toAffinityDeniedGuard = (impact: ServiceImpact, denial: Failure): Guard => {
  const [message, hint] = [denial.message, denial.hint ?? ''].map(flattenLines);
  const remedy = nextStep(`To keep ${impact.name} with its data, ${hint}`);
  return {
    guard: 'LOCAL_DATA',
    ...describeMissedData(impact, { steps: [remedy] }),
    message: `to keep ${impact.name} with its data, ${hint}; until then it cannot be pinned (${message}), and would leave ${describeData(impact)} behind`,
    nextSteps: [remedy],
  };
};

/** A service that is tied to the node does not start elsewhere. */
const toStrandedDataGuard = (impact: ServiceImpact): Guard => {
  const [step = copyDataStep] = suggestMovingVolumes(impact, true);
  return {
    ...toLocalDataGuard(impact, '', [step]),
    title: `${impact.name} would leave its data behind`,
    subjects: [serviceSubject(impact, `leaves ${describeData(impact)} behind`, step)],
  };
};

const runsOnlyOn = ({ tasks }: ServiceRead, nodeIds: ReadonlySet<string>): boolean =>
  tasks.every(
    (task) =>
      task.desiredState === 'SHUTDOWN' ||
      !hasNotEnded(task) ||
      task.nodeId === null ||
      nodeIds.has(task.nodeId),
  );

const assertGracefulIsPossible = (deps: WorkloadDeps, clusterId: string): void => {
  try {
    assertAgentsCanWrite(deps, clusterId);
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'NOT_ALLOWED') throw error;
    throw new Failure(
      error.code,
      `a graceful drain changes services, but ${error.message}`,
      `drain without graceful, or ${error.hint}`,
      { isMultiline: error.details.isMultiline },
    );
  }
};

/** @throws Failure if the specs of the nodes' services cannot be read, because their mounts would be unknown. */
const readState = async (
  deps: WorkloadDeps,
  { clusterId, nodes, batches }: MovesRequest,
): Promise<ImpactState> => {
  const nodeIds = batches.flat().map(({ id }) => id);
  const state = await deps.workload.readImpactState(clusterId, nodes, nodeIds);
  if (state.unchecked.length > 0 && state.services.some(({ image }) => image === null)) {
    assertGracefulIsPossible(deps, clusterId);
    throw new Failure(
      'CLUSTER_UNREACHABLE',
      `Skep could not check ${state.unchecked.join(', ')}`,
      'try again',
    );
  }
  return state;
};

type Candidate = { read: ServiceRead; denial: Failure | null };

/** @throws Failure NOT_ALLOWED if no agent may change services. */
const readCandidate = async (
  deps: WorkloadDeps,
  { clusterId, actor }: MovesRequest,
  serviceId: string,
): Promise<Candidate | null> => {
  assertGracefulIsPossible(deps, clusterId);
  const read = await deps.services.one(clusterId, serviceId);
  if (!read) return null;
  const denial = (await authorizeTemporary(deps, actor, clusterId, read).catch(catchFailure)) ?? null;
  if (denial && toFailureInfo(denial).retryable) throw denial;
  return { read, denial };
};

/**
 * @returns a confinement for each of the nodes that has a replica, or why there can be none.
 * @throws Failure UPDATE_PAUSED or BUSY
 */
const planConfinements = async (
  deps: WorkloadDeps,
  { clusterId, actor, nodes }: MovesRequest,
  read: ServiceRead,
  nodeIds: ReadonlySet<string>,
): Promise<ConfinementSettings[] | Failure | string> => {
  const confinements: ConfinementSettings[] = [];
  for (const nodeId of nodeIds) {
    if (!read.tasks.some((task) => task.nodeId === nodeId && hasNotEnded(task))) continue;
    const planned = planConfinement(read, nodes, nodeId);
    if (typeof planned === 'string') return planned;
    confinements.push(planned);
  }
  if (!confinements.some(changesPlacement)) return confinements;
  const denial = await authorizeTemporary(deps, actor, clusterId, read, 'CONFINEMENT').catch(catchFailure);
  if (denial && toFailureInfo(denial).retryable) throw denial;
  if (denial) return denial;
  const unfinished = findUnfinishedUpdate(read);
  if (unfinished) throw unfinished;
  return confinements;
};

/** @throws Failure NOT_ALLOWED, UPDATE_PAUSED, BUSY, or that of a read. */
export const planMoves = async (deps: WorkloadDeps, request: MovesRequest): Promise<Moves> => {
  const { purpose, batches } = request;
  const moves: Moves = {
    moved: [],
    withAffinity: [],
    confined: [],
    tied: [],
    plain: [],
    leavingData: [],
    guards: [],
    warnings: [],
  };
  const limit = createConcurrencyLimit(maxConcurrentReads);
  const candidates = new Map<string, Promise<Candidate | null>>();
  const options = {
    graceful: true,
    isTemporary: purpose === 'MAINTENANCE',
    isRemoval: purpose === 'DECOMMISSION',
  };
  const targets = batches
    .flat()
    .map((node) => ({ id: node.id, reference: toNodeReference(node, request.nodes) }));
  const leaveToDrain = (impact: ServiceImpact, reason: string): void => {
    const { serviceId, name } = impact;
    if (moves.plain.includes(serviceId)) return;
    moves.plain.push(serviceId);
    const message = `the tasks of ${name} stop before they are replaced: ${reason}`;
    moves.warnings.push({
      code: 'NOT_GRACEFUL',
      message,
      target: serviceId,
      title: `the tasks of ${name} stop before they are replaced`,
      subjects: [serviceSubject(impact, `cannot move gracefully: ${reason}`)],
    });
  };

  const getConstraints = (serviceId: string): readonly string[] =>
    state.services.find(({ id }) => id === serviceId)?.constraints ?? [];

  const planService = async (
    impact: ServiceImpact,
    nodeIds: ReadonlySet<string>,
    services: readonly ServiceImpact[],
  ): Promise<void> => {
    const { serviceId, name, mode, isTied, localData } = impact;
    if (mode !== 'REPLICATED') return;
    const hasData = localData.length > 0 && !request.acceptedData?.includes(serviceId);
    // A service that is tied to the node stops with it, which is expected only if the node is known to return.
    if (isTied) {
      if (purpose === 'MAINTENANCE') {
        if (hasData && followsPin({ name, constraints: getConstraints(serviceId) }))
          moves.tied.push(serviceId);
        return;
      }
      if (hasData && purpose === 'DECOMMISSION') moves.guards.push(toStrandedDataGuard(impact));
      const advice =
        purpose === 'DRAIN'
          ? '; to stop it only until its node is back, use: skep maintenance roll --graceful'
          : '';
      // A move takes a pin along, but finds no target for a service that its own constraints tie to the node.
      const moveSteps = impact.pinnedTo ? suggestMovingVolumes(impact) : [];
      moves.guards.push({
        guard: 'WORKLOAD_INCOMPLETE',
        message: `${name} can run on no other node${advice}`,
        ...describeStop(impact),
        nextSteps: purpose === 'DRAIN' ? [suggestMaintenance(targets), ...moveSteps] : [],
      });
      return;
    }
    if (!candidates.has(serviceId))
      candidates.set(
        serviceId,
        limit(() => readCandidate(deps, request, serviceId)),
      );
    const candidate = await candidates.get(serviceId);
    if (!candidate) return;
    const { read, denial } = candidate;
    // An earlier move may have gathered all replicas here. An affinity would stop a service that was meant to stay up.
    const movesAgain =
      request.leftData?.includes(serviceId) && impact.tasksStopping > 1 && impact.tasksUnplaced === 0;
    const needsAffinity = hasData && purpose === 'MAINTENANCE' && !movesAgain && runsOnlyOn(read, nodeIds);
    const isStaying = needsAffinity && !denial;
    const needsConfinement =
      hasData && purpose === 'MAINTENANCE' && !needsAffinity && !request.leftData?.includes(serviceId);
    const confinements = needsConfinement ? await planConfinements(deps, request, read, nodeIds) : null;
    if (Array.isArray(confinements)) {
      moves.confined.push(...confinements.map((settings) => ({ serviceId, settings })));
      return;
    }
    if (hasData && !isStaying) {
      moves.leavingData.push(serviceId);
      const cause = confinements ?? denial ?? 'it has left its data on an earlier node';
      const obstacle = typeof cause === 'string' ? cause : flattenLines(cause.message);
      moves.guards.push(
        (needsAffinity || needsConfinement) && typeof cause !== 'string' && cause.hint
          ? toAffinityDeniedGuard(impact, cause)
          : toLocalDataGuard(
              impact,
              purpose === 'MAINTENANCE' ? `, and cannot be pinned (${obstacle})` : '',
              suggestKeepingData(impact, targets, options, services),
            ),
      );
    }
    if (denial)
      return leaveToDrain(impact, flattenLines([denial.message, denial.hint].filter(Boolean).join('; ')));
    // A new task may have to wait for the old one to release the volume, so a start-first move would never end.
    if (
      !isStaying &&
      state.services.some(({ id, clusterVolumes }) => id === serviceId && clusterVolumes.length > 0)
    )
      return leaveToDrain(impact, 'its cluster volume may be usable on only one node at a time');
    // If the tasks may fit, the move is tried, because a failure restores the service.
    if (!isStaying && impact.tasksUnplaced > 0 && impact.isCertain) {
      const reason = `no other node can take them${impact.reason ? ` (${impact.reason})` : ''}`;
      if (purpose === 'DECOMMISSION' || impact.tasksStopping >= impact.runningBefore)
        moves.guards.push({
          guard: 'WORKLOAD_INCOMPLETE',
          message: `the tasks of ${name} would stop, and ${reason}`,
          title: `no other node can take the tasks of ${name}`,
          subjects: [toUnplacedSubject(impact, options.isTemporary)],
        });
      return leaveToDrain(impact, reason);
    }
    const hasLiveTask = read.tasks.some(
      ({ nodeId, state }) => nodeIds.has(nodeId ?? '') && ['STARTING', 'RUNNING'].includes(state),
    );
    if (!isStaying && !hasLiveTask) return;
    const unfinished = findUnfinishedUpdate(read);
    if (unfinished) throw unfinished;
    const others = listTasksWithOlderSavedCredentials(read, deps.registries.list(request.clusterId)).filter(
      ({ nodeId }) => !nodeIds.has(nodeId ?? ''),
    );
    if (others.length > 0 && !moves.moved.includes(serviceId)) {
      const message = `Docker may also replace ${others.length} of the tasks of ${name} on other nodes, because they started before its registry credentials were renewed`;
      moves.warnings.push({
        code: 'CREDENTIALS_RESTART_TASKS',
        message,
        target: serviceId,
        title: `tasks of ${name} on other nodes may restart`,
        subjects: [
          serviceSubject(
            impact,
            `may restart ${others.length} of its other tasks for new registry credentials`,
          ),
        ],
      });
    }
    moves[isStaying ? 'withAffinity' : 'moved'].push(serviceId);
  };

  const state = await readState(deps, request);
  for (const batch of batches) {
    const nodeIds = batch.map(({ id }) => id);
    const { services } = await computeImpact(state, { kind: 'DRAIN', nodeIds, graceful: true });
    await Promise.all(services.map((impact) => planService(impact, new Set(nodeIds), services)));
  }
  return { ...moves, guards: mergeGuards(moves.guards) };
};
