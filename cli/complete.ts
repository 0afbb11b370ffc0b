// Implements `skep complete -- words…`, which the shell completion scripts call.
import { type RootCommand, ShellCompDirective } from '@bomb.sh/tab';
import tab from '@bomb.sh/tab/commander';
import type { Command, Option } from 'commander';
import { readContexts } from './contexts.ts';
import {
  ChannelsDocument,
  ClusterNamesDocument,
  HostNamesDocument,
  NodeNamesDocument,
  StackNamesDocument,
  WebhookNamesDocument,
} from './generated/documents.ts';
import { guardNames } from './generated/guard-names.ts';
import { toKebabCase } from './output/format-operation.ts';
import { resolveCluster } from './resolve-names.ts';
import { fetchServiceNames } from './service-names.ts';
import { openSession, type Session } from './session.ts';
import { resolveSettings, type ServerOptions } from './settings.ts';

/** The timeout is short because the user is waiting at the prompt. */
const timeoutMs = 1_500;

const fixedValues: Record<string, readonly string[]> = {
  availability: ['active', 'pause', 'drain'],
  format: ['table', 'json'],
  override: guardNames.map(toKebabCase),
};

/** Fetches names, keyed by the argument or option that accepts them. */
const nameFetchers: Record<string, (session: Session) => Promise<string[]>> = {
  node: async (session) =>
    (await session.request(NodeNamesDocument, {})).nodes.edges.map(({ node }) => node.hostname),
  host: async (session) =>
    (await session.request(HostNamesDocument, {})).hosts.edges.map(({ node }) => node.name),
  cluster: async (session) =>
    (await session.request(ClusterNamesDocument, {})).clusters.map(({ name }) => name),
  channel: async (session) =>
    (await session.request(ChannelsDocument, {})).notificationChannels.map(({ name }) => name),
  webhook: async (session) =>
    (await session.request(WebhookNamesDocument, {})).webhooks.map(({ name }) => name),
  service: fetchServiceNames,
  stack: async (session) => {
    const { id: cluster } = await resolveCluster(session);
    return ((await session.request(StackNamesDocument, { cluster })).stacks ?? []).map(({ name }) => name);
  },
};

type ParsedLine = {
  command: Command;
  argumentCount: number;
  /** The values of options, by their names in camel case. */
  values: Record<string, string>;
  /** The option whose value comes next. */
  pendingOption: Option | undefined;
};

/** The completion library cannot do this: it takes `-f` of `service logs` for the `-f` of another command. */
const parseLine = (program: Command, words: readonly string[]): ParsedLine => {
  const parsed: ParsedLine = { command: program, argumentCount: 0, values: {}, pendingOption: undefined };
  // Without the bash-completion package, bash passes the `=` of `--cluster=name` as a word.
  for (const word of words.filter((word) => word !== '=')) {
    const { command, pendingOption } = parsed;
    parsed.pendingOption = undefined;
    if (pendingOption) parsed.values[pendingOption.attributeName()] = word;
    else if (word.startsWith('-')) {
      const [flag, value] = word.split(/=(.*)/);
      const option = command.options.find(
        ({ long, short, required }) => required && [long, short].includes(flag),
      );
      if (option && value !== undefined) parsed.values[option.attributeName()] = value;
      else parsed.pendingOption = option;
    } else {
      const child = command.commands.find((child) => [child.name(), ...child.aliases()].includes(word));
      if (child) parsed.command = child;
      else parsed.argumentCount += 1;
    }
  }
  return parsed;
};

/** Returns the placeholder of the next word, such as `stack` or `service=replicas`. */
const getPlaceholder = ({ command, argumentCount, pendingOption }: ParsedLine): string => {
  if (pendingOption) {
    const name = pendingOption.name();
    return name === 'context' || name in nameFetchers
      ? name
      : (/<(\w+)/.exec(pendingOption.flags)?.[1] ?? '');
  }
  const argument = command.registeredArguments.find(
    ({ variadic }, index) => variadic || index === argumentCount,
  );
  return argument && command.parent?.name() === 'context' ? 'context' : (argument?.name() ?? '');
};

/** Whether the last word is the name of a local file. */
const expectsFile = (command: Command, line: readonly string[]): boolean => {
  if (line.at(-1)?.startsWith('-')) return false;
  const previous = line.at(-2) ?? '';
  const option = command.options.find(({ long, short }) => [long, short].includes(previous));
  return option?.required
    ? /<(?:file|dir)\b/.test(option.flags)
    : command.registeredArguments.some((argument) => ['file', 'folder'].includes(argument.name()));
};

/**
 * Whether a name needs no quoting. Shells expand completion candidates (bash: `compgen -W`), so a host that
 * calls itself `$(…)` could otherwise run a command when the user presses Tab.
 */
const isShellSafe = (name: string): boolean => /^[\p{L}\p{N}_][\p{L}\p{N}_.@+-]*$/u.test(name);

/** Returns no names after an error or a timeout, because completion must not print errors. */
const fetchNames = async (
  kind: string,
  options: ServerOptions,
  env: NodeJS.ProcessEnv,
): Promise<string[]> => {
  try {
    if (kind === 'context') return Object.keys(readContexts(env).contexts);
    // Standard input is the terminal, and bash may have cut a URL at its colons.
    if (options.keyFile === '-' || options.server?.includes('://') === false) return [];
    const signal = AbortSignal.timeout(timeoutMs);
    const session = openSession(resolveSettings(options, env), { format: 'json', quiet: true, signal });
    const timedOut = new Promise<string[]>((resolve) => {
      signal.addEventListener('abort', () => resolve([]));
    });
    return await Promise.race([nameFetchers[kind]?.(session) ?? [], timedOut]);
  } catch {
    return [];
  }
};

/** Prints the suggestions. @param line what was typed after `skep`; the last word may be unfinished */
export const complete = async (
  program: Command,
  line: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<void> => {
  const parsed = parseLine(program, line.slice(0, -1));
  // Without suggestions and with this directive, the shell completes file names.
  if (expectsFile(parsed.command, line))
    return void process.stdout.write(`:${ShellCompDirective.ShellCompDirectiveDefault}\n`);
  const word = line.at(-1) ?? '';
  const placeholder = getPlaceholder(parsed);
  const [kind = ''] = placeholder.split(/[|=]/);
  if (!word.startsWith('-') && (kind === 'context' || kind in nameFetchers)) {
    const names = (await fetchNames(kind, parsed.values, env)).filter(isShellSafe);
    return printNames(
      names.filter((name) => name.startsWith(word)),
      placeholder.includes('='),
    );
  }
  const root = tab(program);
  addFixedValues(root);
  root.parse([...line]);
};

/** @param hasValue the user continues with a value, as in `web=3` */
const printNames = (names: readonly string[], hasValue: boolean): void => {
  const { ShellCompDirectiveNoFileComp, ShellCompDirectiveNoSpace } = ShellCompDirective;
  const lines = [...new Set(names)].map((name) => `${name}${hasValue ? '=' : ''}\t\n`);
  const directive = ShellCompDirectiveNoFileComp | (hasValue ? ShellCompDirectiveNoSpace : 0);
  process.stdout.write(`${lines.join('')}:${directive}\n`);
};

const addFixedValues = (root: RootCommand): void => {
  for (const command of root.commands.values())
    for (const [name, option] of command.options) {
      const values = fixedValues[name];
      if (values)
        option.handler = (add) => {
          for (const value of values) add(value, '');
        };
    }
};
