// Sends one step of a deployment to a manager, retrying while a port that it needs is still being released.

import type { CommandName, NamedCommand } from '../../../../../protocol/commands.ts';
import type { ResultOf } from '../../../../../protocol/results.ts';
import { toCommandFailure } from '../../../../hosts/agents/command-result.ts';
import type { Target } from '../../../../operations/operation.ts';
import { waitFor } from '../../../../operations/wait.ts';
import { Failure } from '../../../../platform/failure.ts';
import { changeThroughManager } from '../../../../swarm/clusters/managers/change-through-manager.ts';
import type { ExecutionContext } from '../deployment.ts';
import type { StackState } from '../stack-state.ts';

export type SendContext = Pick<ExecutionContext, 'deps' | 'run' | 'plan' | 'restoreAttempt'> & {
  current: Pick<StackState, 'services'>;
};

/**
 * `needs` lists what the agent must allow. `stepSuffix` distinguishes the command from an earlier one for the
 * same target.
 */
type SendArgs<Name extends CommandName> = [
  target: Target,
  body: NamedCommand<Name>,
  needs?: readonly string[],
  stepSuffix?: string,
];

/**
 * A port that moves between services of the stack is released shortly after the first service is updated or
 * removed.
 */
const isPortConflictWithinStack = ({ message }: Failure, { services }: SendContext['current']): boolean => {
  const [, portOwner] = /already in use by service '([^']+)'/.exec(message) ?? [];
  return services.some(({ name }) => name === portOwner);
};
const portTimeoutMs = 20_000;
const portRetryIntervalMs = 300;

export const sendDeployCommand = async <Name extends CommandName>(
  { deps, run, plan, current, restoreAttempt }: SendContext,
  ...[target, body, needs = [], stepSuffix = '']: SendArgs<Name>
): Promise<ResultOf<Name>> => {
  // Stored commands are found by these names, also those of earlier releases.
  const step =
    restoreAttempt === undefined
      ? `${body.kind}:${target.name}${stepSuffix}`
      : `restore:${target.id ?? target.name}:${body.kind}:${restoreAttempt}${stepSuffix}:sent`;
  return run.step('send', target.id, async (report) => {
    let portConflict: Failure | null = null;
    let attempt = 0;
    const response = await waitFor(
      run,
      async () => {
        attempt += 1;
        const change = { step: attempt === 1 ? step : `${step}:port:${attempt}`, body, needs };
        try {
          return await changeThroughManager(deps, run, plan.clusterId, change, report);
        } catch (error) {
          if (!(error instanceof Failure) || !isPortConflictWithinStack(error, current)) throw error;
          report(error.message);
          portConflict = error;
          return null;
        }
      },
      { timeoutMs: portTimeoutMs, intervalMs: portRetryIntervalMs },
    );
    if (!response) throw portConflict;
    if (response.outcome !== 'DONE') throw toCommandFailure(response);
    return response.result;
  });
};
