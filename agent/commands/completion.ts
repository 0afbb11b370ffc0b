// How a command ended, as the journal keeps it and the server is told.

import * as z from 'zod/mini';
import type { CommandName } from '../../protocol/commands.ts';
import { type EngineTimes, failureCodes } from '../../protocol/messages.ts';
import type { ResultOf } from '../../protocol/results.ts';

export const completion = z.discriminatedUnion('outcome', [
  z.object({ outcome: z.literal('DONE'), result: z.unknown() }),
  z.object({
    outcome: z.enum(['FAILED', 'REFUSED', 'UNKNOWN']),
    failure: z.object({ code: z.enum(failureCodes), message: z.string() }),
  }),
]);

/** How a command ended. */
export type Completion = z.infer<typeof completion>;

/** With what is of its moment, and never journaled. */
export type Ending = Completion & {
  readonly seen?: object | undefined;
  readonly engine?: EngineTimes | undefined;
};

/** What came of a command: its answer, and what a read begun after its effect showed. */
export interface Carried<Name extends CommandName = CommandName> {
  readonly result: ResultOf<Name>;
  readonly seen?: object | undefined;
}
