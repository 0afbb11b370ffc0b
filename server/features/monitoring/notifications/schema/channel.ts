// The GraphQL type and queries for notification channels.

import { isWithinScope } from '../../../../access/grants.ts';
import { createdByFieldOptions } from '../../../../access/schema/created-by.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import { SeverityEnum } from '../../problems/schema/problem.ts';
import type { ChannelType } from '../../webhooks/channel.ts';
import { WebhookDisabledReasonEnum } from '../../webhooks/schema/enums.ts';
import { deliveriesField } from '../../webhooks/schema/webhook.ts';
import { type Channel, isChannel } from '../../webhooks/webhook.ts';

export const ChannelTypeEnum = builder.enumType('NotificationChannelType', {
  description: 'Where a channel sends its messages.',
  values: {
    SLACK: { description: 'An incoming webhook of Slack.' },
    DISCORD: { description: 'A webhook of a Discord channel.' },
    NTFY: { description: 'A topic on an ntfy server.' },
    EMAIL: { description: 'E-mail through an SMTP server.' },
    JSON: { description: 'JSON for your own receiver, signed like the messages of a webhook.' },
  } satisfies Record<ChannelType, { description: string }>,
});

export const ChannelRef = builder.objectRef<Channel>('NotificationChannel').implement({
  description:
    'Gets a message when a problem starts and when it ends. Its URL and credentials cannot be read.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name', { description: 'Unique among channels and webhooks.' }),
    type: t.field({ type: ChannelTypeEnum, resolve: ({ channel }) => channel.type }),
    host: t.exposeString('host', { description: 'Host of the URL.' }),
    minSeverity: t.field({ type: SeverityEnum, resolve: ({ channel }) => channel.minSeverity }),
    clusters: t.exposeIDList('clusters', {
      nullable: true,
      description: 'Cluster ids. Null: all clusters, and problems that belong to none.',
    }),
    stacks: t.stringList({
      nullable: true,
      description: 'Null: all stacks, and problems that belong to none.',
      resolve: ({ channel }) => channel.stacks,
    }),
    from: t.string({
      nullable: true,
      description: 'The sender of e-mail.',
      resolve: ({ channel }) => channel.from,
    }),
    to: t.stringList({ description: 'The recipients of e-mail.', resolve: ({ channel }) => channel.to }),
    username: t.string({ nullable: true, resolve: ({ channel }) => channel.credentials.username }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    createdBy: t.field(createdByFieldOptions),
    disabledReason: t.field({
      type: WebhookDisabledReasonEnum,
      nullable: true,
      description: 'Null if enabled.',
      resolve: ({ disabled }) => disabled?.reason ?? null,
    }),
    failingSince: t.expose('failingSince', {
      type: 'DateTime',
      nullable: true,
      description: 'First failed attempt since the last success. Null if the last attempt succeeded.',
    }),
    deliveries: t.field({
      ...deliveriesField(t.arg),
      description: 'As `Webhook.deliveries`.',
    }),
  }),
});

export const listVisibleChannels = ({ webhooks, scopeOf, requester }: Context): Channel[] =>
  webhooks
    .list()
    .filter(isChannel)
    .filter(({ clusters }) => isWithinScope(clusters, scopeOf(requester)));

builder.queryFields((t) => ({
  notificationChannels: t.field({
    type: [ChannelRef],
    ...withPermission(
      'webhook:read',
      'All notification channels, sorted by name. A key limited to clusters sees only channels for those.',
    ),
    resolve: (_, __, context) => listVisibleChannels(context),
  }),
  notificationChannel: t.field({
    type: ChannelRef,
    nullable: true,
    ...withPermission(
      'webhook:read',
      'One notification channel. Null if it does not exist or you may not see it.',
    ),
    args: { id: t.arg.id({ required: true }) },
    resolve: (_, { id }, context) => listVisibleChannels(context).find((channel) => channel.id === id),
  }),
}));
