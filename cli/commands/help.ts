// `skep help`: shows help for a command or a general topic.
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { type CliRuntime, formatExamples } from '../command.ts';
import { exitCodes } from '../exit-codes.ts';
import { formatTable } from '../output/print.ts';
import { withFullHelp } from '../short-help.ts';
import { findSubcommand, suggestCommand } from '../suggest-command.ts';

const environmentVariables: readonly (readonly [string, string])[] = [
  [
    'SKEP_SERVER',
    'Server URL; default http://127.0.0.1:4000. Several, separated by commas, are tried in turn.',
  ],
  [
    'SKEP_SERVER_PIN',
    'Certificate fingerprints or files, separated by commas, unless the context has its own.',
  ],
  ['SKEP_KEY', 'API key. Other processes of the same user can read it, so prefer SKEP_KEY_FILE.'],
  [
    'SKEP_KEY_FILE',
    'File with the API key. Like SKEP_KEY, it disables the current context: set SKEP_SERVER too.',
  ],
  ['SKEP_CONTEXT', 'Context to use. SKEP_SERVER takes precedence.'],
  ['SKEP_CLUSTER', 'Cluster name or id; default: from the context, or the only cluster.'],
  ['SKEP_ON', 'Host that self refers to; default: from the context, or the leader.'],
  ['CI', 'If set, skep does not ask before a risky change, even on a terminal.'],
  ['BROWSER', 'Program that skep login opens its link with; default: the browser of the desktop.'],
  ['HTTPS_PROXY', 'Proxy for https servers; HTTP_PROXY is for http. NO_PROXY lists exceptions.'],
  ['XDG_CACHE_HOME', 'Folder that contains skep/, the compile cache of Node; default ~/.cache.'],
  ['XDG_CONFIG_HOME', 'Folder that contains skep/contexts.json; default ~/.config.'],
];

/** The help texts, keyed by the topic name that `skep help` accepts. */
const helpTopics: Record<string, () => string> = {
  'exit-codes': () =>
    formatTable(
      ['CODE', 'NAME', 'MEANING'],
      Object.entries(exitCodes).map(([name, { code, meaning }]) => [String(code), name, meaning]),
    ),
  environment: () => formatTable(['VARIABLE', 'MEANING'], environmentVariables),
};

export const addHelp = (_: CliRuntime, program: Command): void => {
  program.helpCommand(false);
  program
    .command('help [words...]')
    .summary('Show help for a command, for exit-codes or for environment variables')
    .description('Show help for a command, for exit-codes or for environment variables')
    .addHelpText('after', formatExamples(['help node promote', 'help exit-codes', 'help environment']))
    .action((words: string[]) => {
      const [first] = words;
      const topic = first === undefined ? undefined : helpTopics[first];
      if (topic) {
        process.stdout.write(`${topic()}\n`);
        return;
      }
      let current: Command = program;
      for (const word of words) {
        const next = findSubcommand(current, word);
        if (!next) {
          const suggestion = current.commands.length > 0 ? suggestCommand(program, words) : undefined;
          throw usageError(
            `Unknown command or topic '${words.join(' ')}'.`,
            suggestion ? `Use ${suggestion}` : 'List commands: skep help',
          );
        }
        current = next;
      }
      withFullHelp(current).outputHelp();
    });
};
