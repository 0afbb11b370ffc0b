// `skep drain` and `skep decommission`, which have no equivalent in the Docker CLI.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, parsedOption } from '../command.ts';
import { DecommissionNodesDocument, DrainNodesDocument } from '../generated/documents.ts';
import { printNodesOfHosts, toNodesInput } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { parseDuration } from '../values.ts';

const deadlineOption = (description: string) =>
  parsedOption('--deadline <duration>', description, parseDuration);

const gracefulDescription =
  'move tasks by their update policy before the drain; never leave local data behind';

export const addDrain = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<{ deadline?: number; parallel?: boolean; graceful?: boolean }>(
    runtime,
    program,
    'drain <node...>',
    {
      summary: 'Drain nodes and wait until they are empty',
      isAction: true,
      examples: [
        "drain cloud02 --graceful --deadline 10m --reason 'new disks'",
        'drain cloud02 cloud03 --parallel --dry-run',
      ],
    },
    (command) =>
      command
        .addOption(deadlineOption('time limit; the nodes stay drained after it'))
        .option('--graceful', gracefulDescription)
        .option('--parallel', 'drain all nodes at the same time; default: one by one'),
    async (session, names, options) =>
      runAction(
        session,
        DrainNodesDocument,
        {
          ...(await toNodesInput(session, names)),
          deadlineSeconds: options.deadline,
          parallel: options.parallel,
          graceful: options.graceful,
        },
        options,
        () => names,
      ),
  );
};

export const addDecommission = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<{ deadline?: number; force?: boolean; forget?: boolean; graceful?: boolean }>(
    runtime,
    program,
    'decommission <node...>',
    {
      summary: 'Remove nodes from their swarm for good: drain, demote, leave and remove',
      isAction: true,
      examples: [
        "decommission cloud03 --graceful --reason 'it is sold'",
        'decommission cloud03 --force --dry-run',
        'decommission cloud03 --forget',
      ],
    },
    (command) =>
      command
        .addOption(deadlineOption('time limit for draining'))
        .option('--graceful', gracefulDescription)
        .option('-f, --force', 'also remove nodes whose host cannot be reached')
        .option('--forget', 'also forget the hosts and refuse their agents; default: keep them as retired'),
    async (session, names, options) =>
      runAction(
        session,
        DecommissionNodesDocument,
        {
          ...(await toNodesInput(session, names)),
          deadlineSeconds: options.deadline,
          force: options.force,
          forget: options.forget,
          graceful: options.graceful,
        },
        options,
        (operation) => {
          printNodesOfHosts(session, names, operation.targets);
          return names;
        },
      ),
  );
};
