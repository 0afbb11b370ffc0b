// The sentence of an operation.
import { type DescribedRecord, describeRecord } from '../../../shared/activity/describe-record.ts';
import { isObject } from '../../../shared/json.ts';
import { redact } from '../../../shared/redact.ts';
import { completeRecord, SummaryPartsRef, summaryDescription } from '../../audit/schema/summary.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import type { Operation } from '../operation.ts';
import { OperationRef } from './operation.ts';

/** Only its audit records show the changes. A team sees its own operation on several stacks, but not those. */
const seesChanges = ({ principals, requester: { actor } }: Context, operation: Operation): boolean =>
  !principals.hasLegacyStackLimits(actor) &&
  principals.authorize(actor, 'audit:read', { cluster: operation.clusterId, stack: operation.stack ?? null });

const toDescribedRecord = (operation: Operation, context: Context): Promise<DescribedRecord> => {
  const { id, action, state, dryRun, clusterId, targets, failure, endedAt, input } = operation;
  const record = {
    phase: dryRun ? 'DRY_RUN' : 'OUTCOME',
    action,
    outcome: state,
    targets: targets.map(({ failure: _, ...target }) => ({ ...target, name: redact(target.name) })),
    changes: endedAt && seesChanges(context, operation) ? redact(operation.changes) : undefined,
    failure,
    // Only its own caller gets a dry run. Its undo may name an operation that the caller cannot see.
    input: dryRun && action !== 'undoOperation' && isObject(input) ? input : undefined,
  };
  return completeRecord(context, record, { clusterId, operationId: dryRun ? null : id });
};

builder.objectFields(OperationRef, (t) => ({
  summary: t.string({
    description: `${summaryDescription} While it is open: \`is draining web-1\`. In a dry run: \`would drain web-1\`.`,
    resolve: async (operation, _, context) => describeRecord(await toDescribedRecord(operation, context)),
  }),
  summaryParts: t.field({
    type: SummaryPartsRef,
    resolve: (operation, _, context) => toDescribedRecord(operation, context),
  }),
}));
