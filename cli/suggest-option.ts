// Says what a user probably meant by an option or an argument that a command does not take.
import type { Command, Option } from 'commander';
import { sh } from '../shared/shell-quote.ts';
import { suggestName } from '../shared/similar-names.ts';
import { formatCommandPath, formatCommands } from './suggest-command.ts';

/** Each alternative, with the flags that other tools have for the same job. */
const optionAlternatives: Readonly<Record<string, readonly string[]>> = {
  '--format json': ['--json', '--output', '-o', '--yaml', '--jq'],
  '--reason TEXT': ['--message', '-m', '--comment', '--why'],
  '--dry-run': ['--check', '--plan', '--preview', '--noop', '--simulate'],
  '--yes': ['--assume-yes', '--no-confirm', '--non-interactive', '--auto-approve'],
  '--no-wait': ['--detach', '-d', '--async'],
  '--deadline DURATION': ['--timeout'],
  '--wait DURATION': ['--timeout'],
  '--follow': ['--watch', '-w'],
  '--watch': ['--follow', '-f', '-w'],
};

/** Users pass these arguments as options, because some commands have --host. */
const argumentFlags = ['--host', '--node', '--service', '--stack', '--name'];

const minAbbreviationLength = 3;

const findOption = ({ options }: Command, flag: string): Option | undefined =>
  options.find(({ long, short }) => long === flag || short === flag);

const hasOptionBelow = ({ commands }: Command, flag: string): boolean =>
  commands.some((child) => findOption(child, flag) !== undefined || hasOptionBelow(child, flag));

/** Stricter than Commander, which takes --json for a misspelling of --on. */
const findSimilarFlag = ({ options }: Command, flag: string): string | undefined => {
  const name = flag.replace(/^-+/, '');
  const names = ['help', ...options.flatMap(({ long, hidden }) => (long && !hidden ? long.slice(2) : []))];
  const similar =
    suggestName(name, names) ??
    names.find((other) => name.length >= minAbbreviationLength && other.startsWith(name));
  return similar && `--${similar}`;
};

/** @returns a hint, or undefined if nothing fits. */
export const suggestOption = (command: Command, word: string): string | undefined => {
  const [flag = ''] = word.split('=');
  const alternatives = Object.keys(optionAlternatives).filter((key) =>
    optionAlternatives[key]?.includes(flag),
  );
  const getFlag = (alternative: string): string => alternative.replace(/ .*/, '');
  const own = alternatives.find((alternative) => findOption(command, getFlag(alternative)));
  if (own) return `Use ${own}`;
  const misplaced = [flag, ...alternatives].find((other) => hasOptionBelow(command, getFlag(other)));
  if (misplaced) return `Put ${misplaced} after the command, at the end of the line`;
  if (argumentFlags.includes(flag) && command.registeredArguments.some(({ required }) => required))
    return `Use ${formatCommands([command])}`;
  const similar = findSimilarFlag(command, flag);
  return similar && `Did you mean ${similar}?`;
};

/** For the commands that keep Docker's syntax, in which the host is no argument. */
export const suggestHostOption = (command: Command): string | undefined => {
  const isSwarmCommand = command.parent?.name() === 'swarm' && findOption(command, '--host') !== undefined;
  if (!isSwarmCommand || command.args.some((word) => /^SWM|:/.test(word))) return undefined;
  const flags = command.args.map((host) => sh`--host ${host}`).join(' ');
  return `Use ${formatCommandPath(command)} ${flags}`;
};
