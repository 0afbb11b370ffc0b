// The GraphQL type, query and mutations for silences.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../../operations/schema/operation-mutation.ts';
import { createSilenceMutation, deleteSilenceMutation } from '../silence-actions.ts';
import { type Silence, silenceKinds } from '../silences.ts';

const KindEnum = builder.enumType('SilenceKind', {
  description: 'What a silence covers.',
  values: silenceKinds,
});

const SilenceRef = builder.objectRef<Silence>('Silence').implement({
  description: 'Keeps problems from starting notifications for a time. They are still listed.',
  fields: (t) => ({
    id: t.exposeID('id'),
    kind: t.expose('kind', { type: KindEnum }),
    subjectId: t.exposeID('subjectId', {
      description: 'The id of the problem, node or cluster, or the name of the stack.',
    }),
    subjectName: t.exposeString('subjectName'),
    clusterId: t.exposeID('clusterId', { nullable: true }),
    stack: t.exposeString('stack', {
      nullable: true,
      description: 'The stack that it covers, or that of its problem.',
    }),
    until: t.expose('until', { type: 'DateTime' }),
    reason: t.exposeString('reason'),
    createdBy: t.exposeString('createdBy', { description: 'The name of the user or key.' }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
  }),
});

builder.queryField('silences', (t) =>
  t.field({
    type: [SilenceRef],
    ...withPermission('cluster:read', 'The silences that have not expired, the next to expire first.'),
    resolve: (_, __, { silences, principals, requester: { actor, scope } }) =>
      silences.list().filter(({ clusterId: cluster, stack }) =>
        principals.authorize(actor, 'cluster:read', {
          cluster,
          stack: scope?.includesStackGrants ? stack : null,
        }),
      ),
  }),
);

payloadMutation(createSilenceMutation, {
  description:
    'Silences one problem, or all problems of a node, stack or cluster. Requires `reason`. A problem that outlasts the silence is sent then. It does not affect webhooks. At most 1,000 exist at a time, and a grant for stacks allows 100 in them. NOT_FOUND.',
  fields: (t) => ({
    problem: t.id({ description: 'The id of a listed problem. If it becomes more severe, it is sent.' }),
    node: t.id({ description: 'Id or hostname. Includes its host, and the problems listed under its own.' }),
    stack: t.string(),
    cluster: t.id({ description: 'The cluster of the node or stack. Without either, the whole cluster.' }),
    seconds: t.float({ required: true, description: 'How long it lasts: 1 second to 30 days.' }),
  }),
  payload: (t: PayloadFields<{ id: string }>) => ({
    silence: t.field({
      type: SilenceRef,
      nullable: true,
      description: 'Null if the operation has not succeeded yet, or on a retry.',
      resolve: ({ secret }, _, { silences }) => silences.list().find(({ id }) => id === secret?.id),
    }),
  }),
});

operationMutation(deleteSilenceMutation, {
  description: 'Ends a silence now. NOT_FOUND.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});
