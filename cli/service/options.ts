// Converts the service flags to Commander options, and the parsed options back to flag values.
import { type Command, Option } from 'commander';
import { configureShortHelp } from '../short-help.ts';
import { asText, collect } from '../values.ts';
import type { FlagValues } from './flag.ts';
import { getFlagGroups, getServiceFlags } from './flag-groups.ts';

/**
 * The heading for the flags that replace a list on update. Released versions of skep accept them, while
 * Docker has only --…-add and --…-rm.
 */
const replaceListHeading = 'Replace a whole list:';

const commonFlagPattern =
  /^--(replicas|(constraint|env|mount|secret|network|publish)(-add|-rm)?|reason|dry-run|yes)$/;

const isCommonOption = ({ long = '', helpGroupHeading = 'Options:' }: Option): boolean =>
  helpGroupHeading === 'Options:' ||
  (helpGroupHeading !== replaceListHeading && commonFlagPattern.test(long));

export const addServiceFlags = (command: Command, commandName: 'create' | 'update'): Command => {
  configureShortHelp(command, isCommonOption);
  const replacingOptions = [];
  for (const { title, flags } of getFlagGroups(commandName)) {
    command.optionsGroup(title);
    for (const { name, short, value, repeatable, help } of flags) {
      const syntax = `${short ? `-${short}, ` : ''}--${name}${value ? ` ${value}` : ''}`;
      const option = new Option(syntax, help);
      if (value) option.argParser(collect(asText));
      const isReplacing =
        commandName === 'update' && repeatable && flags.some((other) => other.name === `${name}-add`);
      if (isReplacing) replacingOptions.push(option);
      else command.addOption(option);
    }
  }
  if (replacingOptions.length > 0) command.optionsGroup(replaceListHeading);
  for (const option of replacingOptions) command.addOption(option);
  return command.optionsGroup('Options:');
};

/**
 * Collects the service flags that the user typed.
 * @param options as parsed by Commander, where `--no-x` sets x to false
 */
export const toFlagValues = (
  commandName: 'create' | 'update',
  options: Readonly<Record<string, unknown>>,
): FlagValues =>
  new Map(
    getServiceFlags(commandName).flatMap(({ name, value }) => {
      const isNegative = name.startsWith('no-');
      const key = new Option(`--${name}`).attributeName();
      const parsed = options[key];
      if (value) return Array.isArray(parsed) ? [[name, parsed as string[]]] : [];
      if (parsed === undefined || (isNegative && parsed === true)) return [];
      return [[name, [String(isNegative ? parsed === false : parsed)]]];
    }),
  );
