// `skep node rm`
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { RemoveNodesDocument } from '../generated/documents.ts';
import { printNodesOfHosts, toNodesInput } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';

export const addNodeRemove = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<{ force?: boolean }>(
    runtime,
    node,
    'rm <node...>',
    {
      summary: 'Remove nodes from the swarm',
      isAction: true,
      aliases: ['remove'],
      examples: ['node rm cloud02', 'node rm --force cloud02'],
    },
    (command) => command.option('-f, --force', 'also remove nodes that are Ready'),
    async (session, names, options) =>
      runAction(
        session,
        RemoveNodesDocument,
        { ...(await toNodesInput(session, names)), force: options.force },
        options,
        (operation) => {
          printNodesOfHosts(session, names, operation.targets);
          return names;
        },
      ),
  );
};
