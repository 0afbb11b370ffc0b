// `skep service accept-move`
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { AcceptDataMoveDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';

export const addServiceAcceptMove = (runtime: CliRuntime, service: Command): void => {
  addSubcommand<{ to?: string; from?: string }>(
    runtime,
    service,
    'accept-move <service>',
    {
      summary: 'Give up the data that a service left behind or lost, or accept a copy that you made',
      isAction: true,
      examples: [
        "service accept-move db --reason 'restored from the backup'",
        'service accept-move db --to cloud03',
      ],
    },
    (command) =>
      command
        .option('--to <node>', 'the node to which you copied its volumes and folders while it was stopped')
        .option('--from <node>', 'the node that you copied from; default: the only one with its data'),
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, service: name, to: options.to, from: options.from };
      return runAction(session, AcceptDataMoveDocument, input, options, () => [name]);
    },
  );
};
