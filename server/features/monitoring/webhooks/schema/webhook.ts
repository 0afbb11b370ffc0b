// The GraphQL type for a webhook, with its deliveries.
import { createdByFieldOptions } from '../../../../access/schema/created-by.ts';
import type { FieldArgBuilder } from '../../../../graphql/builder.ts';
import { builder, keysetArgs } from '../../../../graphql/builder.ts';
import type { Context } from '../../../../graphql/context.ts';
import type { KeysetArgs } from '../../../../graphql/pagination.ts';
import { paginateByKeyset } from '../../../../graphql/pagination.ts';
import type { Delivery, DeliveryState } from '../delivery.ts';
import { WebhookDeliveryRef } from './delivery.ts';
import {
  AlarmKindEnum,
  WebhookChangeKindEnum,
  WebhookDeliveryStateEnum,
  WebhookDisabledReasonEnum,
} from './enums.ts';
import { WebhookRef } from './webhook-ref.ts';

const WebhookDeliveryConnection = builder.connectionObject({
  type: WebhookDeliveryRef,
  name: 'WebhookDeliveryConnection',
});
const isId = (value: unknown): value is string => typeof value === 'string' && value.length <= 64;

/** Options for the `deliveries` field of a webhook or notification channel. */
export const deliveriesField = (arg: FieldArgBuilder) => ({
  type: WebhookDeliveryConnection,
  args: {
    state: arg({ type: [WebhookDeliveryStateEnum], description: 'Default: all.' }),
    ...keysetArgs(arg),
  },
  resolve: (
    { id }: { id: string },
    { state, ...page }: KeysetArgs & { state?: DeliveryState[] | null | undefined },
    { deliveries, scopeOf, requester }: Context,
  ) =>
    paginateByKeyset(
      page,
      100,
      (delivery: Delivery) => delivery.id,
      isId,
      (range) => deliveries.list(id, { ...range, states: state ?? null, scope: scopeOf(requester) }),
    ),
});

WebhookRef.implement({
  description:
    'Posts signed alarms and changes to an HTTPS address. Its secret is shown once, when you create it.',
  fields: (t) => ({
    id: t.exposeID('id'),
    name: t.exposeString('name', { description: 'Unique.' }),
    url: t.exposeString('url', {
      nullable: true,
      description:
        'The whole URL, which may contain a secret. Null if the server’s key has changed and it cannot be decrypted; set it again with updateWebhook.',
    }),
    host: t.exposeString('host', { description: 'Host of the URL. Logs and audit records show only this.' }),
    alarms: t.expose('alarms', { type: [AlarmKindEnum] }),
    changes: t.expose('changes', { type: [WebhookChangeKindEnum] }),
    clusters: t.exposeIDList('clusters', {
      nullable: true,
      description: 'Cluster ids. Null: all clusters, and alarms that belong to none.',
    }),
    secretsUntil: t.field({
      type: ['DateTime'],
      description: 'Until when messages are also signed with the old secrets.',
      resolve: ({ secrets }, _, { clock }) =>
        secrets.flatMap(({ until }) => (until !== null && until > clock.now() ? [until] : [])),
    }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    createdBy: t.field(createdByFieldOptions),
    disabledAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'Null if enabled.',
      resolve: ({ disabled }) => disabled?.at ?? null,
    }),
    disabledReason: t.field({
      type: WebhookDisabledReasonEnum,
      nullable: true,
      resolve: ({ disabled }) => disabled?.reason ?? null,
    }),
    failingSince: t.expose('failingSince', {
      type: 'DateTime',
      nullable: true,
      description: 'First failed attempt since the last success. Null if the last attempt succeeded.',
    }),
    deliveries: t.field({
      ...deliveriesField(t.arg),
      description:
        'Newest first. A key limited to clusters sees only deliveries about those. `first` or `last`: 0 to 100, default 50. There is no total count.',
    }),
  }),
});
