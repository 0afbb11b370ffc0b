// A printed command writes a name such as `--help` as `' --help'`, so that it is not read as an option. This restores
// the name once the command line is parsed.
import type { Command } from 'commander';
import { restoreLeadingDash } from '../shared/shell-quote.ts';

/** These arguments are passed on to a program in a container, so they must not change. */
const programArguments = ['command', 'args'];

const restore = (value: unknown): unknown =>
  typeof value === 'string' ? restoreLeadingDash(value) : Array.isArray(value) ? value.map(restore) : value;

export const restoreDashesInArguments = ({ registeredArguments, processedArgs }: Command): string[] =>
  registeredArguments.flatMap((argument, index) =>
    programArguments.includes(argument.name()) ? processedArgs[index] : restore(processedArgs[index]),
  );

export const restoreDashesInOptions = <Options extends object>(options: Options): Options =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [name, restore(value)])) as Options;
