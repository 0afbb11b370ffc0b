// `skep maintenance`: drains nodes a few at a time for work on their machines.
import type { Command } from 'commander';
import { isFinal } from '../../shared/operation-states.ts';
import { usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  MaintenanceHooksDocument,
  type NodeRole,
  type ProceedOn,
  RollMaintenanceDocument,
} from '../generated/documents.ts';
import { assertCommandGiven } from '../maintenance/run-command.ts';
import { runMaintenanceCommands } from '../maintenance/run-commands.ts';
import { printList } from '../output/print.ts';
import { resolveCluster, resolveNodeRefs } from '../resolve-names.ts';
import {
  type ActionOptions,
  listTargetNames,
  performAction,
  reportResult,
  runAction,
} from '../run-action.ts';
import { collect, parseDuration, parseEnum, parseLabel, parsePositiveCount } from '../values.ts';
import { addMaintenanceControls } from './maintenance-controls.ts';

type RollOptions = {
  all?: boolean;
  role?: NodeRole;
  label?: { key: string; value: string }[];
  maxUnavailable?: number;
  proceed?: ProceedOn;
  exec?: string;
  hook?: string;
  returnHook?: string;
  settle?: number;
  drainDeadline?: number;
  backDeadline?: number;
  workloadDeadline?: number;
  graceful?: boolean;
  rebalance?: boolean;
  managersFirst?: boolean;
};

const validateExecOptions = (command: string, { proceed, hook, wait }: RollOptions & ActionOptions): void => {
  assertCommandGiven(command);
  if (hook !== undefined || proceed === 'HOOK') throw usageError('Use either --exec or a hook, not both.');
  if (proceed === undefined)
    throw usageError(
      '--exec needs --proceed.',
      'Add --proceed reboot if the command reboots each node, or --proceed none if the node is ready when the command ends',
    );
  if (wait !== undefined)
    throw usageError('--exec runs until the maintenance ends.', 'Leave out --wait and --no-wait');
};

export const addMaintenance = (runtime: CliRuntime, program: Command): void => {
  const maintenance = addGroup(
    program,
    'maintenance',
    'Drain nodes a few at a time for work on their machines',
  );

  addSubcommand<RollOptions>(
    runtime,
    maintenance,
    'roll [node...]',
    {
      summary: 'Start a rolling maintenance: drain each node, wait for your work, then activate it again',
      isAction: true,
      examples: [
        "maintenance roll --role worker --max-unavailable 2 --reason 'kernel update'",
        "maintenance roll --all --graceful --exec './patch.sh' --proceed reboot",
        'maintenance roll cloud02 cloud03 --proceed restart --no-wait',
        "maintenance roll --all --graceful --hook reboot --reason 'kernel update'",
        "maintenance roll --all --graceful --managers-first --override manager-outage --reason 'engine upgrade'",
      ],
    },
    (command) =>
      command
        .option('--all', 'all nodes of the cluster')
        .option('--managers-first', 'take the managers before the workers, as for an engine upgrade')
        .option('--rebalance', 'at the end, spread uneven services, with one extra replica at a time')
        .option(
          '--graceful',
          'move tasks before each drain; services with local data stop and return with their node',
        )
        .option(
          '--role <role>',
          'all nodes with this role: manager or worker',
          parseEnum<NodeRole>('MANAGER', 'WORKER'),
        )
        .option(
          '-l, --label <key[=value]>',
          'all nodes with this label; may be repeated',
          collect(parseLabel),
        )
        .option(
          '--max-unavailable <count>',
          'maximum number of nodes drained at the same time; default 1',
          parsePositiveCount,
        )
        .option(
          '--exec <command>',
          'run this shell command here for each drained node, with SKEP_NODE and SKEP_NODE_ADDRESS set; needs --proceed',
        )
        .option(
          '--proceed <on>',
          'what a drained node waits for: go-ahead (skep maintenance proceed), reboot, restart (of its engine or machine), hook or none; default: go-ahead, or hook with --hook',
          parseEnum<ProceedOn>('GO_AHEAD', 'REBOOT', 'RESTART', 'HOOK', 'NONE'),
        )
        .option(
          '--hook <name>',
          'call this server hook and wait for it; list them with skep maintenance hooks',
        )
        .option('--return-hook <name>', 'call this server hook when a node and its published ports are back')
        .option(
          '--settle <duration>',
          'wait this long for a load balancer after each drain and each return, and stop if a published port does not return',
          parseDuration,
        )
        .option('--drain-deadline <duration>', 'time limit to drain a node; default 10m', parseDuration)
        .option('--back-deadline <duration>', 'time limit for a node to come back; default 1h', parseDuration)
        .option(
          '--workload-deadline <duration>',
          'time limit for the services of a node to be as complete as before; default 10m',
          parseDuration,
        ),
    async (session, names, options) => {
      const { all, role, label: labels, hook, maxUnavailable, drainDeadline, backDeadline } = options;
      const selector = all || role || labels ? { all, role, labels } : undefined;
      if (names.length > 0 && selector)
        throw usageError('Use either node names or --all, --role and --label, not both.');
      if (names.length === 0 && !selector)
        throw usageError('No nodes given.', 'Name them, or use --role, --label or --all');
      if (options.exec !== undefined) validateExecOptions(options.exec, options);
      const { id: cluster } = await resolveCluster(session);
      const input = {
        cluster,
        nodes: selector ? undefined : await resolveNodeRefs(session, names),
        selector,
        maxUnavailable,
        proceed: options.proceed ?? (hook === undefined ? undefined : 'HOOK'),
        hook,
        returnHook: options.returnHook,
        settleSeconds: options.settle && Math.ceil(options.settle),
        drainDeadlineSeconds: drainDeadline,
        backDeadlineSeconds: backDeadline,
        workloadDeadlineSeconds: options.workloadDeadline,
        graceful: options.graceful,
        rebalance: options.rebalance,
        managersFirst: options.managersFirst,
        withCommands: options.exec === undefined ? undefined : true,
      } as const;
      if (options.exec === undefined || options.dryRun)
        return runAction(session, RollMaintenanceDocument, input, options, listTargetNames);
      // The id that --no-wait prints is not the result here.
      const silent = { ...session, out: () => undefined };
      const result = await performAction(silent, RollMaintenanceDocument, input, {
        ...options,
        wait: false,
      });
      const { operation, printedWarnings } = result;
      if (isFinal(operation.state)) return reportResult(session, result, listTargetNames);
      return runMaintenanceCommands(session, {
        id: operation.id,
        command: options.exec,
        env: runtime.env,
        printedWarnings,
      });
    },
  );

  addMaintenanceControls(runtime, maintenance);

  addSubcommand(
    runtime,
    maintenance,
    'hooks',
    {
      summary: 'List the maintenance hooks of the server',
      examples: ['maintenance hooks'],
    },
    noOptions,
    async (session) => {
      const { maintenanceHooks } = await session.request(MaintenanceHooksDocument, {});
      printList(session, maintenanceHooks, [['NAME', (name) => name]]);
      return 'succeeded';
    },
  );
};
