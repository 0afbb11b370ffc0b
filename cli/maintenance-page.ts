// Formats the status of a rolling maintenance for the terminal.
import type { MaintenanceByIdQuery } from './generated/documents.ts';
import { inOwnWords } from './own-words.ts';
import { capitalised, tableOf } from './print.ts';
import { describeTrouble } from './report.ts';

export type MaintenanceOperation = NonNullable<MaintenanceByIdQuery['operation']>;

/** Returns the ids of the nodes that are waiting for the user's go-ahead. */
export const getWaitingNodeIds = ({ maintenance, state }: MaintenanceOperation): string[] =>
  state === 'RUNNING'
    ? (maintenance?.nodes ?? []).flatMap(({ id, phase, wentOn }) =>
        phase === 'GO_AHEAD' && wentOn === null ? [id] : [],
      )
    : [];

export const formatMaintenance = (operation: MaintenanceOperation): string => {
  const { id, state, reason, cluster, progress, maintenance, targets, steps, failure } = operation;
  /** Returns the detail of a target's unfinished step. Null selects the steps that have no target. */
  const getCurrentDetail = (target: string | null): string =>
    inOwnWords(steps.findLast((step) => step.target === target && step.endedAt === null)?.detail ?? '');
  const rows = targets.map((target) => {
    const startedNode = maintenance?.nodes.find((node) => node.id === target.id);
    return [
      target.id ?? '',
      target.name,
      capitalised(target.state),
      startedNode ? capitalised(startedNode.phase) : '',
      startedNode ? capitalised(startedNode.earlier) : '',
      target.failure
        ? `${target.failure.code}: ${inOwnWords(target.failure.message)}`
        : getCurrentDetail(target.id),
    ];
  });
  const nextNodeDetail = getCurrentDetail(null);
  return [
    `ID:\t\t${id}`,
    `State:\t\t${state}`,
    ...(cluster ? [`Cluster:\t${cluster.name}`] : []),
    ...(reason ? [`Reason:\t\t${reason}`] : []),
    ...(progress ? [`Progress:\t${progress.done} of ${progress.total} ${progress.unit}`] : []),
    ...(maintenance ? [`At a time:\t${maintenance.maxUnavailable}`] : []),
    ...(maintenance?.pausedBy ? [`Paused by:\t${maintenance.pausedBy}`] : []),
    ...(nextNodeDetail === '' ? [] : [`Next node:\t${nextNodeDetail}`]),
    '',
    tableOf(['NODE ID', 'NODE', 'STATE', 'PHASE', 'RETURNS TO', 'NOW'], rows),
    ...(getWaitingNodeIds(operation).length > 0
      ? ['', `Nodes are waiting for your go-ahead: skep maintenance proceed --operation ${id}`]
      : []),
    ...(failure ? ['', describeTrouble(operation)] : []),
  ].join('\n');
};
