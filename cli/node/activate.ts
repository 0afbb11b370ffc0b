// `skep node activate`, the counterpart of a drain.

import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { SetNodeAvailabilityDocument } from '../generated/documents.ts';
import { toNodesInput } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { addExpectedOptions, type ExpectedOptions, toExpectedInput } from './expected.ts';

export const addNodeActivate = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<ExpectedOptions & { withdraw?: true }>(
    runtime,
    node,
    'activate <node...>',
    {
      summary: 'Let drained or paused nodes take tasks again',
      isAction: true,
      examples: ["node activate cloud02 --reason 'the new disks are in'", 'node activate cloud02 --withdraw'],
    },
    (command) =>
      addExpectedOptions(
        command.option(
          '--withdraw',
          'end only your own drain or pause; a node stays out while another stands',
        ),
      ),
    async (session, names, options) => {
      const input = {
        ...(await toNodesInput(session, names)),
        ...toExpectedInput(options),
        availability: 'ACTIVE' as const,
        withdraw: options.withdraw,
      };
      return runAction(session, SetNodeAvailabilityDocument, input, options, () => names);
    },
  );
};
