// `skep node history`: lists who changed nodes, or their outages, and warns of gaps in what Skep saw.
import { type Command, Option } from 'commander';
import { formatActor } from '../../shared/activity/describe-record.ts';
import { plural } from '../../shared/wording.ts';
import { CliError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, listOption, parsedOption } from '../command.ts';
import {
  NodeDetailsDocument,
  NodeHistoryEntriesDocument,
  type NodeHistoryEntriesQuery,
  type NodeHistoryKind,
  NodeOutagesDocument,
  type NodeOutagesQuery,
  ObservationGapsDocument,
} from '../generated/documents.ts';
import { isUnknownQueryError } from '../older-server.ts';
import { type Column, printList } from '../output/print.ts';
import { toSingleLine } from '../output/printable.ts';
import { fetchFirstNodes, type Page } from '../pagination.ts';
import { getSelectedClusterId, resolveNodeRefs } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { asText, parseEnum, parseLabel, parsePositiveCount, parseTime } from '../values.ts';

type Entry = NodeHistoryEntriesQuery['nodeHistory']['edges'][number]['node'];
type Outage = NodeOutagesQuery['outages']['edges'][number]['node'];

type HistoryOptions = {
  kind?: NodeHistoryKind[];
  value?: string[];
  label?: string[];
  actor?: string[];
  since?: string;
  until?: string;
  last?: number;
  outages?: boolean;
};

type Period = { since: string | undefined; until: string | undefined };
type MachineFilter = Period & { cluster: string | undefined; machine: string | undefined };

/** The changes or the outages. The API takes one machine, actor and label, so a list can need several queries. */
type Listing<Row> = {
  noun: string;
  columns: readonly Column<Row>[];
  getTime: (row: Row) => string;
  queries: ((page: { first: number; after: string | null }) => Promise<Page<Row>>)[];
};

const defaultCount = 50;
const maxPrintedGaps = 5;
const settingValues: readonly string[] = ['active', 'pause', 'drain', 'manager', 'worker'];

const listChanges = (
  session: Session,
  filters: readonly MachineFilter[],
  { kind: kinds, value: values, label: labels, actor: actors }: HistoryOptions,
): Listing<Entry> => {
  const valueFilters = labels?.map((text) => {
    const { key, value } = parseLabel(text);
    return { labelKey: key, newValues: text.includes('=') ? [...(values ?? []), value] : values };
  }) ?? [{ newValues: values }];
  return {
    noun: 'changes',
    columns: [
      ['AT', ({ at }) => at],
      ['WHO', ({ actor }) => formatActor(actor)],
      ['CHANGE', ({ summary }) => summary],
      ['REASON', ({ reason }) => reason ?? ''],
    ],
    getTime: ({ at }) => at,
    queries: filters
      .flatMap((filter) => valueFilters.map((other) => ({ ...filter, ...other, kinds })))
      .flatMap((filter) => (actors ?? [undefined]).map((actor) => ({ ...filter, actor })))
      .map(
        (filter) => async (page) =>
          (await session.request(NodeHistoryEntriesDocument, { filter, ...page })).nodeHistory,
      ),
  };
};

const listOutages = (session: Session, filters: readonly MachineFilter[]): Listing<Outage> => ({
  noun: 'outages',
  columns: [
    ['STARTED', ({ startedAt }) => startedAt],
    ['ENDED', ({ endedAt }) => endedAt ?? 'ongoing'],
    ['OUTAGE', ({ summary }) => summary],
  ],
  getTime: ({ startedAt }) => startedAt,
  queries: filters.map(
    (filter) => async (page) => (await session.request(NodeOutagesDocument, { filter, ...page })).outages,
  ),
});

/** Returns the newest `count` rows of all queries, oldest first. */
const fetchRows = async <Row extends { id: string }>(
  { queries, getTime }: Listing<Row>,
  count: number,
): Promise<{ rows: Row[]; hasOlder: boolean }> => {
  const rowsById = new Map<string, Row>();
  for (const query of queries)
    for (const row of await fetchFirstNodes(count + 1, query)) rowsById.set(row.id, row);
  const rows = [...rowsById.values()];
  if (queries.length > 1) rows.sort((a, b) => Date.parse(getTime(b)) - Date.parse(getTime(a)));
  return { rows: rows.slice(0, count).reverse(), hasOlder: rows.length > count };
};

/** @param clusterIds null for all clusters */
const warnOfGaps = async (
  session: Session,
  filter: Period & { cluster: string | undefined },
  clusterIds: ReadonlySet<string> | null,
): Promise<void> => {
  const gaps = await fetchFirstNodes(
    Number.POSITIVE_INFINITY,
    async (page) => (await session.request(ObservationGapsDocument, { filter, ...page })).observationGaps,
    ({ clusterId }) => clusterIds?.has(clusterId) ?? true,
  );
  if (gaps.length === 0) return;
  const count = plural(gaps.length, 'gap');
  session.err(
    gaps.every(({ isRecovered }) => isRecovered)
      ? `Note: This period has ${count}:`
      : `Warning: The list may be incomplete, because this period has ${count}:`,
  );
  const oldestPrinted = gaps[maxPrintedGaps - 1];
  if (oldestPrinted && gaps.length > maxPrintedGaps)
    session.err(`  ${gaps.length - maxPrintedGaps} earlier: add --until ${oldestPrinted.startedAt}`);
  for (const { startedAt, endedAt, summary } of gaps.slice(0, maxPrintedGaps).reverse())
    session.err(`  ${startedAt} to ${endedAt ?? 'now'}  ${toSingleLine(summary)}`);
};

/** The server also finds a machine that is gone, but not by the start of an id. */
const resolveMachine = async (session: Session, ref: string, cluster: string | undefined) => {
  const { node } = await session.request(NodeDetailsDocument, { ref, cluster });
  return { machine: node?.id.startsWith(ref) ? node.id : ref, clusterId: node?.cluster.id };
};

const printHistory = async (session: Session, names: string[], options: HistoryOptions): Promise<void> => {
  const { since, until, last } = options;
  const cluster = await getSelectedClusterId(session);
  const refs = await resolveNodeRefs(session, names);
  const machines = await Promise.all(refs.map((ref) => resolveMachine(session, ref, cluster)));
  const filters = (machines.length > 0 ? machines.map(({ machine }) => machine) : [undefined]).map(
    (machine) => ({ cluster, machine, since, until }),
  );
  const print = async <Row extends { id: string; clusterId: string }>(listing: Listing<Row>) => {
    const count = last ?? (since === undefined ? defaultCount : Number.POSITIVE_INFINITY);
    const { rows, hasOlder } = await fetchRows(listing, count);
    const [oldest] = rows;
    if (oldest || session.format === 'json') printList(session, rows, listing.columns, ({ id }) => id);
    else if (!session.quiet) session.err(`No ${listing.noun} found.`);
    if (hasOlder && last === undefined)
      session.err(`Only the last ${count} ${listing.noun} are shown. For more, use --since or --last.`);
    if (
      !oldest &&
      !options.label &&
      options.value?.some((text) => !settingValues.includes(text.toLowerCase()))
    )
      session.hint(`--value takes ${settingValues.join(', ')} or the value of a label`);
    const clusterIds = [...machines, ...rows].flatMap(({ clusterId }) => clusterId ?? []);
    await warnOfGaps(
      session,
      { cluster, since: hasOlder && oldest ? listing.getTime(oldest) : since, until },
      machines.length > 0 && clusterIds.length > 0 ? new Set(clusterIds) : null,
    );
  };
  await (options.outages
    ? print(listOutages(session, filters))
    : print(listChanges(session, filters, options)));
};

export const addNodeHistory = (runtime: CliRuntime, node: Command): void => {
  addSubcommand<HistoryOptions>(
    runtime,
    node,
    'history [node...]',
    {
      summary: 'Show who changed nodes, when and why, oldest change first; default: all nodes',
      examples: [
        'node history cloud02',
        'node history --value drain,manager --since 7d',
        'node history --kind joined,left,removed --actor ci',
        'node history --label zone --format json',
        'node history cloud02 --outages',
      ],
    },
    (command) =>
      command
        .addOption(
          listOption(
            '--kind <kind,…>',
            'joined, left, removed, role, availability or label',
            parseEnum('JOINED', 'LEFT', 'REMOVED', 'ROLE', 'AVAILABILITY', 'LABEL'),
          ),
        )
        .addOption(listOption('--value <value,…>', 'changes to this value, such as drain or manager', asText))
        .addOption(listOption('--label <key[=value],…>', 'changes of this label', asText))
        .addOption(
          listOption(
            '--actor <actor,…>',
            'changes by this key or user (name or id), or external for docker',
            asText,
          ),
        )
        .addOption(parsedOption('--since <time>', 'start time: 7d (ago), or 2026-11-30T08:00:00Z', parseTime))
        .addOption(parsedOption('--until <time>', 'end time', parseTime))
        .addOption(
          parsedOption(
            '-n, --last <count>',
            `number of rows; default ${defaultCount}, or all with --since`,
            parsePositiveCount,
          ),
        )
        .addOption(
          new Option('--outages', 'list outages instead of changes').conflicts([
            'kind',
            'value',
            'label',
            'actor',
          ]),
        ),
    async (session, names, options) => {
      const { since, until } = options;
      if (since !== undefined && until !== undefined && Date.parse(since) > Date.parse(until))
        throw usageError('--since is later than --until.', 'Example: --since 14d --until 7d');
      await printHistory(session, names, options).catch((error: unknown) => {
        if (!isUnknownQueryError(error)) throw error;
        throw new CliError(
          'failed',
          'UNSUPPORTED',
          'The history of nodes needs a server newer than 0.3.0.',
          `Upgrade the server, or read its audit log: skep audit --summary${names[0] ? ` --node ${names[0]}` : ''}`,
        );
      });
      return 'succeeded';
    },
  );
};
