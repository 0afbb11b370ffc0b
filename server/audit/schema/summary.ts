// The fields `summary` and `summaryParts`. Sentences are made on reading, from what the caller may see.
import type { AuditRecord as Row } from '../../../prisma/generated/client.ts';
import {
  type DescribedRecord,
  describeRecord,
  mayBeRecovered,
  summarizeRecord,
} from '../../../shared/activity/describe-record.ts';
import { isId, type Request, type Target } from '../../../shared/activity/phrase.ts';
import { usesInput } from '../../../shared/activity/verbs.ts';
import { isObject } from '../../../shared/json.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { readRecordedName } from '../names.ts';
import { readOverriddenChecks, readRequestedOverrides } from '../record-overrides.ts';
import { parseRedactedInput, parseRedactedJson } from '../redact-record.ts';
import { AuditRecordRef } from './record.ts';
import { seesAllRecords } from './visible-records.ts';

type SummaryContext = Pick<Context, 'db' | 'clusters' | 'state' | 'principals' | 'requester'>;
type Intent = Pick<Row, 'action' | 'clusterId' | 'targetsJson' | 'inputJson'>;

const readIntent = async ({ db }: SummaryContext, operationId: string): Promise<Intent | undefined> => {
  const [intent] = await db.sql.all<Intent>(
    `SELECT "action", "clusterId", "targetsJson", "inputJson" FROM "AuditRecord" WHERE "operationId" = ? AND "phase" = 'INTENT'`,
    [operationId],
  );
  return intent;
};

const getVisibleInput = (context: SummaryContext, intent: Intent | undefined): Request['input'] => {
  const input = intent && seesAllRecords(context, intent.clusterId) && parseRedactedInput(intent);
  if (!isObject(input)) return undefined;
  // Phrases take every field for an input of the action.
  const { oauthClient: _, override: __, ...actionInput } = input;
  return actionInput;
};

const findClusterName = async (
  { db, clusters }: SummaryContext,
  clusterId: string | null,
): Promise<string | undefined> =>
  clusterId === null ? undefined : (clusters.find(clusterId)?.name ?? readRecordedName(db.sql, clusterId));

/** The console asks for logs by id, and their record has only what was asked for. */
const withServiceName = ({ state }: SummaryContext, clusterId: string | null, target: Target): Target => {
  if (clusterId === null || target.kind !== 'SERVICE' || !isId(target.name)) return target;
  return {
    ...target,
    name: state.services(clusterId).find(({ id }) => id === target.name)?.name ?? target.name,
  };
};

/** A cancellation, an undo and a control of a maintenance have the cluster and the stacks of their operation. */
const findRelated = async (
  context: SummaryContext,
  clusterId: string | null,
  { action, targets, input }: Request,
): Promise<Request | undefined> => {
  const id = action === 'undoOperation' ? input?.id : targets.find(({ kind }) => kind === 'OPERATION')?.id;
  const intent = typeof id === 'string' ? await readIntent(context, id) : undefined;
  if (intent?.clusterId !== clusterId) return undefined;
  return {
    action: intent.action,
    targets: JSON.parse(intent.targetsJson),
    input: usesInput(intent.action) ? getVisibleInput(context, intent) : undefined,
    clusterName: await findClusterName(context, clusterId),
  };
};

/**
 * Adds what only other records know. The intent is missing once it was archived; the sentence is then less exact.
 * @param operationId its intent has the input, unless the record has one itself.
 */
export const completeRecord = async (
  context: SummaryContext,
  record: DescribedRecord,
  { clusterId, operationId }: { clusterId: string | null; operationId: string | null },
): Promise<DescribedRecord> => {
  const needsIntent = usesInput(record.action) || record.action === 'initCluster';
  const intent =
    needsIntent && !record.input && operationId !== null ? await readIntent(context, operationId) : undefined;
  const input = record.input ?? getVisibleInput(context, intent);
  // A request that was confirmed with the cluster's name keeps that name after a rename.
  const confirmed = typeof input?.confirm === 'string' ? input.confirm : undefined;
  const current = await findClusterName(context, clusterId);
  // A refused request may have been confirmed with a wrong name.
  const clusterName = record.outcome === 'SUCCEEDED' ? (confirmed ?? current) : (current ?? confirmed);
  const request = { ...record, input, clusterName };
  return { ...request, related: await findRelated(context, clusterId, request) };
};

const toDescribedRecord = (row: Row, context: SummaryContext): Promise<DescribedRecord> => {
  const { phase, action, outcome, clusterId, failureJson } = row;
  const targets: Target[] = JSON.parse(row.targetsJson);
  const record = {
    phase,
    action,
    outcome,
    targets:
      phase === 'ACCESS' ? targets.map((target) => withServiceName(context, clusterId, target)) : targets,
    changes: parseRedactedJson<DescribedRecord['changes']>(row.changesJson),
    // A sentence takes from the failure only whether a target was rolled back.
    failure: failureJson === null ? null : JSON.parse(failureJson),
    requestedOverrides: readRequestedOverrides(row),
    overriddenChecks: readOverriddenChecks(row),
    // The input of an outcome has only its client and its overrides. The request is in its intent.
    input:
      phase !== 'OUTCOME' && (phase === 'DENIED' || usesInput(action) || mayBeRecovered(row))
        ? getVisibleInput(context, row)
        : undefined,
  };
  return completeRecord(context, record, row);
};

export const summarizeAuditRecord = async (row: Row, context: SummaryContext): Promise<string> =>
  describeRecord(await toDescribedRecord(row, context));

export const SummaryPartsRef = builder.objectRef<DescribedRecord>('SummaryParts').implement({
  description: 'The parts of a `summary`, for a client that shows the outcome itself.',
  fields: (t) => ({
    text: t.string({
      description: 'For example `deployed shop`, or `tried to drain web-1`.',
      resolve: (record) => summarizeRecord(record).text,
    }),
    values: t.string({
      description: 'The most important old and new values, such as `web shop:1 → shop:2`. Can be empty.',
      resolve: (record) => summarizeRecord(record).values,
    }),
    allValues: t.string({
      description: 'The same without omissions.',
      resolve: (record) => summarizeRecord(record, 'full').values,
    }),
  }),
});

export const summaryDescription =
  'What happened to what, without the actor: `drained web-1`, `tried to drain web-1 (refused)`. For people; the wording can change. It is plain text, and can contain what users typed.';

builder.objectFields(AuditRecordRef, (t) => ({
  summary: t.string({
    description: summaryDescription,
    resolve: (row, _, context) => summarizeAuditRecord(row, context),
  }),
  summaryParts: t.field({
    type: SummaryPartsRef,
    resolve: (row, _, context) => toDescribedRecord(row, context),
  }),
}));
