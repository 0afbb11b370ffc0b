// The GraphQL type, query and mutations for approvals.
import { isInStackScope } from '../../../../../shared/grants.ts';
import { ActorRef } from '../../../../audit/schema/record.ts';
import { builder, toEnumValues, withPermission } from '../../../../graphql/builder.ts';
import type { InputFields } from '../../../../operations/schema/operation-mutation.ts';
import { operationMutation } from '../../../../operations/schema/operation-mutation.ts';
import { type Approval, type ApprovalKind, describeResource } from '../../../../swarm/approvals/approval.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { approveStackMutation } from '../approvals/approve.ts';
import { revokeStackApprovalsMutation } from '../approvals/revoke.ts';

export const ApprovalKindEnum = builder.enumType('ApprovalKind', {
  description: 'What can be approved for a stack.',
  values: toEnumValues<ApprovalKind>({
    HOST_PATH: 'A bind mount of exactly this path.',
    CAPABILITY: 'An added Linux capability.',
    HOST_NETWORK: 'The host network. Its name is `host`.',
    NETWORK: 'A network outside the stack.',
    SECRET: 'A secret outside the stack.',
    CONFIG: 'A config outside the stack.',
    VOLUME: 'A volume outside the stack.',
  }),
});

export const StackApprovalRef = builder.objectRef<Approval>('StackApproval').implement({
  description: 'Lets those who may deploy a stack use one resource outside of it. It outlives `removeStack`.',
  fields: (t) => ({
    id: t.exposeID('id'),
    clusterId: t.exposeID('clusterId'),
    stack: t.exposeString('stack'),
    kind: t.expose('kind', { type: ApprovalKindEnum }),
    name: t.exposeString('name'),
    readOnly: t.exposeBoolean('readOnly', {
      description: 'Whether a host path may only be mounted read-only.',
    }),
    description: t.string({
      description: 'Such as `host path /srv/shop (writable)`.',
      resolve: (approval) => describeResource(approval),
    }),
    grantees: t.field({
      type: [ActorRef],
      nullable: true,
      description: 'Who may use an approval that amounts to root. Null: anyone who can deploy the stack.',
      resolve: ({ grantees }) => grantees,
    }),
    approvedBy: t.exposeString('approvedBy', { description: 'The name of the user or key.' }),
    approvedAt: t.expose('approvedAt', { type: 'DateTime' }),
  }),
});

builder.queryField('stackApprovals', (t) =>
  t.field({
    type: [StackApprovalRef],
    ...withPermission('cluster:read', 'The approvals of the stacks that you can see, sorted by stack.'),
    args: {
      cluster: t.arg.id({ description: 'Default: all clusters that you can see.' }),
      stack: t.arg.string({ description: 'Default: all stacks, also removed ones.' }),
    },
    resolve: (_, { cluster, stack }, context) =>
      listQueriedClusters(context, cluster).flatMap(({ id }) => {
        const scope = context.principals.getStackScope(context.requester.actor, 'cluster:read', id);
        return context.approvals
          .list(id, stack ?? undefined)
          .filter((approval) => isInStackScope(scope, approval.stack))
          .sort((a, b) => Number(a.stack > b.stack) - Number(a.stack < b.stack));
      }),
  }),
);

/** The input fields that identify a resource to approve. */
export const resourceFields = (t: InputFields) => ({
  kind: t.field({ type: ApprovalKindEnum, required: true }),
  name: t.string({ required: true }),
  readOnly: t.boolean({ description: 'For a host path. Default false.' }),
  objectId: t.id({
    description: 'Refuse with NOT_FOUND if the network, secret or config has another id now.',
  }),
});

const ResourceInput = builder.inputType('ApprovalResourceInput', {
  description: 'A resource to approve, as `stackRequirements` lists it.',
  fields: (t) => ({
    ...resourceFields(t),
    grantees: t.stringList({
      description:
        'The keys and users who may use it, by name or id. Required if it amounts to root. Requires service:engine.',
    }),
  }),
});

operationMutation(approveStackMutation, {
  description:
    'Approves exactly these resources for a stack, which need not exist yet: all of them, or none. Earlier approvals and their grantees stay. Host paths, capabilities and the host network require service:privileged, or service:engine if they amount to root. Outside objects require service:write for the whole cluster. INVALID_ARGUMENT: a resource amounts to root and has no `grantees`. NOT_FOUND: an object or grantee does not exist.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    stack: t.string({ required: true }),
    resources: t.field({ type: [ResourceInput], required: true }),
  }),
});

operationMutation(revokeStackApprovalsMutation, {
  description:
    'Revokes approvals of a stack, and ends the shells that relied on them. Services keep running. Requires the same permissions as approving them. NOT_FOUND.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    stack: t.string({ required: true }),
    ids: t.idList({ required: true }),
  }),
});
