// One step of a deployment sent to a manager, again while a port that it needs is still being given up.

import type { CommandName, NamedCommand } from '../../../protocol/commands.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import { toCommandFailure } from '../../hosts/agents/commands.ts';
import type { Target } from '../../operations/operation.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { changeThroughManager } from '../../swarm/clusters/managers/change-through-manager.ts';
import type { Context } from './deployment.ts';
import type { Present } from './present.ts';

/** `needs`: what the agent has to allow. `again`: tells the command from an earlier one of the same target. */
type Sent<Name extends CommandName> = [
  target: Target,
  body: NamedCommand<Name>,
  needs?: readonly string[],
  again?: string,
];

/** A port moves from one service of the stack to another: it is free a moment after the first was changed or removed. */
const isOwnPort = ({ message }: Failure, { services }: Present): boolean => {
  const [, holder] = /already in use by service '([^']+)'/.exec(message) ?? [];
  return services.some(({ name }) => name === holder);
};
const portMs = 20_000;
const portEveryMs = 300;

export const send = async <Name extends CommandName>(
  { parts, run, plan, present }: Context,
  ...[target, body, needs = [], again = '']: Sent<Name>
): Promise<ResultOf<Name>> => {
  const step = `${body.kind}:${target.name}${again}`;
  return run.step('send', target.id, async (tell) => {
    let taken: Failure | null = null;
    let tried = 0;
    const sent = await waitFor(
      run,
      async () => {
        tried += 1;
        const change = { step: tried === 1 ? step : `${step}:port:${tried}`, body, needs };
        try {
          return await changeThroughManager(parts, run, plan.clusterId, change, tell);
        } catch (error) {
          if (!(error instanceof Failure) || !isOwnPort(error, present)) throw error;
          tell(error.message);
          taken = error;
          return null;
        }
      },
      { timeoutMs: portMs, intervalMs: portEveryMs },
    );
    if (!sent) throw taken;
    if (sent.outcome !== 'DONE') throw toCommandFailure(sent);
    return sent.result;
  });
};
