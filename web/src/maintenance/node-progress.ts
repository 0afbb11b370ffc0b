// Derives the progress of each node in a rolling maintenance.
import { formatEngineVersions } from '../../../shared/engine-versions.ts';
import type { MaintenancesQuery } from '../../generated/documents.ts';
import { formatEnum } from '../ui/format.ts';
import { labelMessage } from '../ui/label-message.ts';
import type { StateName } from '../ui/state.tsx';
import { describeStepStatus, toStepSentence } from './step-text.ts';

export type MaintenanceOperation = MaintenancesQuery['operations']['edges'][number]['node'];

/**
 * Whether the node is drained and waiting to continue. If it is waiting for a hook, the server refuses a
 * manual go-ahead.
 */
const isAwaitingGoAhead = ({
  phase,
  wentOn,
  commandState,
}: {
  phase: string;
  wentOn: string | null;
  commandState?: string | null;
}): boolean => phase === 'GO_AHEAD' && wentOn === null && commandState !== 'RUNNING';

export type NodeProgress = {
  id: string;
  name: string;
  state: string;
  /** Null until work on the node starts. */
  phase: string | null;
  earlier: string | null;
  wentOn: string | null;
  isWaiting: boolean;
  hasEnded: boolean;
  causesOutage: boolean;
  skipsDrain: boolean;
  /** The versions of its engine before and after, as far as they are known. */
  engine: string;
  /** A description of the node's latest step. */
  detail: string | null;
  failure: string | null;
};

/** Returns the nodes in the order of the operation's targets, so nodes in progress keep their position. */
export const getNodeProgress = ({ targets, steps, maintenance }: MaintenanceOperation): NodeProgress[] => {
  const latestSteps = new Map(steps.map((step) => [step.target, step]));
  const describeLatestStep = (node: string | null, hostname: string): string | null => {
    const step = node === null ? null : latestSteps.get(node);
    return step ? toStepSentence(step, hostname) : null;
  };
  const statusByNode = new Map(maintenance?.nodes.map((status) => [status.id, status]));
  return targets.map(({ id, name, state, failure }) => {
    const status = id === null ? undefined : statusByNode.get(id);
    const hasEnded = ['SUCCEEDED', 'FAILED', 'SKIPPED'].includes(state);
    return {
      id: id ?? name,
      name,
      state,
      phase: status?.phase ?? null,
      earlier: status?.earlier ?? null,
      wentOn: status?.wentOn ?? null,
      isWaiting: !hasEnded && status !== undefined && isAwaitingGoAhead(status),
      hasEnded,
      causesOutage: status?.causesOutage ?? false,
      skipsDrain: status?.skipsDrain ?? false,
      engine: formatEngineVersions(status ?? {}),
      detail: hasEnded ? null : describeLatestStep(id, name),
      failure: failure ? labelMessage('Cause', failure.title) : null,
    };
  });
};

/** Returns why the next node cannot start yet, or null if it only waits for the nodes in progress. */
export const getNextNodeWaitReason = ({
  steps,
  targets,
  maintenance,
}: MaintenanceOperation): string | null => {
  const inProgress = targets.filter(({ state }) => state === 'RUNNING').length;
  if (maintenance && inProgress >= maintenance.maxUnavailable) return null;
  const step = steps.findLast(({ name, state }) => name === 'await turn' && state === 'RUNNING');
  return step ? describeStepStatus(step) : null;
};

const phaseLabels: Readonly<Record<string, string>> = {
  DRAIN: 'Its tasks move away',
  GO_AHEAD: 'Ready to restart',
  BACK: 'Should come back',
  ACTIVATE: 'Takes tasks again soon',
  WORKLOAD: 'Waits for its services',
  TRAFFIC: 'Takes traffic again soon',
};

export const describeNodeProgress = ({
  state,
  phase,
  isWaiting,
}: NodeProgress): readonly [StateName, string] => {
  if (state === 'FAILED') return ['bad', 'Failed'];
  if (state === 'SUCCEEDED') return ['ok', 'Done'];
  if (isWaiting) return ['warn', 'Waits for you'];
  if (phase === null) return ['off', state === 'PENDING' ? 'Not started' : formatEnum(state)];
  return ['busy', phaseLabels[phase] ?? formatEnum(phase)];
};

export type NodeMaintenance = { operation: MaintenanceOperation; node: NodeProgress };

/** Returns the maintenance that works on the node, or else one that has not reached it yet. */
export const findNodeMaintenance = (
  operations: readonly MaintenanceOperation[],
  nodeId: string,
): NodeMaintenance | null => {
  const open = operations.flatMap((operation) =>
    getNodeProgress(operation).flatMap((node) =>
      node.id === nodeId && !node.hasEnded ? { operation, node } : [],
    ),
  );
  return open.find(({ node }) => node.phase !== null) ?? open[0] ?? null;
};
