// `skep audit`: lists and follows the audit log.

import { type Command, Option } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { toActionFilter } from '../action-filter.ts';
import { usageError } from '../cli-error.ts';
import { formatTargets } from '../cli-wording.ts';
import { addSubcommand, type CliRuntime, parseGuards } from '../command.ts';
import {
  ApiKeysDocument,
  type AuditFilter,
  AuditRecordedDocument,
  type AuditRecordFieldsFragment,
  EventCursorDocument,
  type JoinTokenRole,
  NodeDetailsDocument,
} from '../generated/documents.ts';
import { lacksMachineFilter } from '../older-server.ts';
import {
  createStepFolder,
  formatStyledSummary,
  formatSummary,
  isSummarized,
  readLastRecords,
  toSummaryFilter,
} from '../output/audit-summary.ts';
import { formatJson } from '../output/format-json.ts';
import { type Column, formatValue, printList } from '../output/print.ts';
import { getSelectedClusterId, resolveHost } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { collectList, collectText, parseEnum, parsePositiveCount, parseTime } from '../values.ts';
import { addAuditVerify } from './audit-verify.ts';

const defaultCount = 50;

const columns: Column<Row>[] = [
  ['SEQ', ({ seq }) => String(seq)],
  ['AT', ({ at }) => at],
  ['WHO', ({ actor }) => (actor.client ? `${actor.name} (${actor.client})` : actor.name)],
  ['ACTION', ({ action }) => action],
  ['OBJECTS', ({ targets, action }) => formatTargets(targets, action)],
  ['PHASE', ({ phase }) => phase],
  ['OUTCOME', ({ outcome, failure }) => [outcome, failure?.code].filter(Boolean).join(' ')],
  [
    'REASON',
    ({ reason, changes }) =>
      reason ?? changes.map(({ path, new: newValue }) => `${path}=${formatValue(newValue)}`).join(', '),
  ],
];

/** Servers up to 0.6.0 do not return the field. */
const overrideColumn: Column<Row> = [
  'OVERRIDDEN',
  ({ overriddenChecks }) => overriddenChecks?.join(',') ?? '',
];

type Row = Omit<AuditRecordFieldsFragment, 'summaryParts'> & { summary?: string };

const formatRecordLine = (row: Row): string =>
  (row.summary === undefined
    ? [...columns, overrideColumn].map(([, cell]) => cell(row))
    : [row.at, row.summary]
  )
    .map(toSingleLine)
    .filter((text) => text !== '')
    .join('  ');

/** `machine` covers the machine's whole life. Servers up to 0.3.0 only know `target`, which is one node or host. */
type MachineReference = { machine?: string; target?: string };

/** The server looks up a name in the audit log, so it also finds a machine that is gone. */
const resolveNode = async (
  session: Session,
  ref: string,
  cluster: string | undefined,
): Promise<MachineReference> => {
  const { node } = await session.request(NodeDetailsDocument, { ref, cluster });
  return { machine: node?.id.startsWith(ref) ? node.id : ref, target: node?.id ?? ref };
};

const resolveMachine = async (
  session: Session,
  { node, host }: AuditOptions,
  cluster: string | undefined,
): Promise<MachineReference> => {
  if (node !== undefined) return resolveNode(session, node, cluster);
  const id = host === undefined ? undefined : (await resolveHost(session, host)).id;
  return { machine: id, target: id };
};

/** Older servers take only ids, so the name of a key is resolved here if the caller may list keys. */
const resolveActorId = async (session: Session, name: string): Promise<string> => {
  if (/^[\da-f-]{36}$/i.test(name)) return name;
  const { apiKeys } = await session.request(ApiKeysDocument, {}).catch((error: { code?: string }) => {
    if (error.code !== 'FORBIDDEN') throw error;
    return { apiKeys: [] };
  });
  const [found, other] = apiKeys.filter((key) => key.name === name);
  // If another actor has the name too, the server chooses that one or names both.
  return found && !other && (found.actorName ?? name) === name ? found.id : name;
};

type AuditOptions = {
  node?: string;
  host?: string;
  stack?: string;
  actor?: string;
  withKeys?: boolean;
  action?: string[];
  operation?: string;
  outcome?: string;
  refused?: boolean;
  rotatedToken?: JoinTokenRole[];
  overridden?: boolean;
  overriddenCheck?: string[];
  since?: string;
  until?: string;
  last?: number;
  follow?: boolean;
  summary?: boolean;
  records?: boolean;
};

export const addAudit = (runtime: CliRuntime, program: Command): void => {
  const audit = addSubcommand<AuditOptions>(
    runtime,
    program,
    'audit',
    {
      summary: 'Show the audit log, oldest record first',
      examples: [
        'audit --node cloud02 --since 2h',
        'audit --stack shop --summary',
        'audit --records --last 10',
        'audit --action promoteNodes --outcome REFUSED',
        'audit --overridden --summary',
        'audit --actor alice --with-keys',
        'audit --rotated-token worker,manager',
        'audit -f --format json',
        'audit verify',
      ],
    },
    (command) =>
      command
        .option('--node <node>', 'records about this host, as any node that it has been')
        .option('--host <host>', 'the same, by the name or id of its host')
        .option('--stack <stack>', 'records about this stack')
        .option('--actor <actor>', 'changes made by this key or user (name or id), or external for docker')
        .option('--with-keys', 'also by the keys that --actor created, directly or through other keys')
        .option(
          '--action <action>',
          'records of this action, such as promoteNodes; may be repeated',
          collectText,
        )
        .option('--operation <operation>', 'records of this operation')
        .option('--outcome <state>', 'records with this outcome, such as REFUSED')
        .option('--refused', 'requests that were refused or denied, including sign-ins')
        .option(
          '--rotated-token <role,…>',
          'rotations of the worker or manager join token, whatever caused them',
          collectList(parseEnum('WORKER', 'MANAGER')),
        )
        .option('--overridden', 'changes for which a safety check failed and was overridden')
        .option('--overridden-check <check,…>', 'the same, for any of these checks', parseGuards)
        .option('--since <time>', 'start time: 2h (ago), or 2026-11-30T08:00:00Z', parseTime)
        .option('--until <time>', 'end time', parseTime)
        .option(
          '-n, --last <count>',
          `number of records; default ${defaultCount}, or all with --since`,
          parsePositiveCount,
        )
        .option('--summary', 'one sentence for each change, with all old and new values')
        .addOption(
          new Option('--records', 'the table of all records, with sign-ins; the default in a pipe').conflicts(
            'summary',
          ),
        )
        .option('-f, --follow', 'keep showing new records until Ctrl-C'),
    async (session, _, options) => {
      if (options.withKeys && options.actor === undefined)
        throw usageError('--with-keys needs --actor.', 'skep audit --actor NAME --with-keys');
      const cluster = await getSelectedClusterId(session);
      const { stack, actor, action, operation, outcome, since: from, until: to } = options;
      const conditions = {
        cluster,
        stack,
        ...toActionFilter(action),
        operation,
        outcome: outcome?.toUpperCase(),
        includeCreatedKeys: options.withKeys || undefined,
        isRefused: options.refused || undefined,
        rotatedTokens: options.rotatedToken,
        hasOverride: options.overridden || undefined,
        overriddenChecks: options.overriddenCheck,
        from,
        to,
        actor: actor === undefined ? undefined : await resolveActorId(session, actor),
      };
      const { machine, target } = await resolveMachine(session, options, cluster);
      const summary = options.summary ?? (session.isPretty.out && !options.records);
      let filter: AuditFilter = { ...(summary ? toSummaryFilter(conditions) : conditions), machine };
      const printsSentences =
        summary && session.format !== 'json' && !session.quiet && session.template === undefined;
      // With a filter for a machine, an action or a token, the steps are listed separately.
      const foldsSteps = printsSentences && !(machine ?? action ?? options.rotatedToken);
      const steps = createStepFolder();
      const includes = (record: AuditRecordFieldsFragment): boolean =>
        !summary || (isSummarized(record, filter) && (!foldsSteps || steps.includes(record)));
      const toRow = (record: AuditRecordFieldsFragment): Row => {
        const { summaryParts: _, ...row } = record;
        return summary ? { ...row, summary: formatSummary(record) + steps.formatHint(record) } : row;
      };
      const { eventCursor } = options.follow
        ? await session.request(EventCursorDocument, {})
        : { eventCursor: undefined };
      const count = options.last ?? (from === undefined ? defaultCount : Number.POSITIVE_INFINITY);
      const read = () => readLastRecords(session, filter, count, includes);
      const { records, hasOlder } = await read().catch((error: unknown) => {
        if (!lacksMachineFilter(error)) throw error;
        filter = { ...filter, machine: undefined, target };
        return read();
      });
      const noteOlderRecords = (): void => {
        if (hasOlder && options.last === undefined)
          session.err(
            `Only the last ${count} ${printsSentences && session.isPretty.out ? 'changes' : 'records'} are shown. For more, use --since or --last.`,
          );
      };
      if (eventCursor === undefined && !printsSentences) {
        const hasOverrides = records.some(({ overriddenChecks }) => overriddenChecks?.length);
        printList(
          // Records keep their exact times.
          { ...session, isPretty: { ...session.isPretty, out: false } },
          records.map(toRow),
          summary
            ? [...columns, ['SUMMARY', (row) => row.summary ?? '']]
            : [...columns, ...(hasOverrides ? [overrideColumn] : [])],
        );
        noteOlderRecords();
        return 'succeeded';
      }
      const printRecord = (record: AuditRecordFieldsFragment): void => {
        if (session.format === 'json') session.out(formatJson(toRow(record), 0));
        else if (printsSentences && session.isPretty.out)
          session.out([
            ...formatStyledSummary(record, options.summary ? 'full' : 'brief'),
            { text: steps.formatHint(record), style: 'dim' },
          ]);
        else session.out(formatRecordLine(toRow(record)));
      };
      for (const record of records) printRecord(record);
      if (records.length === 0 && printsSentences && session.isPretty.out && !options.follow)
        session.err('No changes found. To see all records, add --records.');
      noteOlderRecords();
      if (eventCursor === undefined) return 'succeeded';
      let lastSeq = records.at(-1)?.seq ?? 0;
      for await (const { auditRecorded } of session.subscribe(
        AuditRecordedDocument,
        { filter },
        { after: eventCursor },
      )) {
        if (auditRecorded.record.seq <= lastSeq) continue;
        lastSeq = auditRecorded.record.seq;
        if (includes(auditRecorded.record)) printRecord(auditRecorded.record);
      }
      return 'succeeded';
    },
  );

  addAuditVerify(runtime, audit);
};
