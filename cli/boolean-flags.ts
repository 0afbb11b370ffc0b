// Supports `--prune=true` and `--no-healthcheck=false` like the Docker CLI. Commander accepts boolean flags
// only without a value.
import type { Command } from 'commander';

const flattenCommands = (command: Command): Command[] => [
  command,
  ...command.commands.flatMap(flattenCommands),
];

/**
 * Returns the arguments with `--flag=true` shortened to `--flag`. Each `--flag=false` is removed and set
 * directly on the commands that have the flag.
 */
export const normalizeBooleanFlags = (program: Command, args: readonly string[]): string[] => {
  const commands = flattenCommands(program);
  return args.flatMap((arg) => {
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
