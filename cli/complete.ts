// Implements `skep complete -- words…`, which the shell completion scripts call.
import { type RootCommand, ShellCompDirective } from '@bomb.sh/tab';
import tab from '@bomb.sh/tab/commander';
import type { Command } from 'commander';
import { guards } from './command.ts';
import { readContexts } from './contexts.ts';
import { toKebabCase } from './format-operation.ts';
import {
  ChannelsDocument,
  ClusterNamesDocument,
  HostNamesDocument,
  NodeNamesDocument,
  WebhookNamesDocument,
} from './generated/documents.ts';
import { openSession, type Session } from './session.ts';
import { resolveSettings } from './settings.ts';

/** The timeout is short because the user is waiting at the prompt. */
const timeoutMs = 1_500;

const fixedValues: Record<string, readonly string[]> = {
  availability: ['active', 'pause', 'drain'],
  format: ['table', 'json'],
  override: guards.map(toKebabCase),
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
};
const kindByOption: Record<string, string> = { host: 'host', on: 'host', cluster: 'cluster', node: 'node' };

const findCommand = (program: Command, line: readonly string[]): Command => {
  let found = program;
  for (const word of line) {
    const next = found.commands.find((child) => child.name() === word || child.aliases().includes(word));
    if (next) found = next;
  }
  return found;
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
const fetchNames = async (kind: string, env: NodeJS.ProcessEnv): Promise<string[]> => {
  try {
    if (kind === 'context') return Object.keys(readContexts(env).contexts);
    const signal = AbortSignal.timeout(timeoutMs);
    const session = openSession(resolveSettings({}, env), { format: 'json', quiet: true, signal });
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
  const command = findCommand(program, line.slice(0, -1));
  // Without suggestions and with this directive, the shell completes file names.
  if (expectsFile(command, line))
    return void process.stdout.write(`:${ShellCompDirective.ShellCompDirectiveDefault}\n`);
  const option = kindByOption[line.at(-2)?.replace(/^--/, '') ?? ''];
  const isContext = command.parent?.name() === 'context' || line.at(-2) === '--context';
  const kind = isContext ? 'context' : (option ?? command.registeredArguments[0]?.name() ?? '');
  const names =
    kind === 'context' || kind in nameFetchers ? (await fetchNames(kind, env)).filter(isShellSafe) : [];
  const root = tab(program);
  addSuggestions(root, kind, names);
  root.parse([...line]);
};

const addSuggestions = (root: RootCommand, kind: string, names: readonly string[]): void => {
  for (const command of root.commands.values()) {
    for (const argument of command.arguments.values())
      if (argument.name === kind || (kind === 'context' && argument.name === 'name'))
        argument.handler = (add) => {
          for (const name of names) add(name, '');
        };
    for (const [name, option] of command.options) {
      const fixed = fixedValues[name] ?? ((kindByOption[name] ?? name) === kind ? names : undefined);
      if (fixed)
        option.handler = (add) => {
          for (const word of fixed) add(word, '');
        };
    }
  }
};
