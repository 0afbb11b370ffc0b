// All commands of `skep`.
import { Command } from 'commander';
import { addServerOptions, type CliRuntime } from './command.ts';
import { addAccount } from './commands/account.ts';
import { addAudit } from './commands/audit.ts';
import { addCluster } from './commands/cluster.ts';
import { addCompletion } from './commands/completion.ts';
import { addContext } from './commands/context.ts';
import { addDecommission, addDrain } from './commands/drain.ts';
import { addExec } from './commands/exec.ts';
import { addFleet } from './commands/fleet.ts';
import { addHelp } from './commands/help.ts';
import { addHost } from './commands/host.ts';
import { addConfig, addSecret } from './commands/kept.ts';
import { addKey } from './commands/key.ts';
import { addMaintenance } from './commands/maintenance.ts';
import { addNetwork } from './commands/network.ts';
import { addNode } from './commands/node.ts';
import { addOperation } from './commands/operation.ts';
import { addPreflight } from './commands/preflight.ts';
import { addProblems } from './commands/problems.ts';
import { addRegistry } from './commands/registry.ts';
import { addService } from './commands/services.ts';
import { addStack } from './commands/stack.ts';
import { addSwarm } from './commands/swarm.ts';
import { addVersion, version } from './commands/version.ts';
import { addWatch } from './commands/watch.ts';
import { addWebhook } from './commands/webhook.ts';
import { scrub } from './scrub.ts';

type Add = (setting: CliRuntime, program: Command) => void;

const headings: Record<string, Record<string, Add>> = {
  'Docker commands:': {
    swarm: addSwarm,
    node: addNode,
    service: addService,
    stack: addStack,
    network: addNetwork,
    secret: addSecret,
    config: addConfig,
    exec: addExec,
  },
  'Skep commands:': {
    problems: addProblems,
    drain: addDrain,
    decommission: addDecommission,
    maintenance: addMaintenance,
    op: addOperation,
    watch: addWatch,
    audit: addAudit,
    host: addHost,
    preflight: addPreflight,
    cluster: addCluster,
    fleet: addFleet,
    key: addKey,
    account: addAccount,
    webhook: addWebhook,
    registry: addRegistry,
  },
  'Other commands:': {
    context: addContext,
    completion: addCompletion,
    version: addVersion,
    help: addHelp,
  },
};

/** What does the work of docker commands that Skep does not have. */
const insteadOf: Readonly<Record<string, string>> = {
  container: 'skep node ps NODE or skep service ps SERVICE',
  events: 'skep audit -f or skep watch nodes',
  info: 'skep cluster ls or skep host ls',
  inspect: 'skep service inspect SERVICE or skep node inspect NODE',
  logs: 'skep service logs SERVICE',
  ps: 'skep node ps NODE or skep service ps SERVICE',
  stats: 'skep service top or skep node top',
  system: 'skep host df or skep host prune',
};

/** @param word the first of the command line: where it is a command, no other one is made, which takes longer than it */
export const createProgram = (setting: CliRuntime, word?: string): Command => {
  const isCommand = Object.values(headings).some(
    (groups) => word !== undefined && Object.hasOwn(groups, word),
  );
  const only = isCommand && word !== 'help' ? word : undefined;
  const program = new Command('skep');
  program
    .description('Manage Docker Swarm clusters through a Skep server.')
    .version(version, '-v, --version', 'print the version of skep')
    .enablePositionalOptions();
  addServerOptions(program);
  for (const [heading, groups] of Object.entries(headings)) {
    program.commandsGroup(heading);
    for (const [name, add] of Object.entries(groups))
      if (only === undefined || only === name) add(setting, program);
  }
  program.addHelpText(
    'after',
    '\nMore help: skep COMMAND --help, skep help exit-codes, skep help environment',
  );
  settle(program);
  if (word !== undefined && Object.hasOwn(insteadOf, word))
    program.showHelpAfterError(`Hint: Use ${insteadOf[word]}`);
  return program;
};

/** Bad usage comes back as an error, from every command. */
const settle = (command: Command, words = 'skep'): void => {
  command
    .exitOverride()
    .showSuggestionAfterError()
    .showHelpAfterError(`Hint: See ${words} --help`)
    .configureOutput({ outputError: (text, write) => write(scrub(text)) });
  for (const child of command.commands) settle(child, `${words} ${child.name()}`);
};
