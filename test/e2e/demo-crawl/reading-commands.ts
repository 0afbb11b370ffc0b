// Derives from the command tree of `skep` the command lines that only read, for every object of the demo.
import type { Argument, Command } from 'commander';
import type { ExitStatus } from '../../../cli/exit-codes.ts';
import { createProgram } from '../../../cli/program.ts';
import type { DemoObjects, NamedObject } from './objects.ts';

/** These change something, although they have no --dry-run. */
const writingCommands = [
  'maintenance exec',
  'network connect',
  'network disconnect',
  'exec',
  'login',
  'logout',
  'context create',
  'context update',
  'context use',
  'context rm',
];

/** Stands for a kind of object that the demo does not have. */
const missingName = 'missing';

export type CommandInputs = { objects: DemoObjects; stackFile: string; fleetFile: string; cursor: string };

const listCommands = (command: Command, path: readonly string[]): [path: string, command: Command][] =>
  command.commands.flatMap((child) => {
    const childPath = [...path, child.name()];
    // A group such as `audit` is also a command if it has options.
    const isRunnable = child.commands.length === 0 || child.options.length > 0;
    return [
      ...(isRunnable ? [[childPath.join(' '), child] as [string, Command]] : []),
      ...listCommands(child, childPath),
    ];
  });

/** @throws Error for a new kind of argument, so that its command is not left out. */
const listValues = (path: string, argument: Argument, { objects, fleetFile }: CommandInputs): string[] => {
  const toNames = (list: readonly NamedObject[]): string[] => list.map(({ name }) => name);
  const valuesByArgument: Record<string, string[]> = {
    cluster: toNames(objects.clusters),
    node: toNames(objects.nodes),
    host: toNames(objects.hosts),
    stack: toNames(objects.stacks),
    service: toNames(objects.services),
    'service|task': toNames(objects.services),
    network: toNames(objects.networks),
    operation: toNames(objects.operations),
    secret: [missingName],
    config: [missingName],
    repository: [missingName],
    channel: [missingName],
    webhook: [missingName],
    version: ['1'],
    topic: ['nodes', 'hosts', 'services', 'operations', 'clusters'],
    shell: ['bash', 'zsh', 'fish'],
    words: ['exit-codes', 'environment'],
    'context show name': ['demo'],
    'fleet plan file': [fleetFile],
    'api document': ["'{ serverVersion }'"],
    'maintenance show operation': [],
  };
  const values = valuesByArgument[`${path} ${argument.name()}`] ?? valuesByArgument[argument.name()];
  if (!values) throw new Error(`Add values for <${argument.name()}> of skep ${path}, or list it as writing.`);
  return values;
};

/** Returns the exit status of a line, where the state of the demo does not allow `succeeded`. */
export const getExpectedStatus = (line: string, { operations }: DemoObjects): ExitStatus => {
  if (['status', 'problems', 'backup'].includes(line)) return 'differs';
  if (operations.some(({ id, state }) => state === 'REFUSED' && line === `op wait ${id}`)) return 'refused';
  const isMissing = line.endsWith(` ${missingName}`) || /^(maintenance|fleet) show/.test(line);
  return isMissing ? 'failed' : 'succeeded';
};

/** Returns the lines without `skep`. An optional argument is both left out and given. */
export const listReadingCommands = async (inputs: CommandInputs): Promise<string[]> => {
  const program = await createProgram({
    exit: { status: 'succeeded' },
    signal: new AbortController().signal,
    env: {},
  });
  const flagsByCommand: Record<string, string> = {
    'stack config': `-c ${inputs.stackFile}`,
    watch: `--after ${inputs.cursor} --count 1`,
  };
  return listCommands(program, [])
    .filter(
      ([path, { options }]) =>
        !writingCommands.includes(path) && !options.some(({ long }) => long === '--dry-run'),
    )
    .flatMap(([path, { registeredArguments }]) => {
      const lines: string[] = [];
      let prefixes = [path];
      for (const argument of registeredArguments) {
        // Without a document, `skep api` reads standard input.
        if (!argument.required && path !== 'api') lines.push(...prefixes);
        const values = listValues(path, argument, inputs);
        prefixes = prefixes.flatMap((prefix) => values.map((value) => `${prefix} ${value}`));
      }
      return [...lines, ...prefixes].map((line) => `${line} ${flagsByCommand[path] ?? ''}`.trim());
    });
};
