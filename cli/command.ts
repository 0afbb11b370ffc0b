// Helpers that define commands: their names, examples, common options and exit status.

import type { Command } from 'commander';
import { sessionEndedError, usageError } from './cli-error.ts';
import { type ExitStatus, exitCodes } from './exit-codes.ts';
import { guardNames } from './generated/guard-names.ts';
import { restoreDashesInArguments, restoreDashesInOptions } from './leading-dashes.ts';
import type { ActionOptions } from './run-action.ts';
import { suggestServices, suggestStack } from './service-names.ts';
import { openSession, type Session } from './session.ts';
import { resolveSettings, type ServerOptions } from './settings.ts';
import { parseDuration, parseEnum } from './values.ts';

/** The options of every command that calls a server. */
type CommonOptions = ServerOptions & { format?: string; quiet?: boolean; verbose?: boolean };

export type CommandHandler<Options> = (
  session: Session,
  args: string[],
  options: Options & ActionOptions,
) => Promise<ExitStatus>;

export const parseGuards = (text: string, previous: string[] | undefined): string[] => [
  ...(previous ?? []),
  ...text.split(',').map(parseEnum(...guardNames)),
];

/** @param supportsTemplate whether the command accepts a Go template, as in the Docker CLI */
const parseFormat = (
  format: string | undefined,
  supportsTemplate: boolean,
): Pick<Session, 'format' | 'template'> => {
  if (format === undefined || format === 'table' || format === 'pretty') return { format: 'table' };
  if (format === 'json') return { format: 'json' };
  if (supportsTemplate && /\{\{/.test(format)) return { format: 'table', template: format };
  throw usageError(
    `Unknown format '${format}'; use table or json${supportsTemplate ? ", or a template such as '{{.ID}}'" : ''}.`,
    supportsTemplate ? null : 'Use JSON for other forms: --format json | jq …',
  );
};

/** Adds the options that select a server. As in the Docker CLI, they may also come before the command. */
export const addServerOptions = (command: Command): Command =>
  command
    .optionsGroup('Server:')
    .option('--context <name>', 'server and key saved with skep context')
    .option('--server <url>', 'server URL; several, separated by commas, are tried in turn')
    .option('--key-file <file>', 'file with the API key; - reads standard input')
    .option('--cluster <cluster>', 'cluster name or id; default: the only cluster')
    .option('--on <host>', 'host that self refers to; default: the leader');

/** Returns the options that came before the command. The same options after the command take precedence. */
export const getRootOptions = (command: Command): ServerOptions =>
  command.parent ? getRootOptions(command.parent) : command.opts<ServerOptions>();

const addCommonOptions = (command: Command, template: boolean, short: boolean): void => {
  command
    .optionsGroup('Output:')
    .option(
      `${short ? '-f, ' : ''}--format <format>`,
      `output format: table or json${template ? ", or a Go template such as '{{.ID}}'" : ''}`,
    )
    .option('-q, --quiet', 'print only ids, names or the requested value');
  addServerOptions(command);
};

const addActionOptions = (command: Command): void => {
  command
    .optionsGroup('Options for changes:')
    .option('--reason <text>', 'reason, saved in the audit log')
    .option('--dry-run', 'run all checks, but change nothing')
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--wait <duration>', 'how long to wait for the result; default: until done', parseDuration)
    .option('--no-wait', 'do not wait (exit code 4); with --quiet, print the id of the operation')
    .option('--override <check,…>', 'safety checks to skip; needs --reason', parseGuards)
    .option('--verbose', 'on a terminal, show all steps and warnings of a refusal')
    .option('--idempotency-key <key>', 'key for safe retries: within 24 hours the change is made only once');
};

/** The exit status of the process, set by the command that ran. */
export type ExitState = {
  status: ExitStatus;
  /** The exit code of a program that ran in a task. */
  code?: number;
};

export type CliRuntime = { exit: ExitState; signal: AbortSignal; env: NodeJS.ProcessEnv };

export type CommandInfo = {
  /** A one-line description. */
  summary: string;
  /** Example command lines, without `skep`. */
  examples: readonly string[];
  /** Whether the command accepts the options for changes, such as --reason and --dry-run. */
  isAction?: boolean;
  aliases?: readonly string[];
  hidden?: boolean;
  /** Whether --format also accepts Go templates. `short` also adds -f as its alias. */
  template?: boolean | 'short';
};

export const formatExamples = (examples: readonly string[]): string =>
  examples.length === 0 ? '' : `\nExamples:\n${examples.map((line) => `  skep ${line}`).join('\n')}\n`;

/** Adds a group of commands, such as `node`. */
export const addGroup = (parent: Command, name: string, summary: string): Command =>
  parent.command(name).summary(summary).description(summary);

/**
 * Adds a command that calls a server.
 * @param nameAndArgs the name and arguments in Commander's syntax
 * @param addOptions adds the command's own options, which are listed before the common ones
 */
export const addSubcommand = <Options extends object>(
  runtime: CliRuntime,
  parent: Command,
  nameAndArgs: string,
  { summary, examples, isAction = false, aliases = [], hidden = false, template = false }: CommandInfo,
  addOptions: (command: Command) => unknown,
  run: CommandHandler<Options>,
): Command => {
  const command = parent.command(nameAndArgs, { hidden }).summary(summary).description(summary);
  for (const alias of aliases) command.alias(alias);
  command.optionsGroup('Options:');
  addOptions(command);
  if (isAction) addActionOptions(command);
  addCommonOptions(command, template !== false, template === 'short');
  command.addHelpText('after', formatExamples(examples));
  command.action(async () => {
    const flags = restoreDashesInOptions({
      ...getRootOptions(command),
      ...command.opts<Options & ActionOptions & CommonOptions>(),
    });
    if (flags.override !== undefined && flags.reason === undefined)
      throw usageError('--override requires a reason.', "Add --reason '…'; it is saved in the audit log");
    const args = restoreDashesInArguments(command);
    const session = openSession(resolveSettings(flags, runtime.env), {
      ...parseFormat(flags.format, template !== false),
      quiet: flags.quiet === true,
      signal: runtime.signal,
      // Only actions have --verbose, so other commands must not leave anything out.
      verbose: !isAction || flags.verbose === true,
      args,
      allowsPretty: flags.format === undefined && flags.quiet !== true,
    });
    try {
      runtime.exit.status = await run(session, args, flags);
      // A refused change has printed its error. Of several services, it may have removed some itself.
      if (runtime.exit.status === 'failed' && command.args.length === 1) {
        const hint = await suggestServices(session, command);
        if (hint) session.hint(hint);
      }
      if (runtime.exit.status === 'failed' || runtime.exit.status === 'refused') {
        const hint = await suggestStack(session, command);
        if (hint) session.hint(hint);
      }
    } catch (error) {
      const { loginCommand } = session.settings;
      if (
        loginCommand !== null &&
        Object(error).name === 'SkepError' &&
        Object(error).code === 'UNAUTHENTICATED'
      )
        throw sessionEndedError(loginCommand);
      if (error instanceof Error && 'code' in error && error.code === 'NOT_FOUND') {
        const hint = await suggestServices(session, command);
        if (hint) Object.assign(error, { hint });
        const stackHint = await suggestStack(session, command);
        if (stackHint)
          Object.assign(error, { hint: [stackHint, Object(error).hint ?? []].flat().join('\n') });
      }
      if (error instanceof Error && 'hint' in error && typeof error.hint === 'string')
        Object.assign(error, { hint: session.nameCluster(error.hint) });
      throw error;
    } finally {
      await session.close();
    }
  });
  return command;
};

/** For commands that have no options of their own. */
export const noOptions = (): void => undefined;

export const toExitCode = (status: ExitStatus): number => exitCodes[status].code;
