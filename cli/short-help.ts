// Shortens the `--help` of a command with many options. `skep help COMMAND` still describes all of them.
import { type Command, Help, type Option } from 'commander';
import { groupBy } from '../shared/group-by.ts';
import { formatCommandPath } from './suggest-command.ts';

const defaultHelp = new Help();

/** Describes the common options, and lists only the names of the others. */
export const configureShortHelp = (command: Command, isCommon: (option: Option) => boolean): void => {
  command.configureHelp({
    visibleOptions: () => defaultHelp.visibleOptions(command).filter(isCommon),
    formatHelp: (_, help) => {
      const others = defaultHelp.visibleOptions(command).filter((option) => !isCommon(option));
      const width = (help.helpWidth ?? 80) - 4;
      const lines = [...groupBy(others, ({ helpGroupHeading }) => helpGroupHeading)].flatMap(
        ([title, options]) =>
          help
            .boxWrap([title, ...options.map(({ long }) => long)].join(' '), width)
            .split('\n')
            .map((line, index) => `${index === 0 ? '  ' : '    '}${line}`),
      );
      const fullHelp = formatCommandPath(command).replace('skep', 'skep help');
      return `${defaultHelp.formatHelp(command, help)}\nMore options, described in ${fullHelp}:\n${lines.join('\n')}\n`;
    },
  });
};

export const withFullHelp = (command: Command): Command =>
  command.commands.length === 0 ? command.configureHelp({}) : command;
