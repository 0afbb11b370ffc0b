// GraphQL queries for webhooks.
import { isWithinScope } from '../../../../access/grants.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { WebhookRef } from './webhook-ref.ts';

builder.queryFields((t) => ({
  webhooks: t.field({
    type: [WebhookRef],
    ...withPermission(
      'webhook:read',
      'All webhooks, sorted by name. A key limited to clusters sees only webhooks for those.',
    ),
    resolve: (_, __, { webhooks, scopeOf, requester }) => {
      const scope = scopeOf(requester);
      return webhooks.list().filter(({ clusters, channel }) => !channel && isWithinScope(clusters, scope));
    },
  }),
  webhook: t.field({
    type: WebhookRef,
    nullable: true,
    ...withPermission('webhook:read', 'One webhook. Null if it does not exist or you may not see it.'),
    args: { id: t.arg.id({ required: true }) },
    resolve: (_, { id }, { webhooks, scopeOf, requester }) => {
      const found = webhooks.findAlarmWebhook(id);
      return found && isWithinScope(found.clusters, scopeOf(requester)) ? found : null;
    },
  }),
}));
