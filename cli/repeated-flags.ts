// Warns when a flag that takes one value is repeated. The last value counts, as in the Docker CLI, because scripts
// override a flag that way.
import type { Command } from 'commander';

export const warnOfRepeatedFlags = (command: Command): void => {
  // The parser of a repeatable flag also takes the previous values.
  const options = command.options.filter(
    ({ required, variadic, parseArg }) => required && !variadic && (parseArg?.length ?? 0) < 2,
  );
  for (const option of options) {
    const values = new Set<string>();
    command.on(`option:${option.name()}`, (value: string) => {
      if (values.size === 1 && !values.has(value))
        process.stderr.write(`Warning: ${option.long} takes one value, so only the last one is used.\n`);
      values.add(value);
    });
  }
};
