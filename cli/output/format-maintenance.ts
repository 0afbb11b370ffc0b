// Formats the status of a rolling maintenance for the terminal.

import { formatEngineVersions } from '../../shared/engine-versions.ts';
import { isUsableNodeName } from '../../shared/node-name.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import type { MaintenanceByIdQuery } from '../generated/documents.ts';
import { translateLegacyText } from '../legacy-wording.ts';
import { describeFailure } from './format-failure.ts';
import { getCause } from './format-finding.ts';
import { capitalize, formatTable } from './print.ts';

export type MaintenanceOperation = NonNullable<MaintenanceByIdQuery['operation']>;

/** Returns the ids of the nodes that are waiting for the user's go-ahead. */
export const getWaitingNodeIds = ({ maintenance, state }: MaintenanceOperation): string[] =>
  state === 'RUNNING'
    ? (maintenance?.nodes ?? []).flatMap(({ id, phase, wentOn, commandState }) =>
        phase === 'GO_AHEAD' && wentOn === null && (commandState ?? 'SUCCEEDED') === 'SUCCEEDED' ? [id] : [],
      )
    : [];

export const formatMaintenance = (operation: MaintenanceOperation): string => {
  const { id, state, reason, cluster, progress, maintenance, targets, steps, failure } = operation;
  /** Returns the detail of a target's unfinished step. Null selects the steps that have no target. */
  const getCurrentDetail = (target: string | null): string =>
    translateLegacyText(
      steps.findLast((step) => step.target === target && step.endedAt === null)?.detail ?? '',
    );
  const rows = targets.map((target) => {
    const startedNode = maintenance?.nodes.find((node) => node.id === target.id);
    return [
      target.id ?? '',
      target.name,
      capitalize(target.state),
      startedNode ? capitalize(startedNode.phase) : '',
      startedNode ? capitalize(startedNode.earlier) : '',
      startedNode ? formatEngineVersions(startedNode) : '',
      target.failure ? `${getCause(target.failure)} (${target.failure.code})` : getCurrentDetail(target.id),
    ];
  });
  const isWaitingForServices = (nodeId: string | null): boolean =>
    maintenance?.nodes.some((node) => node.id === nodeId && node.phase === 'WORKLOAD') ?? false;
  const nextNodeDetail = getCurrentDetail(null);
  return [
    `ID:\t\t${id}`,
    `State:\t\t${state}`,
    ...(cluster ? [`Cluster:\t${toSingleLine(cluster.name)}`] : []),
    ...(reason ? [`Reason:\t\t${toSingleLine(reason)}`] : []),
    ...(progress ? [`Progress:\t${progress.done} of ${progress.total} ${progress.unit}`] : []),
    ...(maintenance ? [`At a time:\t${maintenance.maxUnavailable}`] : []),
    ...(maintenance?.pausedBy ? [`Paused by:\t${toSingleLine(maintenance.pausedBy)}`] : []),
    ...(nextNodeDetail === '' ? [] : [`Next node:\t${nextNodeDetail}`]),
    '',
    formatTable(['NODE ID', 'NODE', 'STATE', 'PHASE', 'RETURNS TO', 'ENGINE', 'NOW'], rows),
    ...(maintenance?.hasCommands && state === 'RUNNING'
      ? [
          '',
          sh`If the client of this maintenance has stopped, continue with: skep maintenance exec COMMAND --operation ${id}`,
          sh`To end it, and activate its nodes: skep op cancel ${id}`,
        ]
      : []),
    ...(getWaitingNodeIds(operation).length > 0 && !maintenance?.hasCommands
      ? ['', sh`Nodes are waiting for your go-ahead: skep maintenance proceed --operation ${id}`]
      : []),
    ...targets
      .filter((target) => target.state === 'RUNNING' && isWaitingForServices(target.id))
      .map(
        ({ id: nodeId, name }) =>
          `\nTo stop waiting for the services of ${toSingleLine(name)}: skep maintenance proceed ${quoteForShell(isUsableNodeName(name) ? name : (nodeId ?? name))} --override WORKLOAD_INCOMPLETE --reason REASON`,
      ),
    ...(failure ? ['', describeFailure(operation)] : []),
  ].join('\n');
};
