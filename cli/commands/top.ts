// `skep node top` and `skep service top`: what is in use now, the fullest first.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, parsedOption } from '../command.ts';
import { notFoundError } from '../complaint.ts';
import { getSelectedClusterId, resolveCluster } from '../find.ts';
import {
  NodesTopDocument,
  type NodesTopQuery,
  ServicesTopDocument,
  TasksTopDocument,
} from '../generated/documents.ts';
import { fetchAllPages } from '../pages.ts';
import { type Column, formatBytes, printList } from '../print.ts';
import type { Session } from '../session.ts';
import { parseEnum } from '../values.ts';

const againMs = 2_000;
const clearScreen = '\x1b[H\x1b[2J\x1b[3J';

type Amount = number | null | undefined;

const share = (part: Amount, whole: Amount): number | null =>
  part == null || !whole ? null : (part / whole) * 100;
const percent = (amount: Amount): string => (amount == null ? '-' : `${amount.toFixed(1)}%`);
const bytes = (amount: Amount): string => (amount == null ? '-' : formatBytes(amount));
const partOf = (part: Amount, whole: Amount): string =>
  part == null ? '-' : whole == null ? formatBytes(part) : `${formatBytes(part)} / ${formatBytes(whole)}`;

/** Unknown amounts come last, equal ones by name. */
const sorted = <Row>(
  rows: readonly Row[],
  amountOf: ((row: Row) => Amount) | undefined,
  nameOf: (row: Row) => string,
): Row[] =>
  rows.toSorted(
    (one, other) =>
      (amountOf ? (amountOf(other) ?? -1) - (amountOf(one) ?? -1) : 0) ||
      nameOf(one).localeCompare(nameOf(other), 'en', { numeric: true }),
  );

/** Prints it again and again on a terminal, and once elsewhere. */
const show = async <Row>(
  session: Session,
  stream: boolean,
  columns: readonly Column<Row>[],
  read: () => Promise<readonly Row[]>,
): Promise<'succeeded'> => {
  const isLive = stream && process.stdout.isTTY === true && session.format === 'table' && !session.quiet;
  for (;;) {
    const rows = await read();
    if (isLive) process.stdout.write(clearScreen);
    printList(session, rows, columns);
    if (!isLive) return 'succeeded';
    const { setTimeout } = await import('node:timers/promises');
    await setTimeout(againMs, undefined, { signal: session.signal }).catch(() => undefined);
    if (session.signal.aborted) return 'succeeded';
  }
};

type Options<Word> = { sort?: Word; stream: boolean };
const withStream = (command: Command): Command =>
  command.option('--no-stream', 'print once; default: refresh until Ctrl-C, on a terminal');

export const addNodeTop = (setting: CliRuntime, node: Command): void => {
  type Row = NodesTopQuery['nodes']['edges'][number]['node'];
  const amounts = {
    CPU: ({ usage }: Row) => usage?.cpuPercent,
    MEMORY: ({ usage }: Row) => share(usage?.memoryUsedBytes, usage?.memoryTotalBytes),
    DISK: ({ usage }: Row) => share(usage?.diskUsedBytes, usage?.diskTotalBytes),
    NETWORK: ({ usage }: Row) =>
      usage && (usage.receivedBytesPerSecond ?? 0) + (usage.sentBytesPerSecond ?? 0),
    NAME: undefined,
  };
  const columns: Column<Row>[] = [
    ['HOSTNAME', ({ hostname }) => hostname],
    ['CPU %', (row) => percent(amounts.CPU(row))],
    ['MEMORY', ({ usage }) => partOf(usage?.memoryUsedBytes, usage?.memoryTotalBytes)],
    ['MEMORY %', (row) => percent(amounts.MEMORY(row))],
    ['DISK', ({ usage }) => partOf(usage?.diskUsedBytes, usage?.diskTotalBytes)],
    ['DISK %', (row) => percent(amounts.DISK(row))],
    ['RECEIVED/S', ({ usage }) => bytes(usage?.receivedBytesPerSecond)],
    ['SENT/S', ({ usage }) => bytes(usage?.sentBytesPerSecond)],
  ];
  addSubcommand<Options<keyof typeof amounts>>(
    setting,
    node,
    'top',
    {
      summary: 'Show CPU, memory, disk and network use of nodes',
      examples: ['node top', 'node top --sort disk', 'node top --no-stream --format json'],
    },
    (command) =>
      withStream(command).addOption(
        parsedOption(
          '--sort <column>',
          'cpu, memory, disk, network or name (default cpu)',
          parseEnum('CPU', 'MEMORY', 'DISK', 'NETWORK', 'NAME'),
        ),
      ),
    async (session, _, { sort = 'CPU', stream }) => {
      const cluster = await getSelectedClusterId(session);
      const filter = cluster === undefined ? undefined : { clusters: [cluster] };
      return show(session, stream, columns, async () =>
        sorted(
          await fetchAllPages(
            async (after) => (await session.request(NodesTopDocument, { filter, after })).nodes,
          ),
          amounts[sort],
          ({ hostname }) => hostname,
        ),
      );
    },
  );
};

type Used = {
  name: string;
  usage: {
    cpuPercent: number | null;
    memoryUsedBytes: number | null;
    memoryLimitBytes: number | null;
  } | null;
};
const ofUsed = {
  CPU: ({ usage }: Used) => usage?.cpuPercent,
  MEMORY: ({ usage }: Used) => usage?.memoryUsedBytes,
  NAME: undefined,
};
const usedColumns: Column<Used>[] = [
  ['CPU %', (row) => percent(ofUsed.CPU(row))],
  ['MEMORY', ({ usage }) => partOf(usage?.memoryUsedBytes, usage?.memoryLimitBytes)],
  ['MEMORY %', ({ usage }) => percent(share(usage?.memoryUsedBytes, usage?.memoryLimitBytes))],
];

export const addServiceTop = (setting: CliRuntime, service: Command): void => {
  addSubcommand<Options<keyof typeof ofUsed>>(
    setting,
    service,
    'top [service...]',
    {
      summary: 'Show CPU and memory use of services, or of each task of the given ones. 100% CPU is one core',
      examples: ['service top', 'service top --sort memory', 'service top web --no-stream'],
    },
    (command) =>
      withStream(command).addOption(
        parsedOption(
          '--sort <column>',
          'cpu, memory or name (default cpu)',
          parseEnum('CPU', 'MEMORY', 'NAME'),
        ),
      ),
    async (session, names, { sort = 'CPU', stream }) => {
      const { id: cluster } = await resolveCluster(session);
      const tasksOf = async (id: string) => {
        const { service: found } = await session.request(TasksTopDocument, { cluster, id });
        if (!found) throw notFoundError(`There is no service ${id}.`, 'List services: skep service ls');
        return (found.tasks ?? [])
          .filter(({ state }) => state === 'RUNNING')
          .map((task) => ({ ...task, name: `${found.name}.${task.slot ?? task.nodeId ?? ''}` }));
      };
      if (names.length > 0)
        return show(
          session,
          stream,
          [['TASK', ({ name }) => name], ['NODE', ({ hostname }) => hostname ?? ''], ...usedColumns],
          async () =>
            sorted((await Promise.all(names.map(tasksOf))).flat(), ofUsed[sort], ({ name }) => name),
        );
      return show(
        session,
        stream,
        [
          ['SERVICE', ({ name }) => name],
          ['TASKS', ({ usage, runningTasks }) => `${usage?.tasks ?? 0}/${runningTasks ?? '?'}`],
          ...usedColumns,
        ],
        async () =>
          sorted(
            await fetchAllPages(
              async (after) => (await session.request(ServicesTopDocument, { cluster, after })).services,
            ),
            ofUsed[sort],
            ({ name }) => name,
          ),
      );
    },
  );
};
