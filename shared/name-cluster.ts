// Adds `--cluster` to the `skep` commands that a sentence contains. Typed steps get it from `nameCluster` instead.
import { sh } from './shell-quote.ts';

/** With several clusters, these fail or are ambiguous without `--cluster`. A test compares them with the catalogue. */
const clusterCommands = [
  'cluster (?:rebalance|what-if)',
  'config',
  'decommission',
  'drain',
  'exec',
  'fleet show',
  'maintenance',
  'network',
  'node (?!ls)[a-z]+',
  'preflight',
  'registry',
  'repo',
  'secret',
  'service',
  'stack',
  'swarm (?:ca|join|join-token|unlock-key|update)',
  'volume',
];

/** What introduces a command to paste. After any other word, the sentence only mentions the command. */
const leadPattern = String.raw`(?<=^|[:;] |&& |\(|\b(?:[Rr]un|then|with|after) )`;
/** Punctuation ends a word only before a space. `quoteForShell` quotes a value that ends in punctuation. */
const wordPattern = String.raw`(?:'[^'\n]*'|\\'|[^\s'()&|;.,:]|[.,:](?![\s)]|$))+`;
const commandPattern = new RegExp(
  String.raw`${leadPattern}skep (?:${clusterCommands.join('|')})(?![\w-])(?: ${wordPattern})*`,
  'gm',
);

/**
 * A command ends at the punctuation that follows it, or at the end of its line.
 * @param name null leaves the text as it is.
 */
export const nameClusterInText = (text: string, name: string | null): string =>
  name === null
    ? text
    : text.replace(commandPattern, (command) =>
        / --(?:cluster|help)(?![\w-])/.test(command) ? command : `${command} ${sh`--cluster ${name}`}`,
      );
