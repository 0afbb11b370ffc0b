// `skep node activate`, the counterpart of a drain.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { SetNodeAvailabilityDocument } from '../generated/documents.ts';
import { toNodesInput } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';

export const addNodeActivate = (runtime: CliRuntime, node: Command): void => {
  addSubcommand(
    runtime,
    node,
    'activate <node...>',
    {
      summary: 'Let drained or paused nodes take tasks again',
      isAction: true,
      examples: ["node activate cloud02 --reason 'the new disks are in'"],
    },
    noOptions,
    async (session, names, options) => {
      const input = { ...(await toNodesInput(session, names)), availability: 'ACTIVE' as const };
      return runAction(session, SetNodeAvailabilityDocument, input, options, () => names);
    },
  );
};
