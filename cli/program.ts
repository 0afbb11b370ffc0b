// Builds the Commander program with all commands of `skep`.
import { Command } from 'commander';
import { addServerOptions, type CliRuntime } from './command.ts';
import { addCommands, type CommandLoaders } from './load-commands.ts';
import { scrubSecrets } from './output/scrub.ts';
import { warnOfRepeatedFlags } from './repeated-flags.ts';
import { findSubcommand, formatCommandPath, suggestCommand } from './suggest-command.ts';
import { suggestHostOption, suggestOption } from './suggest-option.ts';
import { version } from './version.ts';

const commandsByHeading: Record<string, CommandLoaders> = {
  'Nodes and clusters:': {
    node: async () => (await import('./commands/node.ts')).addNode,
    drain: async () => (await import('./commands/drain.ts')).addDrain,
    decommission: async () => (await import('./commands/drain.ts')).addDecommission,
    maintenance: async () => (await import('./commands/maintenance.ts')).addMaintenance,
    host: async () => (await import('./commands/host.ts')).addHost,
    enrolment: async () => (await import('./commands/enrolment.ts')).addEnrolment,
    preflight: async () => (await import('./commands/preflight.ts')).addPreflight,
    swarm: async () => (await import('./commands/swarm.ts')).addSwarm,
    cluster: async () => (await import('./commands/cluster.ts')).addCluster,
    fleet: async () => (await import('./commands/fleet.ts')).addFleet,
  },
  'Applications:': {
    service: async () => (await import('./commands/services.ts')).addService,
    stack: async () => (await import('./commands/stack.ts')).addStack,
    network: async () => (await import('./commands/network.ts')).addNetwork,
    volume: async () => (await import('./commands/volume.ts')).addVolume,
    secret: async () => (await import('./commands/secrets-and-configs.ts')).addSecret,
    config: async () => (await import('./commands/secrets-and-configs.ts')).addConfig,
    exec: async () => (await import('./commands/exec.ts')).addExec,
    repo: async () => (await import('./commands/repo.ts')).addRepo,
    registry: async () => (await import('./commands/registry.ts')).addRegistry,
    import: async () => (await import('./commands/import.ts')).addImport,
  },
  'Monitoring:': {
    status: async () => (await import('./commands/status.ts')).addStatus,
    problems: async () => (await import('./commands/problems.ts')).addProblems,
    dismiss: async () => (await import('./commands/dismiss.ts')).addDismiss,
    audit: async () => (await import('./commands/audit.ts')).addAudit,
    op: async () => (await import('./commands/operation.ts')).addOperation,
    watch: async () => (await import('./commands/watch.ts')).addWatch,
    notify: async () => (await import('./commands/notify.ts')).addNotify,
    silence: async () => (await import('./commands/silence.ts')).addSilence,
    webhook: async () => (await import('./commands/webhook.ts')).addWebhook,
  },
  'Administration:': {
    account: async () => (await import('./commands/account.ts')).addAccount,
    key: async () => (await import('./commands/key.ts')).addKey,
    backup: async () => (await import('./commands/backup.ts')).addBackup,
    api: async () => (await import('./commands/api.ts')).addApi,
  },
  'Other commands:': {
    login: async () => (await import('./commands/login.ts')).addLogin,
    logout: async () => (await import('./commands/login.ts')).addLogout,
    context: async () => (await import('./commands/context.ts')).addContext,
    whoami: async () => (await import('./commands/whoami.ts')).addWhoami,
    completion: async () => (await import('./commands/completion.ts')).addCompletion,
    version: async () => (await import('./commands/version.ts')).addVersion,
    help: async () => (await import('./commands/help.ts')).addHelp,
  },
};

/** The help starts with these. */
const everydayCommands: readonly (readonly [commandLine: string, purpose: string])[] = [
  ['node ls', 'List nodes and their state'],
  ['node drain NODE', 'Move all tasks off a node'],
  ['node activate NODE', 'Let a node take tasks again'],
  ['node label NODE KEY=VALUE', 'Label a node'],
  ['status', 'See what is wrong, and what to do'],
  ['stack deploy -c FILE STACK', 'Deploy or update a stack'],
  ['service logs -f SERVICE', 'Follow the logs of a service'],
];

const description = [
  'Manage Docker Swarm clusters through a Skep server.',
  '',
  'Everyday commands:',
  ...everydayCommands.map(([commandLine, purpose]) => `  skep ${commandLine.padEnd(31)}${purpose}`),
].join('\n');

/** @param name the only command to load; default: all */
const buildProgram = async (runtime: CliRuntime, name?: string, subcommand?: string): Promise<Command> => {
  const program = new Command('skep');
  program
    .description(description)
    .version(version, '-v, --version', 'print the version of skep')
    .enablePositionalOptions();
  addServerOptions(program);
  for (const [heading, loaders] of Object.entries(commandsByHeading)) {
    if (name !== undefined && !Object.hasOwn(loaders, name)) continue;
    program.commandsGroup(heading);
    await addCommands(runtime, program, loaders, name, subcommand);
  }
  program.addHelpText(
    'after',
    '\nMore help: skep COMMAND --help, skep help exit-codes, skep help environment',
  );
  // Without their arguments, the commands leave room for one line of description each.
  program.configureHelp({ subcommandTerm: (command) => command.name() });
  configureErrorHandling(program, program);
  return program;
};

/** Skips the options before the command, such as `--context prod`. */
const skipServerOptions = (args: readonly string[]): readonly string[] => {
  const flags = addServerOptions(new Command()).options.map(({ long }) => long);
  let index = 0;
  while (flags.includes(args[index]?.split('=')[0])) index += args[index]?.includes('=') ? 1 : 2;
  return args.slice(index);
};

/** @param args the command line after `skep`. If it names a command, only that command is loaded. */
export const createProgram = async (runtime: CliRuntime, args: readonly string[] = []): Promise<Command> => {
  const [name = '', subcommand] = skipServerOptions(args);
  const isCommand = Object.values(commandsByHeading).some((loaders) => Object.hasOwn(loaders, name));
  if (!isCommand || name === 'help') return buildProgram(runtime);
  const program = await buildProgram(runtime, name, subcommand);
  const group = findSubcommand(program, name);
  // The suggestion for an unknown subcommand may be in any group.
  const isUnknown =
    group?.commands.length && subcommand && !subcommand.startsWith('-') && !findSubcommand(group, subcommand);
  return isUnknown ? buildProgram(runtime) : program;
};

const suggestForArguments = (program: Command, command: Command, error: string): string | undefined => {
  if (command.commands.length === 0)
    return error.startsWith('error: too many arguments') ? suggestHostOption(command) : undefined;
  const words = [...formatCommandPath(command).split(' ').slice(1), ...command.args];
  const suggestion = suggestCommand(program, words);
  return suggestion && `Use ${suggestion}`;
};

/** Makes every command throw on invalid usage instead of exiting the process. */
const configureErrorHandling = (program: Command, command: Command): void => {
  const commandPath = formatCommandPath(command);
  warnOfRepeatedFlags(command);
  command
    .exitOverride()
    .showSuggestionAfterError()
    .showHelpAfterError(`Hint: See ${commandPath} --help`)
    .configureOutput({
      outputError: (text, write) => {
        const unknownOption = /^error: unknown option '(.*)'/.exec(text)?.[1];
        const hint =
          unknownOption === undefined
            ? suggestForArguments(program, command, text)
            : suggestOption(command, unknownOption);
        if (hint) command.showHelpAfterError(scrubSecrets(`Hint: ${hint}`));
        // Commander's second line guesses by spelling, such as `stack` for `status`.
        write(scrubSecrets(hint || unknownOption ? text.replace(/\n\(Did you mean .*/, '') : text));
      },
    });
  for (const child of command.commands) configureErrorHandling(program, child);
};
