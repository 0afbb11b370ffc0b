// `skep dismiss`: ends the problem of an overlap, which stays until a user has checked the data.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { DismissProblemDocument } from '../generated/documents.ts';
import { resolveProblem } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { runForEach } from '../run-sequence.ts';

export const addDismiss = (runtime: CliRuntime, program: Command): void => {
  addSubcommand(
    runtime,
    program,
    'dismiss <problem...>',
    {
      summary: 'Dismiss a reported overlap of tasks, after you have checked the data',
      isAction: true,
      examples: ["dismiss shop_db --reason 'restored the backup'"],
    },
    noOptions,
    async (session, refs, options) =>
      runForEach(session, refs, options, async (ref, actionOptions) => {
        const { id } = await resolveProblem(session, ref, 'VOLUME_OVERLAP');
        return runAction(session, DismissProblemDocument, { problem: id }, actionOptions, () => [ref]);
      }),
  );
};
