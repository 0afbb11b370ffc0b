// Renders the reference of `skep`, with one page for each top-level command, and that of `skep-server`.
import { type Command, Help, type Option } from 'commander';
import { formatCommandPath } from '../../cli/suggest-command.ts';
import { escapeText, formatPage, formatTable, joinBlocks, type Pages } from './markdown.ts';

const help = new Help();

/** The groups of options that the index lists once. They are headings of `--help`. */
const sharedGroups = ['Options for changes:', 'Server:'];

/** Leaves out hidden commands, and the `help` that Commander adds to every group. */
const listChildren = (command: Command): Command[] =>
  help.visibleCommands(command).filter((child) => command.commands.includes(child));

const listWithDescendants = (command: Command): Command[] => [
  command,
  ...listChildren(command).flatMap(listWithDescendants),
];

const listOptions = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);

const formatOptions = (options: readonly Option[]): string =>
  formatTable(
    ['option', 'meaning'],
    options.map((option) => [`\`${option.flags}\``, escapeText(help.optionDescription(option))]),
  );

/** Commander exposes the text after the options only as output. */
const readHelp = (command: Command): string => {
  let output = '';
  command.configureOutput({ writeOut: (text) => (output += text), getOutHelpWidth: () => 100 }).outputHelp();
  return output;
};

const readExamples = (command: Command): string =>
  readHelp(command).split(command.helpInformation())[1]?.trim() ?? '';

const formatGroupTitle = (group: string): string =>
  group.replace(/:$/, '').replace('Server', 'Server options');

const formatCommand = (command: Command): string => {
  const options = listOptions(command);
  const sharedLinks = sharedGroups
    .filter((group) => options.some(({ helpGroupHeading }) => helpGroupHeading === group))
    .map((group) => formatGroupTitle(group).toLowerCase())
    .map((title) => `[${title}](../commands.md#${title.replaceAll(' ', '-')})`);
  const aliases = command.aliases().map((alias) => `\`${alias}\``);
  const usage = joinBlocks([`${formatCommandPath(command)} ${command.usage()}`, readExamples(command)]);
  return joinBlocks([
    `${escapeText(command.description()).replace(/\.$/, '')}.`,
    `\`\`\`text\n${usage}\n\`\`\``,
    formatOptions(options.filter(({ helpGroupHeading = '' }) => !sharedGroups.includes(helpGroupHeading))),
    sharedLinks.length === 0 ? '' : `It also takes the ${sharedLinks.join(' and the ')}.`,
    aliases.length === 0 ? '' : `Other names: ${aliases.join(', ')}.`,
  ]);
};

const renderCommandPage = (command: Command): string =>
  formatPage(formatCommandPath(command), [
    formatCommand(command),
    ...listChildren(command)
      .flatMap(listWithDescendants)
      .map((child) => joinBlocks([`## ${formatCommandPath(child)}`, formatCommand(child)])),
  ]);

const formatSharedGroup = (program: Command, group: string): string => {
  const options = listWithDescendants(program)
    .map((command) => listOptions(command).filter(({ helpGroupHeading }) => helpGroupHeading === group))
    .find(({ length }) => length > 0);
  return joinBlocks([`## ${formatGroupTitle(group)}`, formatOptions(options ?? [])]);
};

export const renderCommandReference = (program: Command): Pages => {
  const commands = listChildren(program);
  return {
    'commands.md': formatPage('Command reference', [
      'Every command of `skep`, with its options and examples. [Command line and console](../start/cli-and-console.md) shows how to connect.',
      formatTable(
        ['command', 'purpose'],
        commands.map((command) => [
          `[${formatCommandPath(command)}](commands/${command.name()}.md)`,
          escapeText(help.subcommandDescription(command)),
        ]),
      ),
      ...sharedGroups.map((group) => formatSharedGroup(program, group)),
    ]),
    ...Object.fromEntries(
      commands.map((command) => [`commands/${command.name()}.md`, renderCommandPage(command)]),
    ),
  };
};

export const renderServerCommandReference = (program: Command): Pages => ({
  'server-commands.md': formatPage('Commands of skep-server', [
    'Run these on the server’s machine. Without a command, `skep-server` starts the server with its [settings](settings.md).',
    ...listChildren(program).map((command) => {
      const helpText = `\`\`\`text\n${readHelp(command).trim()}\n\`\`\``;
      return joinBlocks([`## skep-server ${command.name()}`, helpText]);
    }),
  ]),
});
