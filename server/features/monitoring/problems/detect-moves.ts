// Reports moves that run or could not finish, and explains what their stop and their pause do to other problems.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Operation } from '../../../operations/operation.ts';
import {
  listActivatedNodeIds,
  mutationStep,
  type NextStep,
  nextStep,
  stepView,
  viewStep,
} from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findNodeReference } from '../../../swarm/nodes/node-reference.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { MovedService } from '../../storage/move/plan.ts';
import { formatRemovalOnHost } from '../../storage/move/removal-command.ts';
import {
  getHome,
  hasPartialCopy,
  isCopyVerified,
  type MoveRecord,
  type MoveStore,
} from '../../storage/move/store.ts';
import { listStrayData } from '../../storage/move/stray-data.ts';
import type { DetectedProblem, ProblemKind } from './problem.ts';

type MoveSources = Pick<ClusterDeps, 'clusters' | 'hosts'> & {
  moves: Pick<MoveStore, 'list'>;
  dataTracker: DataTracker;
};
/** `toReference` names a node of the move in a command. */
type NamedMove = MoveRecord & { toReference(node: MoveRecord['target']): string };
type Description = Pick<DetectedProblem, 'severity' | 'what' | 'cause' | 'next' | 'alternative'>;

/** A service shows these between the steps of its move. */
const intermediateKinds: ReadonlySet<ProblemKind> = new Set([
  'TEMPORARY_CHANGE_LEFT',
  'TASKS_MISSING',
  'UPDATE_STUCK',
  'PIN_MISMATCH',
  'PIN_DROPPED',
]);

const suggestWaiting = ({ operationId: id, services }: MoveRecord): NextStep =>
  viewStep(`Wait for the move of ${services[0]?.name}`, skep.waitForOperation(id));

const describeRunning = (move: MoveRecord, { name }: MovedService): Description => ({
  severity: 'WARNING',
  what: `${name} is stopped for its move to ${move.target.hostname}`,
  cause: {
    COPYING: `Skep copies its data from ${move.source.hostname}, and then starts it again`,
    REVERTING: `the move has ended early, and Skep starts it on ${move.source.hostname} again`,
    SWITCHED: `its data is on ${move.target.hostname} now, and Skep starts it there`,
  }[move.phase],
  next: move.isAccepted ? viewStep('Wait until it runs', skep.listTasks(name)) : suggestWaiting(move),
});

const describeRestored = ({ source, target, services }: MoveRecord, name: string): Description => ({
  severity: 'ERROR',
  what: `the move of ${name} was interrupted by a restore of the server`,
  cause: `the backup does not show how it ended. If ${name} has not run on ${target.hostname}, its data is on ${source.hostname}, and the copy may be unfinished`,
  next: viewStep(
    `See where it ran last. If that is ${source.hostname}, remove the copy on ${target.hostname}. If no task is listed, compare the two copies first. Then activate both nodes, and scale it to ${services[0]?.replicas}`,
    skep.listTasks(name),
  ),
});

const suggestAccepting = (
  { clusterId, target, toReference }: NamedMove,
  name: string,
  condition: string,
): NextStep =>
  mutationStep(
    `${condition}, accept the copy. Skep then starts ${name} on ${target.hostname}`,
    skep.acceptMove(name, { to: toReference(target) }, { to: target.nodeId }),
    clusterId,
  );

const suggestRemovingCopy = ({ target, volumes }: MoveRecord, condition: string): NextStep =>
  nextStep(
    `${condition}, run on ${target.hostname}`,
    volumes.map(({ name }) => formatRemovalOnHost([name])).join('; '),
  );

const describeRetainedCopy = (move: NamedMove, name: string): Description => {
  const { source, target, sourceDoubt } = move;
  const isVerified = isCopyVerified(move);
  const copy = isVerified ? `is complete up to the stop of ${name}` : 'may be incomplete';
  const consequence = `Skep keeps ${target.hostname} paused with its copy, which ${copy}`;
  const what = `${name} has data on both ${source.hostname} and ${target.hostname} after its move failed`;
  if (sourceDoubt === 'CHANGED')
    return {
      severity: 'ERROR',
      what,
      cause: `its volumes on ${source.hostname} may have been changed or replaced during the move. ${consequence}`,
      next: suggestRemovingCopy(move, `Check the data on ${source.hostname}. If nothing is missing`),
      ...(isVerified && { alternative: suggestAccepting(move, name, 'If that data is damaged') }),
    };
  return {
    severity: 'WARNING',
    what,
    cause: `${source.hostname} cannot confirm that it still has the data. ${consequence}`,
    next: nextStep(
      `Bring back the agent and Docker on ${source.hostname}. Skep then removes the copy and activates ${target.hostname}`,
      skep.listHosts(),
      stepView('NODE', source.nodeId),
    ),
    alternative: isVerified
      ? suggestAccepting(move, name, `If ${source.hostname} is gone for good`)
      : suggestRemovingCopy(
          move,
          `If ${source.hostname} is gone for good, save what you need from the copy. Then`,
        ),
  };
};

const describePartialCopy = (move: NamedMove, name: string): Description => {
  const { target, source, volumes, isCopyUsed, obstacle } = move;
  const names = volumes.map((volume) => volume.name);
  const what = `${target.hostname} may have an unfinished copy of the data of ${name}`;
  if (isCopyUsed)
    return {
      severity: 'ERROR',
      what,
      cause: `a container has used that copy, so Skep keeps it. The complete data is on ${source.hostname}`,
      next: nextStep(
        `Save what was written to ${formatNames(names)} on ${target.hostname}, then run there`,
        formatRemovalOnHost(names),
      ),
    };
  if (move.sourceDoubt !== null) return describeRetainedCopy(move, name);
  return {
    severity: 'WARNING',
    what,
    cause: `Skep could not remove it, and keeps the node paused so that no task starts on it${obstacle ? `: ${obstacle}` : ''}`,
    next: nextStep(
      `Bring back the agent and Docker on ${target.hostname}. Skep then removes the copy and activates the node`,
      skep.listHosts(),
      stepView('NODE', target.nodeId),
    ),
    alternative: viewStep(
      'If the machine is gone for good, remove it',
      skep.decommission(target.nodeId, { forget: true }),
    ),
  };
};

const describeLostVolumes = (move: NamedMove, name: string): Description => {
  const { source, target, services, lostVolumes } = move;
  const [lost, { hostname }] = [formatNames(lostVolumes), getHome(move)];
  const commands = services.flatMap((service) => [
    skep.pinService(service.name, [move.toReference(getHome(move))]),
    ...(service.replicas > 0 ? [skep.scaleService(service.name, service.replicas)] : []),
  ]);
  const hasFullCopy = hasPartialCopy(move) && isCopyVerified(move);
  const otherCopy = hasPartialCopy(move)
    ? `. It keeps ${target.hostname} paused with its copy, which ${hasFullCopy ? 'is complete' : 'may be incomplete'}`
    : move.phase === 'SWITCHED'
      ? `. The stale copy on ${source.hostname} has the data from before the move`
      : '';
  const restore = nextStep(`Restore ${lost} on ${hostname}, then start it there`, chain(...commands));
  const [next, alternative] = hasFullCopy
    ? [suggestAccepting(move, name, 'To keep the data'), restore]
    : [restore, suggestRemovingCopy(move, 'When you no longer need the copy')];
  return {
    severity: 'ERROR',
    what: `${name} lost data on ${hostname} during its move`,
    cause: `something outside Skep, such as a prune, removed ${lost}, so Skep did not start ${name} again${otherCopy}`,
    next,
    ...(hasPartialCopy(move) && { alternative }),
  };
};

const describeUnfinished = (move: NamedMove, name: string): Description => {
  const { phase, source, target, pending, obstacle } = move;
  if (move.isRestored) return describeRestored(move, name);
  if (move.lostVolumes.length > 0) return describeLostVolumes(move, name);
  if (!pending.includes('SERVICES') && hasPartialCopy(move)) return describePartialCopy(move, name);
  return {
    severity: pending.includes('SERVICES') ? 'ERROR' : 'WARNING',
    what: `the move of ${name} has not finished`,
    cause: `its data is on ${(phase === 'SWITCHED' ? target : source).hostname}, but Skep could not ${pending.includes('SERVICES') ? 'start it there' : 'activate the nodes again'}${obstacle ? `: ${obstacle}` : ''}`,
    next: nextStep(
      'Bring back a manager and its agent. Skep then finishes the move',
      skep.listHosts(),
      stepView('NODES'),
    ),
  };
};

const toFinding = (
  { clusterId }: MoveRecord,
  { id, name }: Pick<MovedService, 'id' | 'name'>,
  kind: ProblemKind,
  description: Description,
): DetectedProblem => ({
  kind,
  clusterId,
  subject: { kind: 'SERVICE', id, name },
  since: null,
  graceMs: 0,
  ...description,
});

const detectMove = ({ dataTracker }: MoveSources, move: NamedMove, isOpen: boolean): DetectedProblem[] => {
  const { services, pending, isAccepted, obstacle } = move;
  if (isOpen || (isAccepted && obstacle === null && pending.includes('SERVICES')))
    return services
      .filter(({ replicas }) => replicas > 0 && pending.includes('SERVICES'))
      .map((service) => ({
        ...toFinding(move, service, 'SERVICE_MOVING', describeRunning(move, service)),
        isPlanned: true,
      }));
  const unfinished = services
    .slice(0, pending.length + move.lostVolumes.length > 0 ? 1 : 0)
    .map((service) => toFinding(move, service, 'MOVE_UNFINISHED', describeUnfinished(move, service.name)));
  const strays = listStrayData(dataTracker, move).map(
    ({ serviceId: id, name, nodeId, hostname, volume }) => ({
      ...toFinding(move, { id, name }, 'STRAY_DATA', {
        severity: 'WARNING',
        what: `${name} ran on ${hostname} without its data`,
        cause: `a change outside Skep started it during its move. What it wrote then is only in the volume ${volume} on ${hostname}`,
        next: nextStep(
          `Save what you need from that volume, then run on ${hostname}`,
          formatRemovalOnHost([volume]),
        ),
      }),
      topic: `stray-data-${nodeId}-${volume}`,
    }),
  );
  return [...unfinished, ...strays];
};

/** Whether the finding's advice is to activate a node that the move keeps paused. */
const awaitsPausedNode = ({ next }: DetectedProblem, { source, target, pending }: MoveRecord): boolean => {
  const nodeIds = listActivatedNodeIds(next);
  return (
    (pending.includes('SOURCE') && nodeIds.includes(source.nodeId)) ||
    (pending.includes('TARGET') && nodeIds.includes(target.nodeId))
  );
};

const refineForMove = (finding: DetectedProblem, move: NamedMove, isOpen: boolean): DetectedProblem[] => {
  const { kind, clusterId, subject, severity } = finding;
  if (clusterId !== move.clusterId) return [finding];
  const isMoved = move.pending.includes('SERVICES') && move.services.some(({ id }) => id === subject.id);
  if (isMoved && !move.isRestored && intermediateKinds.has(kind)) return [];
  if (isOpen && kind === 'LOW_SPARE_CAPACITY') return [{ ...finding, isPlanned: true }];
  if (!awaitsPausedNode(finding, move)) return [finding];
  const { stackExplanation: _, ...rest } = finding;
  if (!isOpen) return [{ ...rest, next: describeUnfinished(move, move.services[0]?.name ?? '').next }];
  const next = nextStep('Wait until a move has ended, which keeps the node paused');
  return [{ ...rest, next, isPlanned: true, severity: severity === 'ERROR' ? 'WARNING' : severity }];
};

export const addMoveFindings = (
  sources: MoveSources,
  operations: readonly Operation[],
  findings: DetectedProblem[],
): DetectedProblem[] =>
  sources.moves.list().reduce((all, record) => {
    const move: NamedMove = {
      ...record,
      toReference: ({ nodeId: id, hostname }) => findNodeReference(sources, { id, hostname }),
    };
    const isOpen = operations.some(({ id }) => id === move.operationId);
    return [
      ...all.flatMap((finding) => refineForMove(finding, move, isOpen)),
      ...detectMove(sources, move, isOpen),
    ];
  }, findings);
