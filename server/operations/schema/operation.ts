// The `Operation` type with its targets, steps, guards, warnings and progress.

import { requiresConfirmation } from '../../../shared/confirmation.ts';
import { redact } from '../../../shared/redact.ts';
import { ActorRef, AuditRecordRef, FailureRef } from '../../audit/schema/record.ts';
import { builder, deprecateId, toEnumValues, withPermission } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { filterEngineMessage } from '../../graphql/engine-messages.ts';
import { addFindingFields, resolveFindingMessage } from '../../graphql/finding.ts';
import { hideOtherStacks } from '../../graphql/hide-other-stacks.ts';
import { withPlace } from '../../graphql/next-step.ts';
import { findStepCluster } from '../../graphql/step-cluster.ts';
import { nameClusterInFinding } from '../../platform/finding.ts';
import type { Guard, Operation, Progress, Step, Target, Warning } from '../operation.ts';
import { awaitedActions } from '../step-status.ts';
import { isUnchangedOperation } from '../unchanged.ts';
import { GuardEnum, OperationStateEnum, TargetStateEnum } from './enums.ts';
import { ImpactRef } from './impact.ts';

export const OperationTargetRef = builder.objectRef<Target>('OperationTarget').implement({
  description: 'Something that the operation acts on, with its id and name when the operation was created.',
  fields: (t) => ({
    kind: t.exposeString('kind', {
      description:
        'NODE, HOST, CLUSTER, JOIN_TOKEN, API_KEY, ENROLMENT, OPERATION … More values may be added.',
    }),
    id: t.exposeID('id', { nullable: true, ...deprecateId('targetId') }),
    targetId: t.exposeID('id', { nullable: true }),
    name: t.exposeString('name'),
    state: t.expose('state', { type: TargetStateEnum }),
    failure: t.expose('failure', { type: FailureRef, nullable: true }),
    unchanged: t.boolean({
      description: 'It was already as requested. See `Operation.unchanged`.',
      resolve: ({ unchanged }) => unchanged === true,
    }),
  }),
});

/** Steps that earlier versions stored name their operation only in the detail. */
const getChildOperationId = ({ childOperationId, detail }: Step): string | null =>
  childOperationId ?? /^operation (\S+)$/.exec(detail ?? '')?.[1] ?? null;

const AwaitedActionEnum = builder.enumType('AwaitedAction', {
  description: 'What a user can do to end the wait of a step.',
  values: toEnumValues(awaitedActions),
});

const StepRef = builder.objectRef<Step>('OperationStep').implement({
  description: 'One step of an operation.',
  fields: (t) => ({
    name: t.exposeString('name'),
    target: t.exposeID('target', { nullable: true, description: 'Id of the target. Null: all targets.' }),
    state: t.exposeString('state', {
      description: 'RUNNING, SUCCEEDED, FAILED or SKIPPED (see `detail`).',
    }),
    detail: t.string({
      nullable: true,
      resolve: ({ detail }, _, context) => detail && filterEngineMessage(context, detail),
    }),
    waitReason: t.string({
      nullable: true,
      description: 'While the step waits for the tasks of a service: why they do not run yet.',
      resolve: ({ waitReason }, _, context) => waitReason && filterEngineMessage(context, waitReason),
    }),
    awaitedAction: t.expose('awaitedAction', {
      type: AwaitedActionEnum,
      nullable: true,
      description: 'Null unless the step is running and waits for something that a user can do.',
    }),
    summary: t.string({
      nullable: true,
      description: 'A shorter form of `detail`, without the advice for `awaitedAction`. Null: there is none.',
      resolve: ({ summary }, _, context) => summary && filterEngineMessage(context, summary),
    }),
    childOperationId: t.id({
      nullable: true,
      description: 'The operation that does the work of this step, as in `applyFleet` and `undoOperation`.',
      resolve: getChildOperationId,
    }),
    startedAt: t.field({ type: 'DateTime', resolve: ({ startedAt }) => new Date(startedAt) }),
    endedAt: t.field({
      type: 'DateTime',
      nullable: true,
      resolve: ({ endedAt }) => (endedAt === null ? null : new Date(endedAt)),
    }),
  }),
});

const GuardResult = builder.objectRef<Guard>('GuardResult').implement({
  description: 'A safety check that failed.',
  fields: (t) => ({
    guard: t.expose('guard', { type: GuardEnum }),
    message: t.string({ resolve: resolveFindingMessage }),
  }),
});
addFindingFields(GuardResult);

export const WarningRef = builder.objectRef<Warning>('Warning').implement({
  description: 'Something to know about a change that does not prevent it.',
  fields: (t) => ({
    code: t.exposeString('code', {
      description: 'Does not change between versions. More values may be added.',
    }),
    message: t.string({ resolve: resolveFindingMessage }),
    target: t.exposeID('target', { nullable: true, description: 'Id of the target. Null: all targets.' }),
    requiresConfirmation: t.boolean({
      description:
        'Data would be left behind, replaced or forgotten, or a service would stop or change as a side effect. Interactive clients ask after a dry run; the server does not wait for an answer.',
      resolve: requiresConfirmation,
    }),
  }),
});
addFindingFields(WarningRef);

const ProgressRef = builder.objectRef<Progress>('Progress').implement({
  description: 'How much of an operation is done.',
  fields: (t) => ({
    done: t.exposeInt('done'),
    total: t.exposeInt('total'),
    unit: t.exposeString('unit'),
    doneBytes: t.exposeFloat('doneBytes', {
      nullable: true,
      description: 'Set while data is copied and checked. A decommission counts all of its moves together.',
    }),
    totalBytes: t.exposeFloat('totalBytes', { nullable: true }),
    secondsLeft: t.exposeInt('secondsLeft', {
      nullable: true,
      description: 'An estimate until all data is copied and checked. Null until the rate is known.',
    }),
  }),
});

const ownResponses = new WeakMap<Operation, { isReplay: boolean }>();

/** The response to a mutation keeps messages that quote the caller's own input, such as the name of an unset variable. */
export const asOwnResponse = (operation: Operation, isReplay: boolean): Operation => {
  const response = { ...operation };
  ownResponses.set(response, { isReplay });
  return response;
};

/** Open operations are read from memory, and earlier versions stored more, so these fields are redacted when read. */
const redactedField =
  <Name extends keyof Operation>(name: Name) =>
  (operation: Operation, _: unknown, context: Context): Operation[Name] =>
    ownResponses.has(operation)
      ? operation[name]
      : hideOtherStacks(context, operation, redact(operation[name]));

const inPlaceOf =
  ({ clusterId, stack }: Operation) =>
  <Finding extends object>(finding: Finding): Finding =>
    withPlace(finding, { cluster: clusterId, stack });

export const OperationRef = builder.objectRef<Operation>('Operation').implement({
  description: 'One run of a mutation: its targets, steps and result.',
  fields: (t) => ({
    id: t.exposeID('id', { description: 'Sorts by time. The id of a dry run cannot be looked up.' }),
    action: t.exposeString('action', { description: 'Name of the mutation.' }),
    state: t.expose('state', { type: OperationStateEnum }),
    dryRun: t.exposeBoolean('dryRun', { description: 'Only checked: nothing was changed or recorded.' }),
    isReplay: t.boolean({
      description:
        'An earlier request with the same `idempotencyKey` started this operation, so this request changed nothing, and the result may be outdated. True only in the response to a mutation.',
      resolve: (operation) => ownResponses.get(operation)?.isReplay === true,
    }),
    unchanged: t.boolean({
      description:
        'It succeeded without a change, because all targets were already as requested. A dry run predicts this. Reported by initCluster, adoptCluster, renameCluster, updateCluster, joinHosts, leaveSwarm, promoteNodes, demoteNodes, updateNodeLabels, setNodeAvailability, drainNodes and moveService; false for other mutations.',
      resolve: isUnchangedOperation,
    }),
    stack: t.exposeString('stack', {
      nullable: true,
      description: 'Null if it concerns no stack, or several.',
    }),
    actor: t.expose('actor', { type: ActorRef }),
    reason: t.exposeString('reason', { nullable: true }),
    requestId: t.exposeString('requestId'),
    startedAt: t.field({ type: 'DateTime', resolve: ({ startedAt }) => new Date(startedAt) }),
    endedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'Null while the operation is open.',
      resolve: ({ endedAt }) => endedAt && new Date(endedAt),
    }),
    observedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep began the read that confirmed the result.',
      resolve: ({ observedAt }) => observedAt && new Date(observedAt),
    }),
    targets: t.field({
      type: [OperationTargetRef],
      resolve: (operation, args, context) =>
        redactedField('targets')(operation, args, context).map((target) =>
          target.failure ? { ...target, failure: inPlaceOf(operation)(target.failure) } : target,
        ),
    }),
    steps: t.field({ type: [StepRef], resolve: redactedField('steps') }),
    guards: t.field({
      type: [GuardResult],
      description: 'All safety checks that failed, including overridden ones.',
      resolve: (operation, _, context) =>
        hideOtherStacks(context, operation, operation.guards).map(inPlaceOf(operation)),
    }),
    overrides: t.expose('overrides', { type: [GuardEnum] }),
    warnings: t.field({
      type: [WarningRef],
      resolve: (operation, args, context) =>
        redactedField('warnings')(operation, args, context).map(inPlaceOf(operation)),
    }),
    impact: t.field({
      type: ImpactRef,
      nullable: true,
      resolve: (operation, _, context) => hideOtherStacks(context, operation, operation.impact),
    }),
    progress: t.expose('progress', { type: ProgressRef, nullable: true }),
    failure: t.field({
      type: FailureRef,
      nullable: true,
      resolve: (operation, args, context) => {
        const failure = redactedField('failure')(operation, args, context);
        if (!failure) return null;
        // An operation that was refused early has no cluster, but its input may name one.
        const name = findStepCluster(context, operation.clusterId ?? Object(operation.input).cluster);
        return inPlaceOf(operation)(nameClusterInFinding(failure, name));
      },
      description: 'Set if FAILED, REFUSED or UNRESOLVED, or if CANCELLED before it began.',
    }),
    auditRecords: t.field({
      type: [AuditRecordRef],
      ...withPermission('audit:read', 'Its audit records.'),
      resolve: ({ id }, _, { db }) =>
        db.read.auditRecord.findMany({ where: { operationId: id }, orderBy: { seq: 'asc' }, take: 100 }),
    }),
  }),
});
