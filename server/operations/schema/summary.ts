// The sentence of an operation.
import { type DescribedRecord, describeRecord } from '../../../shared/activity/describe-record.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { isObject } from '../../../shared/json.ts';
import { redact } from '../../../shared/redact.ts';
import { completeRecord, SummaryPartsRef, summaryDescription } from '../../audit/schema/summary.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { viewFinding } from '../../graphql/finding-view.ts';
import { hideOtherStacks } from '../../graphql/hide-other-stacks.ts';
import type { Subject } from '../../platform/finding.ts';
import { formatSubject } from '../../platform/finding.ts';
import type { Operation, Warning } from '../operation.ts';
import { OperationRef } from './operation.ts';

const maxNodes = 3;

/** Only its audit records show the changes. A team sees its own operation on several stacks, but not those. */
const seesChanges = ({ principals, requester: { actor } }: Context, operation: Operation): boolean =>
  !principals.hasLegacyStackLimits(actor) &&
  principals.authorize(actor, 'audit:read', { cluster: operation.clusterId, stack: operation.stack ?? null });

/** A refused change has no effects, and a team sees only its own services. */
const listVisibleSubjects = (
  operation: Operation,
  context: Context,
  warnings: readonly Warning[],
): Subject[] => {
  if (operation.state === 'REFUSED' || warnings.length === 0) return [];
  const place = { cluster: operation.clusterId, stack: operation.stack };
  return hideOtherStacks(context, operation, redact(warnings)).flatMap(
    (warning) => viewFinding(context, { ...warning, place }).subjects ?? [],
  );
};

const listServiceNames = (subjects: readonly Subject[]): string[] =>
  [...new Set(subjects.filter(({ kind }) => kind === 'SERVICE').map(({ name }) => name))].sort();

/** A single service is named with what happens to its data. */
const describeDataAtRisk = (operation: Operation, context: Context): string | undefined => {
  const subjects = listVisibleSubjects(
    operation,
    context,
    operation.warnings.filter(({ dataRisk }) => dataRisk),
  );
  const names = listServiceNames(subjects);
  if (names.length > 1) return formatNames(names);
  const service = subjects.find(({ kind }) => kind === 'SERVICE');
  return (
    (service ? formatSubject(service) : subjects.slice(0, maxNodes).map(formatSubject).join('; ')) ||
    undefined
  );
};

const describeStoppedServices = (operation: Operation, context: Context): string | undefined => {
  const stops = operation.warnings.filter(({ code }) => code === 'SERVICE_STOPS');
  const names = listServiceNames(listVisibleSubjects(operation, context, stops));
  return names.length > 0 ? formatNames(names) : undefined;
};

const toDescribedRecord = (operation: Operation, context: Context): Promise<DescribedRecord> => {
  const { id, action, state, dryRun, clusterId, targets, failure, endedAt, input } = operation;
  const record = {
    phase: dryRun ? 'DRY_RUN' : 'OUTCOME',
    action,
    outcome: state,
    targets: targets.map(({ failure: _, ...target }) => ({ ...target, name: redact(target.name) })),
    changes: endedAt && seesChanges(context, operation) ? redact(operation.changes) : undefined,
    failure,
    dataAtRisk: describeDataAtRisk(operation, context),
    stoppedServices: describeStoppedServices(operation, context),
    // Only its own caller gets a dry run. Its undo may name an operation that the caller cannot see.
    input: dryRun && action !== 'undoOperation' && isObject(input) ? input : undefined,
  };
  return completeRecord(context, record, { clusterId, operationId: dryRun ? null : id });
};

builder.objectFields(OperationRef, (t) => ({
  summary: t.string({
    description: `${summaryDescription} While it is open: \`is draining web-1\`. In a dry run: \`would drain web-1\`. It names the services that the change stops, and the data that it puts at risk.`,
    resolve: async (operation, _, context) => describeRecord(await toDescribedRecord(operation, context)),
  }),
  summaryParts: t.field({
    type: SummaryPartsRef,
    resolve: (operation, _, context) => toDescribedRecord(operation, context),
  }),
}));
