// `skep audit`: who did what, to what, what came of it, and whether the history is whole.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions, parsedOption } from '../command.ts';
import { notFoundError } from '../complaint.ts';
import { getSelectedClusterId, resolveHost } from '../find.ts';
import {
  ApiKeysDocument,
  AuditLogDocument,
  AuditRecordedDocument,
  type AuditRecordFieldsFragment,
  EventCursorDocument,
  NodeDetailsDocument,
  VerifyAuditDocument,
} from '../generated/documents.ts';
import { formatTargets } from '../own-words.ts';
import { type Column, formatValue, printList } from '../print.ts';
import { toSingleLine } from '../printable.ts';
import type { Session } from '../session.ts';
import { parseCount, parseTime } from '../values.ts';

const columns: Column<AuditRecordFieldsFragment>[] = [
  ['SEQ', ({ seq }) => String(seq)],
  ['AT', ({ at }) => at],
  ['WHO', ({ actor }) => actor.name],
  ['ACTION', ({ action }) => action],
  ['TARGETS', ({ targets }) => formatTargets(targets)],
  ['PHASE', ({ phase }) => phase],
  ['OUTCOME', ({ outcome, failure }) => [outcome, failure?.code].filter(Boolean).join(' ')],
  [
    'REASON',
    ({ reason, changes }) =>
      reason ?? changes.map(({ path, new: now }) => `${path}=${formatValue(now)}`).join(', '),
  ],
];

const inALine = (record: AuditRecordFieldsFragment): string =>
  columns
    .map(([, cell]) => toSingleLine(cell(record)))
    .filter((text) => text !== '')
    .join('  ');

/** A node by reference, or by the id of one that is gone. */
const nodeId = async (session: Session, ref: string, cluster: string | undefined): Promise<string> => {
  const { node } = await session.request(NodeDetailsDocument, { ref, cluster });
  if (node) return node.id;
  if (/^[a-z\d]{25}$/.test(ref)) return ref;
  throw notFoundError(
    `There is no node ${ref}.`,
    'List nodes: skep node ls. For a removed node, use the full id',
  );
};

/** A key by name where the caller may list keys, else an actor's id. */
const actorId = async (session: Session, name: string): Promise<string> => {
  if (/^[\da-f-]{36}$/i.test(name)) return name;
  const { apiKeys } = await session.request(ApiKeysDocument, {}).catch((error: { code?: string }) => {
    if (error.code !== 'FORBIDDEN') throw error;
    return { apiKeys: [] };
  });
  const found = apiKeys.find((key) => key.name === name || key.id === name);
  if (!found) session.err(`Warning: You can see no key named ${name}; searching for this actor id instead`);
  return found?.id ?? name;
};

type Options = {
  node?: string;
  host?: string;
  actor?: string;
  action?: string;
  operation?: string;
  outcome?: string;
  since?: string;
  until?: string;
  last?: number;
  follow?: boolean;
};

export const addAudit = (setting: CliRuntime, program: Command): void => {
  const audit = addSubcommand<Options>(
    setting,
    program,
    'audit',
    {
      summary: 'Show the audit log, oldest record first',
      examples: [
        'audit --node cloud02 --since 2h',
        'audit --action promoteNodes --outcome REFUSED',
        'audit -f --format json',
        'audit verify',
      ],
    },
    (command) =>
      command
        .option('--node <node>', 'records about this node')
        .option('--host <host>', 'records about this host')
        .option('--actor <actor>', 'changes made by this key (name or id)')
        .option('--action <action>', 'records of this action, such as promoteNodes')
        .option('--operation <operation>', 'records of this operation')
        .option('--outcome <state>', 'records with this outcome, such as REFUSED')
        .addOption(parsedOption('--since <time>', 'start time: 2h (ago), or 2026-11-30T08:00:00Z', parseTime))
        .addOption(parsedOption('--until <time>', 'end time', parseTime))
        .addOption(
          parsedOption('-n, --last <count>', 'number of records, at most 100; default 50', parseCount),
        )
        .option('-f, --follow', 'keep showing new records until Ctrl-C'),
    async (session, _, options) => {
      const cluster = await getSelectedClusterId(session);
      const { node, host, actor, action, operation, outcome, since: from, until: to } = options;
      const filter = {
        cluster,
        action,
        operation,
        outcome: outcome?.toUpperCase(),
        from,
        to,
        actor: actor === undefined ? undefined : await actorId(session, actor),
        target:
          node !== undefined
            ? await nodeId(session, node, cluster)
            : host !== undefined
              ? (await resolveHost(session, host)).id
              : undefined,
      };
      const { eventCursor } = options.follow
        ? await session.request(EventCursorDocument, {})
        : { eventCursor: undefined };
      const { auditLog } = await session.request(AuditLogDocument, { filter, first: options.last ?? 50 });
      const records = auditLog.edges.map(({ node: record }) => record).reverse();
      if (eventCursor === undefined) {
        printList(session, records, columns);
        return 'succeeded';
      }
      const show = (record: AuditRecordFieldsFragment): void =>
        session.out(session.format === 'json' ? JSON.stringify(record) : inALine(record));
      for (const record of records) show(record);
      let shown = records.at(-1)?.seq ?? 0;
      for await (const { auditRecorded } of session.subscribe(
        AuditRecordedDocument,
        { filter },
        { after: eventCursor },
      )) {
        if (auditRecorded.record.seq <= shown) continue;
        shown = auditRecorded.record.seq;
        show(auditRecorded.record);
      }
      return 'succeeded';
    },
  );

  addSubcommand(
    setting,
    audit,
    'verify',
    {
      summary: 'Verify that the audit log is complete and unchanged',
      examples: ['audit verify', 'audit verify --format json'],
    },
    noOptions,
    async (session) => {
      const { verifyAudit: verdict } = await session.request(VerifyAuditDocument, {});
      if (session.format === 'json') session.out(JSON.stringify(verdict, null, 2));
      else if (!session.quiet) {
        session.out(`Checked ${verdict.checked} records and ${verdict.signedHeads} signed heads.`);
        for (const { hostName, held, contradiction } of verdict.witnesses)
          session.out(
            contradiction
              ? `Witness ${hostName}: contradicts record ${contradiction.seq}`
              : `Witness ${hostName}: ${held} heads, all match`,
          );
        if (verdict.ok) session.out('The audit log is complete and unchanged.');
      }
      if (!verdict.ok)
        session.err(
          `Error: HISTORY_CHANGED: ${verdict.fault ? `record ${verdict.fault.seq}: ${verdict.fault.message}` : 'the audit log does not match'}`,
        );
      return verdict.ok ? 'succeeded' : 'failed';
    },
  );
};
