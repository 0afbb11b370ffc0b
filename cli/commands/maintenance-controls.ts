// The `skep maintenance` commands that show and control a running maintenance. `skep op cancel` stops one.
import type { Command } from 'commander';
import { notFoundError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, noOptions, parseGuards } from '../command.ts';
import {
  MaintenanceByIdDocument,
  OperationsDocument,
  PauseMaintenanceDocument,
  ProceedMaintenanceDocument,
  ResumeMaintenanceDocument,
} from '../generated/documents.ts';
import { assertCommandGiven } from '../maintenance/run-command.ts';
import { runMaintenanceCommands } from '../maintenance/run-commands.ts';
import { formatJson } from '../output/format-json.ts';
import { formatMaintenance, getWaitingNodeIds } from '../output/format-maintenance.ts';
import { getSelectedClusterId, resolveNodeRefs } from '../resolve-names.ts';
import { listTargetNames, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';

const action = 'rollMaintenance';

/**
 * Returns the specified maintenance, or else the only open one. With `includeEnded`, it falls back to the
 * newest one.
 */
const resolveMaintenanceId = async (
  session: Session,
  operationId: string | undefined,
  includeEnded = false,
): Promise<string> => {
  if (operationId !== undefined) return operationId;
  const cluster = await getSelectedClusterId(session);
  const fetchNewestIds = async (filter: { open?: boolean }, first: number): Promise<string[]> => {
    const { operations } = await session.request(OperationsDocument, {
      filter: { action, cluster, ...filter },
      first,
    });
    // A refused request was no maintenance.
    return operations.edges.flatMap(({ node }) => (node.state === 'REFUSED' ? [] : node.id));
  };
  const [only, second] = await fetchNewestIds({ open: true }, 2);
  if (second !== undefined)
    throw usageError('Several maintenances are running.', `Choose one: skep op ls --open --action ${action}`);
  const [last] = only === undefined && includeEnded ? await fetchNewestIds({}, 10) : [only];
  if (last === undefined)
    throw notFoundError(
      includeEnded ? 'There was no rolling maintenance.' : 'No rolling maintenance is running.',
      'Start one: skep maintenance roll',
    );
  return last;
};

/** @param maintenance the `skep maintenance` command group */
export const addMaintenanceControls = (runtime: CliRuntime, maintenance: Command): void => {
  addSubcommand(
    runtime,
    maintenance,
    'show [operation]',
    {
      summary: 'Show the running or latest maintenance; -q prints the nodes that wait for you',
      aliases: ['inspect'],
      examples: ['maintenance show', 'maintenance show -q'],
    },
    noOptions,
    async (session, [operationId]) => {
      const id = await resolveMaintenanceId(session, operationId, true);
      const { operation } = await session.request(MaintenanceByIdDocument, { id });
      if (operation?.action !== action)
        throw notFoundError(
          `There is no rolling maintenance ${id}.`,
          `List them: skep op ls --action ${action}`,
        );
      if (session.format === 'json') session.out(formatJson(operation));
      else if (session.quiet) for (const node of getWaitingNodeIds(operation)) session.out(node);
      else session.out(session.nameCluster(formatMaintenance(operation)));
      return 'succeeded';
    },
  );

  addSubcommand<{ operation?: string }>(
    runtime,
    maintenance,
    'proceed [node...]',
    {
      summary: 'Continue with nodes after you finished the work on them; default: all waiting nodes',
      isAction: true,
      examples: ["maintenance proceed cloud02 --reason 'updated'", 'maintenance proceed'],
    },
    (command) => command.option('--operation <id>', 'maintenance operation; default: the running one'),
    async (session, names, options) => {
      const operation = await resolveMaintenanceId(session, options.operation);
      const nodes = names.length > 0 ? await resolveNodeRefs(session, names) : undefined;
      return runAction(session, ProceedMaintenanceDocument, { operation, nodes }, options, listTargetNames);
    },
  );

  addSubcommand<{ operation?: string }>(
    runtime,
    maintenance,
    'exec <command>',
    {
      summary:
        'Continue a maintenance of --exec: repeat an unfinished command, then run it for the other nodes',
      examples: [
        "maintenance exec './patch.sh'",
        "maintenance exec './patch.sh' --override command-running --reason 'the laptop was switched off'",
      ],
    },
    (command) =>
      command
        .option('--operation <id>', 'maintenance operation; default: the running one')
        .option('--override <check,…>', 'safety checks to skip; needs --reason', parseGuards)
        .option('--reason <text>', 'reason, saved in the audit log'),
    async (session, [command = ''], { operation, reason, override }) => {
      assertCommandGiven(command);
      const id = await resolveMaintenanceId(session, operation);
      return runMaintenanceCommands(session, {
        id,
        command,
        env: runtime.env,
        options: { reason, override },
      });
    },
  );

  for (const [verb, document, summary, example] of [
    [
      'pause',
      PauseMaintenanceDocument,
      'Pause: start no more nodes, but finish those in progress',
      "maintenance pause --reason 'not tonight'",
    ],
    ['resume', ResumeMaintenanceDocument, 'Resume a paused maintenance', 'maintenance resume'],
  ] as const)
    addSubcommand(
      runtime,
      maintenance,
      `${verb} [operation]`,
      { summary, isAction: true, examples: [example] },
      noOptions,
      async (session, [operationId], options) => {
        const operation = await resolveMaintenanceId(session, operationId);
        return runAction(session, document, { operation }, options, () => [operation]);
      },
    );
};
