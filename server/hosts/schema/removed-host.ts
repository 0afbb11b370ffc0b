// The ephemeral hosts that Skep has removed, in GraphQL.
import { builder, withPermission } from '../../graphql/builder.ts';
import type { RemovedHost } from '../removed-hosts.ts';

const RemovedHostRef = builder.objectRef<RemovedHost>('RemovedHost').implement({
  description:
    'An ephemeral host that Skep has removed, and that may return. `revokeHost` takes its `hostId`.',
  fields: (t) => ({
    hostId: t.exposeID('id', { description: 'The host keeps this id when it returns.' }),
    name: t.exposeString('name', { description: 'Another host may have this name by now.' }),
    enrolmentId: t.exposeID('enrolmentId', { description: 'Its install command.' }),
    hasLeft: t.boolean({
      description: 'True if it asked to leave, false if it vanished.',
      resolve: ({ leftBootId }) => leftBootId !== null,
    }),
    removedAt: t.expose('removedAt', { type: 'DateTime' }),
    returnsUntil: t.expose('returnsUntil', {
      type: 'DateTime',
      description: 'Until then, it can return if its install command is not revoked and has a free use.',
    }),
  }),
});

builder.queryFields((t) => ({
  removedHosts: t.field({
    type: [RemovedHostRef],
    ...withPermission(
      'host:read',
      'The ephemeral hosts that Skep removed in the last 30 days and that are not revoked, newest first, at most 1,000. Empty for a key limited to clusters.',
    ),
    args: { reference: t.arg.string({ description: 'Only those with this id or name.' }) },
    resolve: (_, { reference }, { removedHosts, scopeOf, requester }) =>
      scopeOf(requester) === null ? removedHosts.list(reference ?? null) : [],
  }),
}));
