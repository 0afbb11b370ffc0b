// The outcome of a command, as it is journaled and reported to the server.

import * as z from 'zod/mini';
import type { CommandName } from '../../protocol/commands.ts';
import { type EngineTimes, failureCodes } from '../../protocol/messages.ts';
import type { ResultOf } from '../../protocol/results.ts';

export const completionSchema = z.discriminatedUnion('outcome', [
  z.object({ outcome: z.literal('DONE'), result: z.unknown() }),
  z.object({
    outcome: z.enum(['FAILED', 'REFUSED', 'UNKNOWN']),
    failure: z.object({ code: z.enum(failureCodes), message: z.string() }),
  }),
]);

export type Completion = z.infer<typeof completionSchema>;

/** A completion plus transient data that is sent to the server but never journaled. */
export type CompletionReport = Completion & {
  readonly seen?: object | undefined;
  readonly engine?: EngineTimes | undefined;
};

/** The result of a command. `seen` is the state from a read that started after its effect. */
export interface ExecutionResult<Name extends CommandName = CommandName> {
  readonly result: ResultOf<Name>;
  readonly seen?: object | undefined;
}
