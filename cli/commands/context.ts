// `skep context`: manages named servers and their keys.
import { type Command, Option } from 'commander';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import { sessionEndedError, usageError } from '../cli-error.ts';
import { addGroup, type CliRuntime, formatExamples, getRootOptions } from '../command.ts';
import {
  assertContextName,
  type Context,
  type Contexts,
  getContext,
  getContextsPath,
  readContexts,
  writeContexts,
} from '../contexts.ts';
import { ViewerDocument } from '../generated/documents.ts';
import { formatError } from '../output/format-finding.ts';
import { formatTable } from '../output/print.ts';
import { printError, reportError } from '../output/report-error.ts';
import { parsePins, requireTlsForPins } from '../pins.ts';
import { openSession } from '../session.ts';
import { resolveSettings, toGraphqlUrls } from '../settings.ts';
import { collectText, readOrPromptKey } from '../values.ts';

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Lists the contexts without their keys. */
const toRows = ({ current, contexts }: Contexts) =>
  Object.entries(contexts)
    .map(([name, { server, cluster, on }]) => ({ name, current: name === current, server, cluster, on }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** Longer than a working server needs to respond. */
const maxWaitMs = 5_000;

/**
 * Warns if a context does not work. The context stays saved, because the server may not be running yet.
 *
 * @param retryCommand the command that saves the context with another key
 */
const testContext = async (name: string, env: NodeJS.ProcessEnv, retryCommand: string): Promise<void> => {
  const signal = AbortSignal.timeout(maxWaitMs);
  const session = openSession(resolveSettings({ context: name }, env), {
    format: 'table',
    quiet: true,
    signal,
  });
  try {
    await session.request(ViewerDocument, {});
  } catch (error) {
    printError(`Warning: Context ${name} is saved, but does not work yet.`);
    const isRefused = (error as { code?: unknown }).code === 'UNAUTHENTICATED';
    if (isRefused && session.settings.loginCommand !== null)
      reportError(sessionEndedError(session.settings.loginCommand));
    else if (isRefused) {
      const message = 'The server refused the key. It may be mistyped, expired or revoked.';
      printError(formatError('UNAUTHENTICATED', message, `Run this with a valid key: ${retryCommand}`));
    } else if (signal.aborted)
      printError(formatError('UNREACHABLE', `${session.settings.url} does not answer`));
    else reportError(error);
  } finally {
    await session.close();
  }
};

type ContextOptions = {
  server?: string;
  pin?: string[];
  keyFile?: string;
  cluster?: string;
  on?: string;
  confirm?: boolean;
};

const formatReplaceCommand = (
  name: string,
  { server, pin = [], keyFile, cluster, on, confirm, use }: ContextOptions & { use?: boolean },
): string => {
  const flag = (option: string, value: string | undefined): string[] =>
    value === undefined ? [] : [option, quoteForShell(value)];
  return [
    sh`skep context create ${name} --replace`,
    ...flag('--server', server),
    ...pin.flatMap((value) => flag('--pin', value)),
    ...flag('--key-file', keyFile),
    ...flag('--cluster', cluster),
    ...flag('--on', on),
    ...(confirm === undefined ? [] : [confirm ? '--confirm' : '--no-confirm']),
    ...(use ? ['--use'] : []),
  ].join(' ');
};

const confirmHelp = 'on a terminal, ask before a change that risks data or stops a service';
const noConfirmHelp = 'only warn about such a change';

const pinOption = (extraHelp = '') =>
  new Option(
    '--pin <fingerprint>',
    `trust only this certificate: sha256//… or a PEM file; may be repeated${extraHelp}`,
  ).argParser(collectText);

/**
 * Runs before the prompt for the key.
 * @throws CliError BAD_USAGE
 */
const parseTarget = (server: string, pins: readonly string[]): Pick<Context, 'server' | 'pins'> => {
  const url = toGraphqlUrls(server);
  requireTlsForPins(url, pins);
  return { server: url, ...(pins.length > 0 && { pins }) };
};

export const addContext = ({ env }: CliRuntime, program: Command): void => {
  const context = addGroup(program, 'context', 'Manage contexts: saved servers and keys');
  const addCommand = (nameAndArgs: string, summary: string, examples: readonly string[]): Command =>
    context
      .command(nameAndArgs)
      .summary(summary)
      .description(summary)
      .addHelpText('after', formatExamples(examples));

  addCommand('create <name>', 'Create a context; the first one becomes the current context', [
    'context create shop --server https://skep.example.org --key-file shop.key',
    'context create shop --server https://skep.example.org --cluster shop < shop.key',
    'context create shop --server https://10.0.0.1:4000 --pin tls-certificate.pem',
  ])
    .requiredOption('--server <url>', 'server URL; several, separated by commas, are tried in turn')
    .addOption(pinOption())
    .option('--key-file <file>', 'file with the API key; default: standard input')
    .option('--cluster <cluster>', 'default cluster')
    .option('--on <host>', 'host that self refers to')
    .option('--confirm', `${confirmHelp}; the default`)
    .option('--no-confirm', noConfirmHelp)
    .option('--use', 'make it the current context')
    .option('--replace', 'replace an existing context')
    .action(async (name: string, options: ContextOptions & { use?: boolean; replace?: boolean }) => {
      assertContextName(name);
      const stored = readContexts(env);
      const replaced = Object.hasOwn(stored.contexts, name) ? stored.contexts[name] : undefined;
      if (replaced && !options.replace)
        throw usageError(
          `Context ${name} already exists.`,
          sh`Add --replace, or remove it: skep context rm ${name}`,
        );
      const created = {
        ...parseTarget(options.server ?? '', parsePins(options.pin ?? [])),
        key: await readOrPromptKey(options.keyFile ?? '-', 'API key: '),
        cluster: options.cluster ?? null,
        on: options.on ?? null,
        confirm: options.confirm ?? (replaced ? replaced.confirm === true : true),
      };
      const current = options.use || stored.current === null ? name : stored.current;
      writeContexts(env, { current, contexts: { ...stored.contexts, [name]: created } });
      await testContext(name, env, formatReplaceCommand(name, options));
      print(name);
    });

  addCommand('update <name>', 'Change a context; what you leave out stays', [
    'context update shop --server https://skep.example.org,https://skep2.example.org',
    'context update shop --pin first.pem --pin second.pem',
    'context update shop --key-file shop.key',
  ])
    .option('--server <url>', 'server URL; several, separated by commas, are tried in turn')
    .addOption(pinOption('; replaces all fingerprints, none removes them'))
    .option('--key-file <file>', 'file with the API key; - reads standard input')
    .option('--cluster <cluster>', 'default cluster')
    .option('--on <host>', 'host that self refers to')
    .option('--confirm', confirmHelp)
    .option('--no-confirm', noConfirmHelp)
    .action(async (name: string, { server, pin, keyFile, cluster, on, confirm }: ContextOptions) => {
      const stored = readContexts(env);
      const { pins: savedPins = [], token, ...saved } = getContext(stored, name);
      const pins = pin === undefined ? savedPins : pin.join() === 'none' ? [] : parsePins(pin);
      const updated = {
        ...saved,
        ...parseTarget(server ?? saved.server, pins),
        // A new key replaces a login, which would take precedence.
        ...(keyFile === undefined
          ? token && { token }
          : { key: await readOrPromptKey(keyFile, 'API key: ') }),
        cluster: cluster ?? saved.cluster,
        on: on ?? saved.on,
        ...(confirm !== undefined && { confirm }),
      };
      writeContexts(env, { ...stored, contexts: { ...stored.contexts, [name]: updated } });
      await testContext(name, env, sh`skep context update ${name} --key-file ${keyFile ?? '-'}`);
      print(name);
    });

  addCommand('use <name>', 'Set the current context', ['context use shop']).action((name: string) => {
    const stored = readContexts(env);
    getContext(stored, name);
    writeContexts(env, { ...stored, current: name });
    print(name);
  });

  addCommand('ls', 'List contexts', ['context ls', 'context ls --format json'])
    .alias('list')
    .option('--format <format>', 'output format: table or json')
    .option('-q, --quiet', 'print only names')
    .action(({ format, quiet }: { format?: string; quiet?: boolean }) => {
      const rows = toRows(readContexts(env));
      if (quiet) for (const { name } of rows) print(name);
      else if (format === 'json') print(JSON.stringify(rows, null, 2));
      else
        print(
          formatTable(
            ['NAME', 'SERVER', 'CLUSTER', 'ON'],
            rows.map(({ name, current, server, cluster, on }) => [
              `${name}${current ? ' *' : ''}`,
              server,
              cluster ?? '',
              on ?? '',
            ]),
          ),
        );
    });

  addCommand('rm <name...>', 'Remove contexts and their keys', ['context rm shop'])
    .alias('remove')
    .action((names: string[]) => {
      const stored = readContexts(env);
      for (const name of names) getContext(stored, name);
      const contexts = Object.fromEntries(
        Object.entries(stored.contexts).filter(([name]) => !names.includes(name)),
      );
      const current =
        stored.current !== null && Object.hasOwn(contexts, stored.current) ? stored.current : null;
      writeContexts(env, { current, contexts });
      for (const name of names) print(name);
    });

  addCommand('show [name]', 'Show a context; default: the current settings', [
    'context show',
    'context show shop',
  ])
    .option('--format <format>', 'output format: table or json')
    .action((name: string | undefined, { format }: { format?: string }) => {
      const { url, pins, keySource, cluster, on, confirm } = resolveSettings(
        name === undefined ? getRootOptions(context) : { context: name },
        env,
      );
      if (format === 'json')
        print(
          JSON.stringify(
            { server: url, pins, keyFrom: keySource, cluster, on, confirm, file: getContextsPath(env) },
            null,
            2,
          ),
        );
      else
        print(
          [
            `Server:\t\t${url}`,
            ...pins.map((pin) => `Pin:\t\t${pin}`),
            `Key from:\t${keySource}`,
            `Cluster:\t${cluster ?? 'the only cluster'}`,
            `On:\t\t${on ?? 'the leader'}`,
            `Confirm:\t${confirm ? 'yes' : 'no'}`,
            `File:\t\t${getContextsPath(env)}`,
          ].join('\n'),
        );
    });
};
