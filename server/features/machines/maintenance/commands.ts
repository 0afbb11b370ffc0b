// The state of a maintenance in which a client runs a command for each node. The client asks for every node, so that no
// node is drained after the client has died.

import { sh } from '../../../../shared/shell-quote.ts';
import type { Operation } from '../../../operations/operation.ts';
import { awaitUser, type StepReport } from '../../../operations/step-status.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan, NodeCommand } from './plan.ts';

export const commandEvents = ['START', 'DONE', 'FAILED'] as const;

/** The plan of proceedMaintenance. A START without a node gets the id of the next one. */
export type ProceedPlan = { id: string; nodeIds: string[]; command?: (typeof commandEvents)[number] };

/** Returns the nodes in progress that have not proceeded, and whose command has one of these states. */
export const listNodesWithCommand = (
  { targets }: Operation,
  { works }: MaintenancePlan,
  ...states: NodeCommand['state'][]
): MaintainedNode[] =>
  targets.flatMap((target) => {
    const work = works[target.id ?? ''];
    const isOpen = target.state === 'RUNNING' && work?.wentOn === null;
    return isOpen && target.id !== null && work.command && states.includes(work.command.state)
      ? [{ nodeId: target.id, target, work }]
      : [];
  });

const isRequestForNode = ({ action, state, plan }: Operation, maintenanceId: string): boolean => {
  if (action !== 'proceedMaintenance' || state !== 'RUNNING') return false;
  const { id, command, nodeIds } = plan as ProceedPlan;
  return id === maintenanceId && command === 'START' && nodeIds.length === 0;
};

/** Returns why no further node starts, or null if a client waits for one or the maintenance has no commands. */
export const explainWaitForClient = (
  { operations }: Pick<MaintenanceDeps, 'operations'>,
  maintenance: Operation,
  plan: MaintenancePlan,
): string | null => {
  if (!plan.withCommands) return null;
  const [blocker] = listNodesWithCommand(maintenance, plan, 'PENDING', 'FAILED');
  if (blocker) return `waiting for the command of ${blocker.target.name}`;
  const open = operations().listOpen();
  return open.some((other) => isRequestForNode(other, maintenance.id))
    ? null
    : 'waiting until a client asks for the next node';
};

/**
 * @param state continues the node's name, such as `is drained`.
 * @returns null once the command has succeeded.
 */
export const describeCommandWait = (
  { target: { name }, work: { command, reference = name } }: MaintainedNode,
  state: string,
): StepReport | null => {
  if (!command || command.state === 'SUCCEEDED') return null;
  if (command.state === 'PENDING') return `${name} ${state}, and waits for its command`;
  if (command.state === 'RUNNING')
    return `${name} ${state}, and ${command.startedBy?.name} has started its command`;
  return awaitUser(
    'SKIP_COMMAND',
    `${name} ${state}, and its command ${command.cause}; repeat it with skep maintenance exec`,
    sh`, or skip it with: skep maintenance proceed ${reference}`,
  );
};
