// Supports `--prune=true` and `--no-healthcheck=false` like the Docker CLI. Commander accepts boolean flags
// only without a value.
import type { Command } from 'commander';
import { findSubcommand } from './suggest-command.ts';

const flattenCommands = (command: Command): Command[] => [
  command,
  ...command.commands.flatMap(flattenCommands),
];

/** Whether the next word is the value of this option, as after `--name`, `-p` or `-dp`, but not `-p80:80`. */
const takesNextWord = ({ options }: Command, word: string): boolean => {
  const flags = word.startsWith('--') ? [word] : [...word.slice(1)].map((letter) => `-${letter}`);
  const index = flags.findIndex((flag) =>
    options.some(({ long, short, required }) => required && [long, short].includes(flag)),
  );
  return index >= 0 && index === flags.length - 1;
};

/** Returns the index from which the arguments belong to a program in a container, or their number if none do. */
const findEndOfOptions = (program: Command, args: readonly string[]): number => {
  let command = program;
  for (let index = 0; index < args.length; index += 1) {
    const word = args[index] ?? '';
    if (word.startsWith('-')) index += takesNextWord(command, word) ? 1 : 0;
    else if (command.registeredArguments.some((item) => item.variadic && item.name() === 'command'))
      return index;
    else command = findSubcommand(command, word) ?? command;
  }
  return args.length;
};

/**
 * Returns the arguments with `--flag=true` shortened to `--flag`. Each `--flag=false` is removed and set
 * directly on the commands that have the flag.
 */
export const normalizeBooleanFlags = (program: Command, args: readonly string[]): string[] => {
  const commands = flattenCommands(program);
  const end = findEndOfOptions(program, args);
  return args.flatMap((arg, index) => {
    if (index >= end) return [arg];
    const [, flag = '', value] = /^(--[\w-]+)=(true|false)$/.exec(arg) ?? [];
    const matches = commands.flatMap((command) =>
      command.options.filter(({ long }) => long === flag).map((option) => ({ command, option })),
    );
    if (matches.length === 0 || !matches.every(({ option }) => !option.required && !option.optional))
      return [arg];
    if (value === 'true') return [flag];
    for (const { command, option } of matches)
      command.setOptionValueWithSource(option.attributeName(), option.negate, 'cli');
    return [];
  });
};
