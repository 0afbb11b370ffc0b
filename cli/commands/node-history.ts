// `skep node history`: lists who changed nodes, or their outages, and warns of gaps in what Skep saw.
import { type Command, Option } from 'commander';
import { formatActor } from '../../shared/activity/describe-record.ts';
import { withoutJoinLabels } from '../../shared/activity/join-labels.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import { plural } from '../../shared/wording.ts';
import { CliError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  ClusterStalenessDocument,
  NodeDetailsDocument,
  NodeHistoryEntriesDocument,
  type NodeHistoryEntriesQuery,
  type NodeHistoryKind,
  NodeOutagesDocument,
  type NodeOutagesQuery,
  ObservationGapsDocument,
} from '../generated/documents.ts';
import { isUnknownQueryError } from '../older-server.ts';
import { type Column, formatTimeFor, printList } from '../output/print.ts';
import { fetchFirstNodes, fetchLimitedNodes, type Page } from '../pagination.ts';
import { getSelectedClusterId, resolveNodeRefs } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { asText, collectList, parseEnum, parseLabel, parsePositiveCount, parseTime } from '../values.ts';

type Entry = NodeHistoryEntriesQuery['nodeHistory']['edges'][number]['node'];
type Outage = NodeOutagesQuery['outages']['edges'][number]['node'];

type HistoryOptions = {
  kind?: NodeHistoryKind[];
  value?: string[];
  label?: string[];
  actor?: string[];
  token?: string[];
  since?: string;
  until?: string;
  last?: number;
  outages?: boolean;
};

type Period = { since: string | undefined; until: string | undefined };
type MachineFilter = Period & { cluster: string | undefined; machines: string[] | undefined };

/** The changes or the outages. */
type Listing<Row> = {
  noun: string;
  columns: readonly Column<Row>[];
  getTime: (row: Row) => string;
  fetchPage: (page: { first: number; after: string | null }) => Promise<Page<Row>>;
  matches?: (row: Row) => boolean;
  /** Leaves out the rows of the table that repeat another. Programs get all rows. */
  fold?: (rows: readonly Row[]) => Row[];
};

const defaultCount = 50;
const maxPrintedGaps = 5;
const unknownToken = 'unknown';
const settingValues: readonly string[] = ['active', 'pause', 'drain', 'manager', 'worker'];

const tokenColumn: Column<Entry> = [
  'TOKEN',
  (entry) => entry.tokenFingerprint ?? (entry.isTokenUnknown ? unknownToken : ''),
];

const listChanges = (
  session: Session,
  machineFilter: MachineFilter,
  { kind: kinds, value: values, label, actor: actors, token: tokenFingerprints }: HistoryOptions,
): Listing<Entry> => {
  const labels = label?.map((text) => {
    const { key, value } = parseLabel(text);
    return { key, values: text.includes('=') ? [...(values ?? []), value] : values };
  });
  const newValues = labels?.every(({ values }) => values)
    ? [...new Set(labels.flatMap(({ values }) => values ?? []))]
    : values;
  const filter = {
    ...machineFilter,
    kinds,
    actors,
    tokenFingerprints,
    labelKeys: labels?.map(({ key }) => key),
    newValues,
  };
  return {
    noun: 'changes',
    columns: [
      ['AT', ({ at }) => at],
      // Scripts may read this column, so an install command keeps its stored name.
      ['WHO', ({ actor }) => (actor.kind === 'INSTALL_LINE' ? actor.name : formatActor(actor))],
      ['CHANGE', ({ summary }) => summary],
      ['REASON', ({ reason }) => reason ?? ''],
      ...(tokenFingerprints || kinds?.every((kind) => kind === 'JOINED') ? [tokenColumn] : []),
    ],
    getTime: ({ at }) => at,
    fetchPage: async (page) =>
      (await session.request(NodeHistoryEntriesDocument, { filter, ...page })).nodeHistory,
    fold: withoutJoinLabels,
    // The server combines any of the keys with any of the values.
    matches: (entry) =>
      labels?.some(
        ({ key, values }) =>
          key === entry.labelKey &&
          (values?.some((value) => value.toLowerCase() === entry.new?.toLowerCase()) ?? true),
      ) ?? true,
  };
};

const listOutages = (session: Session, filter: MachineFilter): Listing<Outage> => ({
  noun: 'outages',
  columns: [
    ['STARTED', ({ startedAt }) => startedAt],
    ['ENDED', ({ endedAt }) => endedAt ?? 'ongoing'],
    ['OUTAGE', ({ summary }) => summary],
  ],
  getTime: ({ startedAt }) => startedAt,
  fetchPage: async (page) => (await session.request(NodeOutagesDocument, { filter, ...page })).outages,
});

/** The server records a gap only once an election can no longer explain that a cluster is unreadable. */
const warnOfUnreadableClusters = async (
  session: Session,
  isRelevant: (id: string) => boolean,
): Promise<void> => {
  const { clusters } = await session.request(ClusterStalenessDocument, {});
  for (const { id, name, state, staleSince } of clusters)
    if (staleSince && state !== 'DISSOLVED' && isRelevant(id))
      session.err(
        `Warning: The list may be incomplete, because Skep has not seen ${name} since ${formatTimeFor(session.isPretty.err, staleSince)}.`,
      );
};

/** @param clusterIds null for all clusters */
const warnOfGaps = async (
  session: Session,
  filter: Period & { cluster: string | undefined },
  clusterIds: ReadonlySet<string> | null,
): Promise<void> => {
  const isSelected = (id: string): boolean => (filter.cluster ?? id) === id && (clusterIds?.has(id) ?? true);
  const gaps = await fetchFirstNodes(
    Number.POSITIVE_INFINITY,
    async (page) => (await session.request(ObservationGapsDocument, { filter, ...page })).observationGaps,
    ({ clusterId }) => isSelected(clusterId),
  );
  const hasOngoingGap = (id: string): boolean => gaps.some((gap) => gap.clusterId === id && !gap.endedAt);
  if (filter.until === undefined)
    await warnOfUnreadableClusters(session, (id) => isSelected(id) && !hasOngoingGap(id));
  if (gaps.length === 0) return;
  const count = plural(gaps.length, 'gap');
  session.err(
    gaps.every(({ isRecovered }) => isRecovered)
      ? `Note: This period has ${count}:`
      : `Warning: The list may be incomplete, because this period has ${count}:`,
  );
  const oldestPrinted = gaps[maxPrintedGaps - 1];
  if (oldestPrinted && gaps.length > maxPrintedGaps)
    session.err(
      `  ${gaps.length - maxPrintedGaps} earlier: add --until ${quoteForShell(oldestPrinted.startedAt)}`,
    );
  for (const { startedAt, endedAt, summary } of gaps.slice(0, maxPrintedGaps).reverse())
    session.err(
      `  ${formatTimeFor(session.isPretty.err, startedAt)} to ${formatTimeFor(session.isPretty.err, endedAt ?? 'now')}  ${toSingleLine(summary)}`,
    );
};

/** A list of the joins with one token would otherwise look complete. */
const warnOfUnknownTokens = async (
  session: Session,
  machineFilter: MachineFilter,
  { token, actor }: HistoryOptions,
): Promise<void> => {
  if (!token || token.some((text) => text.toLowerCase() === unknownToken)) return;
  const filter = { ...machineFilter, actors: actor, tokenFingerprints: [unknownToken] };
  const { nodeHistory } = await session.request(NodeHistoryEntriesDocument, { filter, first: 1 });
  if (nodeHistory.edges.length > 0)
    session.err(
      'Warning: Skep does not know the token of some joins. To list them too, add --token unknown.',
    );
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
  const ids = machines.map(({ machine }) => machine);
  const filter = { cluster, machines: ids.length > 0 ? ids : undefined, since, until };
  const print = async <Row extends { id: string; clusterId: string }>(listing: Listing<Row>) => {
    const count = last ?? (since === undefined ? defaultCount : Number.POSITIVE_INFINITY);
    const { nodes: newest, hasMore: hasOlder } = await fetchLimitedNodes(
      count,
      listing.fetchPage,
      listing.matches,
    );
    const isTable = session.format !== 'json' && !session.quiet && session.template === undefined;
    const rows = (isTable && listing.fold ? listing.fold(newest) : newest).reverse();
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
    if (since !== undefined && until !== undefined && Date.parse(since) > Date.parse(until))
      session.hint('--since is later than --until. Example: --since 14d --until 7d');
    const clusterIds = [...machines, ...rows].flatMap(({ clusterId }) => clusterId ?? []);
    await warnOfGaps(
      session,
      { cluster, since: hasOlder && oldest ? listing.getTime(oldest) : since, until },
      machines.length > 0 && clusterIds.length > 0 ? new Set(clusterIds) : null,
    );
  };
  await (options.outages
    ? print(listOutages(session, filter))
    : print(listChanges(session, filter, options)));
  await warnOfUnknownTokens(session, filter, options);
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
        'node history --token 3f9a1c0b77de,unknown',
        'node history --label zone --format json',
        'node history cloud02 --outages',
      ],
    },
    (command) =>
      command
        .option(
          '--kind <kind,…>',
          'joined, left, removed, role, availability or label',
          collectList(parseEnum('JOINED', 'LEFT', 'REMOVED', 'ROLE', 'AVAILABILITY', 'LABEL')),
        )
        .option('--value <value,…>', 'changes to this value, such as drain or manager', collectList(asText))
        .option('--label <key[=value],…>', 'changes of this label', collectList(asText))
        .option(
          '--actor <actor,…>',
          'changes by this key or user (name or id), or external for docker',
          collectList(asText),
        )
        .option('--token <fingerprint,…>', 'joins with this join token, or unknown', collectList(asText))
        .option('--since <time>', 'start time: 7d (ago), or 2026-11-30T08:00:00Z', parseTime)
        .option('--until <time>', 'end time', parseTime)
        .option(
          '-n, --last <count>',
          `number of rows; default ${defaultCount}, or all with --since`,
          parsePositiveCount,
        )
        .addOption(
          new Option('--outages', 'list outages instead of changes').conflicts([
            'kind',
            'value',
            'label',
            'actor',
            'token',
          ]),
        ),
    async (session, names, options) => {
      await printHistory(session, names, options).catch((error: unknown) => {
        if (!isUnknownQueryError(error)) throw error;
        throw new CliError(
          'failed',
          'UNSUPPORTED',
          'The history of nodes needs a server newer than 0.3.0.',
          `Upgrade the server, or read its audit log: skep audit --summary${names[0] ? sh` --node ${names[0]}` : ''}`,
        );
      });
      return 'succeeded';
    },
  );
};
