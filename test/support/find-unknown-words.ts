// Checks a `skep` command line against the commands and flags that exist.
import type { Command } from 'commander';
import { findSubcommand } from '../../cli/suggest-command.ts';

/** Returns the subcommands and flags of a command line that `skep` does not have. */
export const findUnknownWords = (program: Command, line: string): string[] => {
  const words = line.split(' ').slice(1);
  let command = program;
  for (const word of words) {
    if (command.commands.length === 0 || !/^[a-z]/.test(word)) break;
    const subcommand = findSubcommand(command, word);
    if (!subcommand) return [word];
    command = subcommand;
  }
  const flags = ['--help', ...command.options.flatMap(({ long, short }) => [long, short])];
  return words
    .filter((word) => word.startsWith('-'))
    .flatMap((word) => (word.startsWith('--') ? word : [...word.slice(1)].map((letter) => `-${letter}`)))
    .filter((flag) => !flags.includes(flag));
};
