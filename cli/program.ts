// Builds the Commander program with all commands of `skep`.
import { Command } from 'commander';
import { addServerOptions, type CliRuntime } from './command.ts';
import { addAccount } from './commands/account.ts';
import { addApi } from './commands/api.ts';
import { addAudit } from './commands/audit.ts';
import { addBackup } from './commands/backup.ts';
import { addCluster } from './commands/cluster.ts';
import { addCompletion } from './commands/completion.ts';
import { addContext } from './commands/context.ts';
import { addDecommission, addDrain } from './commands/drain.ts';
import { addEnrolment } from './commands/enrolment.ts';
import { addExec } from './commands/exec.ts';
import { addFleet } from './commands/fleet.ts';
import { addHelp } from './commands/help.ts';
import { addHost } from './commands/host.ts';
import { addImport } from './commands/import.ts';
import { addKey } from './commands/key.ts';
import { addLogin, addLogout } from './commands/login.ts';
import { addMaintenance } from './commands/maintenance.ts';
import { addNetwork } from './commands/network.ts';
import { addNode } from './commands/node.ts';
import { addNotify } from './commands/notify.ts';
import { addOperation } from './commands/operation.ts';
import { addPreflight } from './commands/preflight.ts';
import { addProblems } from './commands/problems.ts';
import { addRegistry } from './commands/registry.ts';
import { addRepo } from './commands/repo.ts';
import { addConfig, addSecret } from './commands/secrets-and-configs.ts';
import { addService } from './commands/services.ts';
import { addSilence } from './commands/silence.ts';
import { addStack } from './commands/stack.ts';
import { addSwarm } from './commands/swarm.ts';
import { addVersion, version } from './commands/version.ts';
import { addVolume } from './commands/volume.ts';
import { addWatch } from './commands/watch.ts';
import { addWebhook } from './commands/webhook.ts';
import { addWhoami } from './commands/whoami.ts';
import { scrubSecrets } from './output/scrub.ts';
import { warnOfRepeatedFlags } from './repeated-flags.ts';
import { formatCommandPath, suggestCommand } from './suggest-command.ts';

type AddCommand = (runtime: CliRuntime, program: Command) => void;

const commandsByHeading: Record<string, Record<string, AddCommand>> = {
  'Docker commands:': {
    swarm: addSwarm,
    node: addNode,
    service: addService,
    stack: addStack,
    network: addNetwork,
    volume: addVolume,
    secret: addSecret,
    config: addConfig,
    exec: addExec,
  },
  'Skep commands:': {
    problems: addProblems,
    notify: addNotify,
    silence: addSilence,
    drain: addDrain,
    decommission: addDecommission,
    maintenance: addMaintenance,
    op: addOperation,
    watch: addWatch,
    audit: addAudit,
    host: addHost,
    enrolment: addEnrolment,
    preflight: addPreflight,
    cluster: addCluster,
    fleet: addFleet,
    repo: addRepo,
    import: addImport,
    key: addKey,
    account: addAccount,
    webhook: addWebhook,
    registry: addRegistry,
    backup: addBackup,
    api: addApi,
  },
  'Other commands:': {
    login: addLogin,
    logout: addLogout,
    context: addContext,
    whoami: addWhoami,
    completion: addCompletion,
    version: addVersion,
    help: addHelp,
  },
};

/** The help starts with these. */
const everydayCommands: readonly (readonly [commandLine: string, purpose: string])[] = [
  ['problems', 'See what is wrong, and what to do'],
  ['service ls', 'List services and their replicas'],
  ['service logs -f SERVICE', 'Follow the logs of a service'],
  ['stack deploy -c FILE STACK', 'Deploy or update a stack'],
  ['drain NODE', 'Move all tasks off a node'],
];

const description = [
  'Manage Docker Swarm clusters through a Skep server.',
  '',
  'Everyday commands:',
  ...everydayCommands.map(([commandLine, purpose]) => `  skep ${commandLine.padEnd(31)}${purpose}`),
].join('\n');

/**
 * @param firstArg the first argument. If it names a command, only that command is created, because creating
 * all of them takes longer than running one.
 */
export const createProgram = (runtime: CliRuntime, firstArg?: string): Command => {
  const isCommand = Object.values(commandsByHeading).some(
    (groups) => firstArg !== undefined && Object.hasOwn(groups, firstArg),
  );
  const onlyCommand = isCommand && firstArg !== 'help' ? firstArg : undefined;
  const program = new Command('skep');
  program
    .description(description)
    .version(version, '-v, --version', 'print the version of skep')
    .enablePositionalOptions();
  addServerOptions(program);
  for (const [heading, groups] of Object.entries(commandsByHeading)) {
    program.commandsGroup(heading);
    for (const [name, add] of Object.entries(groups))
      if (onlyCommand === undefined || onlyCommand === name) add(runtime, program);
  }
  program.addHelpText(
    'after',
    '\nMore help: skep COMMAND --help, skep help exit-codes, skep help environment',
  );
  // Without their arguments, the commands leave room for one line of description each.
  program.configureHelp({ subcommandTerm: (command) => command.name() });
  configureErrorHandling(runtime, program);
  return program;
};

/** Makes every command throw on invalid usage instead of exiting the process. */
const configureErrorHandling = (runtime: CliRuntime, command: Command): void => {
  const commandPath = formatCommandPath(command);
  warnOfRepeatedFlags(command);
  command
    .exitOverride()
    .showSuggestionAfterError()
    .showHelpAfterError(`Hint: See ${commandPath} --help`)
    .configureOutput({
      outputError: (text, write) => {
        const words = [...commandPath.split(' ').slice(1), ...command.args];
        const suggestion =
          command.commands.length > 0 ? suggestCommand(createProgram(runtime), words) : undefined;
        if (suggestion) command.showHelpAfterError(`Hint: Use ${suggestion}`);
        // Commander's second line guesses by spelling, such as `stack` for `status`.
        write(scrubSecrets(suggestion ? text.replace(/\n\(Did you mean .*/, '') : text));
      },
    });
  for (const child of command.commands) configureErrorHandling(runtime, child);
};
