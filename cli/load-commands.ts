// Loads the code of commands on demand, because loading all of them takes longer than running one.
import type { Command } from 'commander';
import type { CliRuntime } from './command.ts';

/** @param subcommand the subcommand that will run, so that a large group can leave out the others */
type AddCommand = (runtime: CliRuntime, parent: Command, subcommand?: string) => void | Promise<void>;

/** Keyed by the names of the commands, in the order of the help. Several names may load the same function. */
export type CommandLoaders = Readonly<Record<string, () => Promise<AddCommand>>>;

/** Adds the command that `name` selects. If it selects none, as an alias or a typo does, all are added. */
export const addCommands = async (
  runtime: CliRuntime,
  parent: Command,
  loaders: CommandLoaders,
  name?: string,
  subcommand?: string,
): Promise<void> => {
  const entries = Object.entries(loaders);
  const selected = entries.filter(([key]) => key === name);
  const adders = await Promise.all((selected.length > 0 ? selected : entries).map(([, load]) => load()));
  for (const add of new Set(adders)) await add(runtime, parent, subcommand);
};
