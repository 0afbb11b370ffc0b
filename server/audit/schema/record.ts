// The GraphQL types for an audit record and its actor, targets, changes and failure.

import type { AuditRecord as Row } from '../../../prisma/generated/client.ts';
import { builder, deprecateId } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { addFindingFields, resolveFindingMessage } from '../../graphql/finding.ts';
import { viewFinding } from '../../graphql/finding-view.ts';
import { hideOtherStacks } from '../../graphql/hide-other-stacks.ts';
import { withPlace } from '../../graphql/next-step.ts';
import { validatePageSize } from '../../graphql/pagination.ts';
import type { Change } from '../../platform/events/event.ts';
import type { FailedTask } from '../../platform/failure.ts';
import type { FindingDetails } from '../../platform/finding.ts';
import type { Actor } from '../actor.ts';
import type { AuditTarget } from '../record.ts';
import { readRecordedClient } from '../record-client.ts';
import { readOverriddenChecks } from '../record-overrides.ts';
import { parseRedactedInput, parseRedactedJson } from '../redact-record.ts';
import { ActorKindEnum, AuditPhase } from './enums.ts';
import { seesAllRecords } from './visible-records.ts';

export const ActorRef = builder.objectRef<Actor>('Actor').implement({
  description: 'Who acted.',
  fields: (t) => ({
    kind: t.expose('kind', { type: ActorKindEnum }),
    id: t.exposeID('id', deprecateId('actorId')),
    actorId: t.exposeID('id'),
    name: t.string({
      description:
        'The name at that time. A key whose name could be mistaken for another actor has its id appended: `deploy (key k3x9q2mf)`.',
      // Releases up to 0.6.0 recorded every key with its plain name.
      resolve: ({ kind, id, name }, _, { apiKeys }) =>
        (kind === 'API_KEY' && apiKeys.find(id)?.actorName) || name,
    }),
    client: t.string({
      nullable: true,
      description:
        'The OAuth client through which a person acted: `skep-cli`, or the origin of a frontend. Null without a token.',
      resolve: ({ client }) => client,
    }),
  }),
});

export const ChangeRef = builder.objectRef<Change>('Change').implement({
  description: 'One changed value.',
  fields: (t) => ({
    path: t.exposeString('path', { description: 'For example `role` or `labels.zone`.' }),
    old: t.expose('old', {
      type: 'JSON',
      nullable: true,
      description: 'Null if the value did not exist before.',
    }),
    new: t.field({
      type: 'JSON',
      nullable: true,
      description: 'Null if the value was removed.',
      resolve: (change) => change.new,
    }),
  }),
});

const AuditTargetRef = builder.objectRef<AuditTarget>('AuditTarget').implement({
  description: 'Something that a record is about, with its id and name at that time.',
  fields: (t) => ({
    kind: t.exposeString('kind', {
      description:
        'NODE, HOST, CLUSTER, JOIN_TOKEN, API_KEY, ENROLMENT, OPERATION … More values may be added.',
    }),
    id: t.exposeID('id', { nullable: true, ...deprecateId('targetId') }),
    targetId: t.exposeID('id', { nullable: true, description: 'Null if the named object was not found.' }),
    name: t.exposeString('name'),
    unchanged: t.boolean({
      description: 'It was already as requested. Always false in the records of Skep 0.3.0 and earlier.',
      resolve: ({ unchanged }) => unchanged === true,
    }),
  }),
});

export type FailureView = FindingDetails & {
  code: string;
  message: string;
  hint: string | null;
  retryable: boolean;
  task?: FailedTask;
};

const FailedTaskRef = builder.objectRef<FailedTask>('FailedTask').implement({
  description: 'The task that made a change fail. Its output is not stored: read it with `logs`.',
  fields: (t) => ({
    id: t.exposeID('id'),
    serviceId: t.exposeID('serviceId'),
    serviceName: t.exposeString('serviceName'),
    exitCode: t.exposeInt('exitCode', { nullable: true, description: 'Null if its program never started.' }),
  }),
});

export const FailureRef = builder.objectRef<FailureView>('Failure').implement({
  description: 'Why something was refused or failed.',
  fields: (t) => ({
    code: t.exposeString('code', {
      description:
        'Does not change between versions; listed in docs/reference/errors.md. More values may be added.',
    }),
    message: t.string({
      description: 'What went wrong. For people; the wording can change.',
      resolve: resolveFindingMessage,
    }),
    hint: t.string({
      nullable: true,
      description: 'What to do.',
      resolve: (failure, _, context) => viewFinding(context, failure).hint,
    }),
    retryable: t.exposeBoolean('retryable', {
      description: 'The same request may succeed later without further action.',
    }),
    task: t.field({
      type: FailedTaskRef,
      nullable: true,
      description: 'The task that failed last, if tasks are the cause.',
      resolve: ({ task }) => task ?? null,
    }),
  }),
});
addFindingFields(FailureRef);

const toActor = (row: Row): Actor => ({
  kind: row.actorKind as Actor['kind'],
  id: row.actorId,
  name: row.actorName,
  ...readRecordedClient(row.inputJson),
});

export const AuditRecordRef = builder.objectRef<Row>('AuditRecord').implement({
  description: 'One record of the append-only audit log. Each contains the hash of the record before.',
  fields: (t) => ({
    seq: t.exposeInt('seq'),
    at: t.field({ type: 'DateTime', resolve: ({ at }) => new Date(at) }),
    phase: t.field({ type: AuditPhase, resolve: ({ phase }) => phase as 'INTENT' }),
    action: t.exposeString('action', {
      description: 'A value of `AuditAction`. In phase DENIED it can also be the name of a query.',
    }),
    outcome: t.exposeString('outcome', {
      nullable: true,
      description: 'The operation’s final state. Null in other phases.',
    }),
    actor: t.field({ type: ActorRef, resolve: toActor }),
    stack: t.string({
      nullable: true,
      description:
        'Null if it concerns no stack or several, and in records of 0.2.0 and earlier. The hash does not cover it.',
      resolve: async ({ seq }, _, { db }) => (await db.read.auditStack.findUnique({ where: { seq } }))?.stack,
    }),
    targets: t.field({
      type: [AuditTargetRef],
      resolve: ({ targetsJson }): AuditTarget[] => JSON.parse(targetsJson),
    }),
    reason: t.exposeString('reason', { nullable: true }),
    overriddenChecks: t.stringList({
      description:
        'The safety checks that failed and were overridden, as values of `Guard`. Only an OUTCOME has them, and none of Skep 0.6.0 or earlier. The checks that a request listed are `override` in the `input` of its INTENT.',
      resolve: readOverriddenChecks,
    }),
    input: t.field({
      type: 'JSON',
      nullable: true,
      description:
        'The request, without secrets. For an observed change: when it happened, and the versions before and after. Null if you see only some stacks.',
      resolve: (row, _, context) => (seesAllRecords(context, row.clusterId) ? parseRedactedInput(row) : null),
    }),
    changes: t.field({
      type: [ChangeRef],
      resolve: ({ changesJson }): Change[] => parseRedactedJson(changesJson),
    }),
    failure: t.field({
      type: FailureRef,
      nullable: true,
      resolve: async (row, _, context): Promise<FailureView | null> => {
        const { seq, clusterId, failureJson } = row;
        if (!failureJson) return null;
        const stored: FailureView = parseRedactedJson(failureJson);
        const failure = hideOtherStacks(context, { clusterId, actor: toActor(row) }, stored);
        if (!failure.subjects && !failure.nextSteps) return failure;
        const owner = await context.db.read.auditStack.findUnique({ where: { seq } });
        return withPlace(failure, { cluster: clusterId, stack: owner?.stack ?? null });
      },
    }),
    durationMs: t.exposeInt('durationMs', {
      nullable: true,
      description: 'Milliseconds from INTENT to OUTCOME.',
    }),
    requestId: t.exposeString('requestId', { nullable: true }),
    sourceAddress: t.string({
      nullable: true,
      description: 'IP address of the caller. Null if you see only some stacks.',
      resolve: (row, _, context) => (seesAllRecords(context, row.clusterId) ? row.sourceAddress : null),
    }),
    operationId: t.exposeID('operationId', { nullable: true }),
    previousHash: t.exposeString('previousHash'),
    hash: t.exposeString('hash', {
      description: 'SHA-256, hex, over all other columns. See server/audit/README.md.',
    }),
  }),
});

/**
 * Returns the newest `first` records (default 20, at most 100) that name the target, newest first. It
 * includes the records of open operations on the target, because the intent of one that creates it had no id
 * yet.
 * @param stack limits the records to those of this stack.
 */
export const readTargetAuditRecords = (
  { db, operations }: Context,
  targetId: string,
  first: number | null | undefined,
  stack?: string,
) => {
  const openOperationIds = operations
    .listOpen()
    .filter(({ targets }) => targets.some(({ id }) => id === targetId))
    .map(({ id }) => id);
  const byTarget = { targets: { some: { targetId } } };
  return db.read.auditRecord.findMany({
    where: {
      ...(openOperationIds.length === 0
        ? byTarget
        : { OR: [byTarget, { operationId: { in: openOperationIds } }] }),
      ...(stack !== undefined && { owner: { stack } }),
    },
    orderBy: { seq: 'desc' },
    take: validatePageSize('first', first ?? 20, 100),
  });
};
