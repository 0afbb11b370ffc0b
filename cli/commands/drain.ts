// `skep drain` and `skep decommission`, which have no equivalent in the Docker CLI.

import { type Command, Option } from 'commander';
import { formatBytes } from '../../shared/format-bytes.ts';
import { formatTimeSpan } from '../../shared/time-span.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  DecommissionNodesDocument,
  DecommissionNodesWithDataDocument,
  type DecommissionNodesWithDataMutation,
  DrainNodesDocument,
  type OperationFieldsFragment,
} from '../generated/documents.ts';
import { addExpectedOptions, type ExpectedOptions, toExpectedInput } from '../node/expected.ts';
import { formatTable } from '../output/print.ts';
import { printNodesOfHosts, toNodesInput } from '../resolve-names.ts';
import { performAction, reportResult, runAction } from '../run-action.ts';
import { asText, collectList, parseDuration } from '../values.ts';

const deadlineOption = (description: string) =>
  new Option('--deadline <duration>', description).argParser(parseDuration);

const gracefulDescription =
  'move tasks by their update policy before the drain; never leave local data behind';

/** @param parent the program, or the group `node` */
export const addDrain = (runtime: CliRuntime, parent: Command): void => {
  const name = parent.parent ? 'node drain' : 'drain';
  addSubcommand<ExpectedOptions & { deadline?: number; parallel?: boolean; graceful?: boolean }>(
    runtime,
    parent,
    'drain <node...>',
    {
      summary: 'Drain nodes and wait until they are empty',
      isAction: true,
      examples: [
        `${name} cloud02 --graceful --deadline 10m --reason 'new disks'`,
        `${name} cloud02 cloud03 --parallel --dry-run`,
      ],
    },
    (command) =>
      addExpectedOptions(
        command
          .addOption(deadlineOption('time limit; the nodes stay drained after it'))
          .option('--graceful', gracefulDescription)
          .option('--parallel', 'drain all nodes at the same time; default: one by one'),
      ),
    async (session, names, options) =>
      runAction(
        session,
        DrainNodesDocument,
        {
          ...(await toNodesInput(session, names)),
          deadlineSeconds: options.deadline,
          parallel: options.parallel,
          ...toExpectedInput(options),
          graceful: options.graceful,
        },
        options,
        () => names,
      ),
  );
};

type DataMoves = DecommissionNodesWithDataMutation['decommissionNodes']['dataMoves'];

const formatDataMoves = (moves: DataMoves): string =>
  moves.length === 0
    ? 'No data has to move.'
    : formatTable(
        ['MOVE', 'VOLUMES', 'FROM', 'TO', 'SIZE', 'DOWNTIME'],
        moves.map(({ services, volumes, source, target, totalBytes, downtimeSeconds }) => [
          services.join(', '),
          volumes.map(({ name }) => name).join(', '),
          source.hostname,
          target.hostname,
          formatBytes(totalBytes),
          `about ${formatTimeSpan(downtimeSeconds * 1_000)}`,
        ]),
      );

export const addDecommission = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<{
    deadline?: number;
    force?: boolean;
    forget?: boolean;
    graceful?: boolean;
    moveData?: boolean;
    leaveData?: string[];
    replaceConstraints?: boolean;
  }>(
    runtime,
    program,
    'decommission <node...>',
    {
      summary: 'Remove nodes from their swarm for good: drain, demote, leave and remove',
      isAction: true,
      examples: [
        "decommission cloud03 --graceful --reason 'it is sold'",
        'decommission cloud03 --move-data --leave-data shop_app',
        'decommission cloud03 --force --dry-run',
        'decommission cloud03 --forget',
      ],
    },
    (command) =>
      command
        .addOption(deadlineOption('time limit for draining'))
        .option('--graceful', gracefulDescription)
        .option('--move-data', 'first move the volumes of their services to other nodes')
        .option(
          '--leave-data <service>',
          'with --move-data: let its data stay (repeatable)',
          collectList(asText),
        )
        .option('--replace-constraints', 'with --move-data: replace constraints on these nodes with pins')
        .option('-f, --force', 'also remove nodes whose host cannot be reached')
        .option('--forget', 'also forget the hosts and refuse their agents; default: keep them listed'),
    async (session, names, options) => {
      const {
        deadline: deadlineSeconds,
        force,
        forget,
        graceful,
        moveData,
        leaveData,
        replaceConstraints,
      } = options;
      const input = { ...(await toNodesInput(session, names)), deadlineSeconds, force, forget, graceful };
      const listNodes = (operation: OperationFieldsFragment): readonly string[] => {
        printNodesOfHosts(session, names, operation.targets);
        return names;
      };
      // Older servers lack the fields for moves.
      if (!moveData && !leaveData && !replaceConstraints)
        return runAction(session, DecommissionNodesDocument, input, options, listNodes);
      const result = await performAction(
        session,
        DecommissionNodesWithDataDocument,
        { ...input, moveData, leaveData, replaceConstraints },
        options,
      );
      const status = await reportResult(session, result, listNodes);
      if (status === 'succeeded' && options.dryRun && session.format !== 'json')
        session.out(`\n${formatDataMoves(result.payload.dataMoves)}`);
      return status;
    },
  );
};
