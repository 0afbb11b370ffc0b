// `skep service logs`, and the same for nodes and stacks: with docker's flags, and in docker's form.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, parsedOption } from '../command.ts';
import { notFoundError } from '../complaint.ts';
import type { ExitStatus } from '../exit-codes.ts';
import { resolveCluster, resolveNodeRefs } from '../find.ts';
import {
  IsServiceDocument,
  LogLinesDocument,
  type LogLinesSubscription,
  type LogLinesSubscriptionVariables,
} from '../generated/documents.ts';
import { toPrintableLogLine, toSingleLine } from '../printable.ts';
import type { Session } from '../session.ts';
import { parseCount, parseTime } from '../values.ts';

type Batch = NonNullable<LogLinesSubscription['logLines']>;
type Line = Batch['lines'][number];
type Options = {
  follow?: boolean;
  tail?: number;
  since?: string;
  until?: string;
  grep?: string;
  timestamps?: boolean;
  details?: boolean;
  resolve: boolean;
  taskIds: boolean;
  trunc: boolean;
  raw?: boolean;
};
type Kind = 'service' | 'node' | 'stack';

/** Each has up to 1,000 lines. */
const maxKept = 400;

const parseTail = (text: string): number | undefined => (text === 'all' ? undefined : parseCount(text));

const nameOf = ({ task }: Line, { resolve, taskIds, trunc }: Options): string => {
  const [service, node] = resolve ? [task.service, task.node] : [task.serviceId, task.nodeId];
  const id = trunc ? task.id.slice(0, 12) : task.id;
  return toSingleLine(`${service}.${task.slot ?? 0}${taskIds ? `.${id}` : ''}@${node}`);
};

/** A task keeps its name. */
const createWrite = (options: Options): ((line: Line, isTerminal: boolean) => string) => {
  const names = new Map<string, string>();
  return (line, isTerminal) => {
    const { at, text, task } = line;
    const shown = isTerminal && !options.raw ? toPrintableLogLine(text) : text;
    const time = options.timestamps ? `${at} ` : '';
    if (options.raw) return `${time}${shown}\n`;
    const name = names.get(task.id) ?? `${nameOf(line, options)}    | `;
    names.set(task.id, name);
    return `${time}${name}${shown}\n`;
  };
};

/** Resolves when the reader has taken it, so that nothing piles up before a slow one. */
const put = (stream: NodeJS.WriteStream, text: string): Promise<void> | undefined =>
  text === '' || stream.write(text)
    ? undefined
    : new Promise((resolve) => {
        stream.once('drain', resolve);
      });

/** @returns whether there was anything to tell of lines that are missing */
const show = async (
  session: Session,
  variables: LogLinesSubscriptionVariables,
  options: Options,
): Promise<boolean> => {
  const write = createWrite(options);
  let isMissing = false;
  let wasUp = true;
  const onLine = (up: boolean): void => {
    if (!up && wasUp && !session.signal.aborted) session.err('Connection to the server lost; reconnecting');
    wasUp = up;
  };
  const batches = session.subscribe(LogLinesDocument, variables, { after: '', mostKept: maxKept, onLine });
  for await (const { logLines: logs } of batches) {
    if (!logs) break;
    for (const { message } of logs.notices) session.err(`Warning: ${message}`);
    isMissing ||= logs.notices.length > 0;
    if (session.format === 'json') {
      await put(process.stdout, logs.lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
      continue;
    }
    // Both often lead to the same terminal or file, where the lines stay in order.
    let stream: NodeJS.WriteStream = process.stdout;
    let text = '';
    for (const line of logs.lines) {
      const own = line.stream === 'STDERR' ? process.stderr : process.stdout;
      if (own !== stream) {
        await put(stream, text);
        [stream, text] = [own, ''];
      }
      text += write(line, own.isTTY);
    }
    await put(stream, text);
  }
  return isMissing;
};

const isService = async (session: Session, cluster: string, id: string): Promise<boolean> =>
  (await session.request(IsServiceDocument, { cluster, id })).service !== null;

const summaries: Record<Kind, string> = {
  service: 'Fetch the logs of a service or task, also of ended tasks while their containers exist',
  node: 'Fetch the logs of all tasks on a node',
  stack: 'Fetch the logs of all services of a stack',
};

export const addLogs = (setting: CliRuntime, parent: Command, kind: Kind): void => {
  addSubcommand<Options>(
    setting,
    parent,
    kind === 'service' ? 'logs <service|task>' : `logs <${kind}>`,
    {
      summary: summaries[kind],
      examples:
        kind === 'service'
          ? [
              'service logs --tail 100 web',
              'service logs -f --since 10m --grep error web',
              'service logs web.1',
            ]
          : [`${kind} logs --tail 20 ${kind === 'node' ? 'cloud02' : 'shop'}`],
    },
    (command) =>
      command
        .option('-f, --follow', 'continue with new lines, until Ctrl-C')
        .addOption(
          parsedOption(
            '-n, --tail <lines>',
            'number of lines of each task to show from the end; default: all',
            parseTail,
          ),
        )
        .addOption(
          parsedOption('--since <time>', 'only lines since a time, or a duration ago such as 10m', parseTime),
        )
        .addOption(
          parsedOption(
            '--until <time>',
            'only lines before a time, or a duration ago such as 10m',
            parseTime,
          ),
        )
        .option('--grep <text>', 'only lines with this text; ignores case')
        .option('-t, --timestamps', 'show timestamps')
        .option('--details', 'show the extra details that the log driver has')
        .option('--no-resolve', 'show ids instead of names')
        .option('--no-task-ids', 'leave out task ids')
        .option('--no-trunc', 'show full task ids')
        .option('--raw', 'print only what the tasks wrote, with all control characters'),
    async (session, [name = ''], options): Promise<ExitStatus> => {
      const { id: cluster } = await resolveCluster(session);
      const { tail, since, until, details, follow = false, grep: contains } = options;
      const asked = { cluster, tail, since, until, details, follow, contains };
      const read = (of: Partial<LogLinesSubscriptionVariables>): Promise<boolean> =>
        show(session, { ...asked, ...of }, options);
      const isTask = kind === 'service' && !(await isService(session, cluster, name));
      const isMissing = await read(
        kind === 'service'
          ? { [isTask ? 'task' : 'service']: name }
          : { [kind]: kind === 'node' ? ((await resolveNodeRefs(session, [name]))[0] ?? name) : name },
      ).catch((error: { code?: string }) => {
        if (!isTask || error.code !== 'NOT_FOUND') throw error;
        throw notFoundError(`There is no service or task ${name}.`, 'List services: skep service ls');
      });
      return isMissing ? 'failed' : 'succeeded';
    },
  );
};
