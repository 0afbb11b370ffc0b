// The safety check COMMAND_RUNNING. A command that has not ended may still reboot its node, so neither a second command
// nor tasks may start there.

import type { Guard, Operation } from '../../../operations/operation.ts';
import type { Rule } from '../../../operations/rules.ts';
import { nodeSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { listNodesWithCommand } from './commands.ts';
import type { MaintenanceDeps } from './deps.ts';
import { getMaintenancePlan, type MaintainedNode, type MaintenancePlan } from './plan.ts';

const toGuard = ({ nodeId, target: { name }, work: { command } }: MaintainedNode): Guard => {
  const isRunning = command?.state === 'RUNNING';
  return withMessage({
    guard: 'COMMAND_RUNNING',
    title: isRunning ? `the command for ${name} may still be running` : `${name} may still reboot`,
    subjects: [
      nodeSubject(
        { id: nodeId, hostname: name },
        `got its command from ${command?.startedBy?.name} at ${command?.startedAt}`,
      ),
    ],
    nextSteps: [
      nextStep(
        isRunning
          ? 'Wait for it. If its client has died, make sure that the command has ended too'
          : 'Wait for the reboot',
      ),
    ],
  });
};

export const checkRunningCommands = (
  operation: Operation,
  plan: MaintenancePlan,
  nodeIds: readonly string[],
): Guard[] =>
  listNodesWithCommand(operation, plan, 'RUNNING')
    .filter(({ nodeId }) => nodeIds.includes(nodeId))
    .map(toGuard);

/** A cancellation activates the nodes of a maintenance. */
export const createRunningCommandRule = ({ operations }: Pick<MaintenanceDeps, 'operations'>): Rule => ({
  validate: async ({ action, targets: [target] }) => {
    if (action !== 'cancelOperation') return {};
    const open = operations().listOpen();
    const maintenance = open.find(({ id }) => id === target?.id);
    const plan = maintenance && getMaintenancePlan(maintenance);
    if (!plan) return {};
    const awaitingReboot =
      plan.proceed === 'REBOOT' ? listNodesWithCommand(maintenance, plan, 'SUCCEEDED') : [];
    return {
      guards: [...listNodesWithCommand(maintenance, plan, 'RUNNING'), ...awaitingReboot].map(toGuard),
    };
  },
});
