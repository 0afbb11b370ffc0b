// The result of an agent command, and its conversion to a typed completion or to a failure.

import type { CommandName } from '../../../protocol/commands.ts';
import type { CommandOutcome, EngineTimes } from '../../../protocol/messages.ts';
import { parseResult, type ResultOf } from '../../../protocol/results.ts';
import { Failure, isFailureCode } from '../../platform/failure.ts';

/** How a command ended, before its result is parsed. */
export type CommandResult = {
  outcome: CommandOutcome;
  result: unknown;
  failure: { code: string; message: string } | null;
  /**
   * The state that the agent read after the effect. It is only present in a fresh result and is never stored.
   */
  seen?: unknown;
  /**
   * The engine calls that the agent reports, if they were requested. They are neither stored nor verified.
   */
  engine?: EngineTimes | null;
};

/** How a command ended, with the result that its name implies. */
export type Completion<Name extends CommandName> = Omit<CommandResult, 'outcome' | 'result'> &
  ({ outcome: 'DONE'; result: ResultOf<Name> } | { outcome: Exclude<CommandOutcome, 'DONE'>; result: null });

export const toCompletion = <Name extends CommandName>(
  kind: Name,
  { outcome, result, ...rest }: CommandResult,
): Completion<Name> =>
  outcome === 'DONE'
    ? { ...rest, outcome, result: parseResult(kind, result) }
    : { ...rest, outcome, result: null };

/** Converts a command's failure to the one that the operation reports. */
export const toCommandFailure = ({ failure, outcome }: CommandResult): Failure => {
  const code = failure && isFailureCode(failure.code) ? failure.code : 'ENGINE_ERROR';
  if (outcome === 'UNKNOWN')
    return new Failure(
      'OUTCOME_UNKNOWN',
      failure?.message ?? 'the agent sent no result',
      'check the result, then decide',
    );
  // Strip the gRPC prefix from the managers' messages.
  const message = failure?.message.replaceAll(/rpc error: code = \w+ desc = /g, '');
  return new Failure(code, message ?? 'the command failed');
};
