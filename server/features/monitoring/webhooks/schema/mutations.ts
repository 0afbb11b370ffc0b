// GraphQL mutations for webhooks and their deliveries.

import {
  operationMutation,
  type PayloadFields,
  payloadMutation,
} from '../../../../operations/schema/operation-mutation.ts';
import type { WebhookSecretResult } from '../actions.ts';
import {
  createWebhookMutation,
  deleteWebhookMutation,
  rotateWebhookSecretMutation,
  updateWebhookMutation,
} from '../actions.ts';
import { redeliverMutation, testWebhookMutation } from '../send-actions.ts';
import { WebhookDeliveryRef } from './delivery.ts';
import { AlarmKindEnum, WebhookChangeKindEnum } from './enums.ts';
import { WebhookRef } from './webhook-ref.ts';

const secretPayloadFields = (t: PayloadFields<WebhookSecretResult>) => ({
  webhook: t.field({
    type: WebhookRef,
    nullable: true,
    resolve: ({ secret }, _, { webhooks }) => secret && webhooks.findAlarmWebhook(secret.id),
  }),
  secret: t.string({
    nullable: true,
    description:
      'Verifies the webhook’s messages: `whsec_…`. Shown only once. Null if the operation has not succeeded yet, or on a retry.',
    resolve: ({ secret }) => secret?.secret,
  }),
});

payloadMutation(createWebhookMutation, {
  description:
    'Creates a webhook. It reports changes and problems from now on, and the end of existing problems. Codes: NAME_TAKEN, TOO_MANY, NOT_FOUND (a cluster), FORBIDDEN (your key is limited to some clusters, but the webhook is for all or for this machine).',
  fields: (t) => ({
    name: t.string({ required: true, description: 'Unique. 1 to 100 characters.' }),
    url: t.string({
      required: true,
      description:
        'An HTTPS URL without a user name. Plain HTTP only to this machine (127.0.0.1, [::1], localhost), and only if you can see all clusters. Link-local addresses require SKEP_WEBHOOK_LINK_LOCAL.',
    }),
    alarms: t.field({ type: [AlarmKindEnum], description: 'Required, unless `changes` is set.' }),
    changes: t.field({
      type: [WebhookChangeKindEnum],
      description: 'Changes to report, in order and with their actor and reason. Default: none.',
    }),
    clusters: t.idList({ description: 'Cluster ids. Null: all clusters, and alarms that belong to none.' }),
  }),
  payload: secretPayloadFields,
});

operationMutation(updateWebhookMutation, {
  description:
    'Changes a webhook. Fields you leave out stay. If you disable it or remove a cluster, its waiting deliveries end as FAILED. Codes: NAME_TAKEN, NOT_FOUND, FORBIDDEN as for createWebhook.',
  fields: (t) => ({
    id: t.id({ required: true }),
    name: t.string(),
    url: t.string({ description: 'As in createWebhook.' }),
    alarms: t.field({ type: [AlarmKindEnum] }),
    changes: t.field({
      type: [WebhookChangeKindEnum],
      description: 'Replaces the list. At least one alarm or change must remain.',
    }),
    clusters: t.idList({ description: 'Cluster ids.' }),
    allClusters: t.boolean({
      description: 'Report all clusters, and alarms that belong to none. Not with `clusters`. Default false.',
    }),
    enabled: t.boolean(),
  }),
});

payloadMutation(rotateWebhookSecretMutation, {
  description:
    'Creates a new signing secret for a webhook or a JSON notification channel. Messages carry both signatures for a while, so that you can update the receiver. NOT_FOUND.',
  fields: (t) => ({
    id: t.id({ required: true }),
    overlapHours: t.float({
      description: 'How long messages are also signed with the old secrets: 0 to 720. Default 24.',
    }),
  }),
  payload: secretPayloadFields,
});

operationMutation(deleteWebhookMutation, {
  description: 'Deletes a webhook and its deliveries, including waiting ones. NOT_FOUND.',
  fields: (t) => ({ id: t.id({ required: true }) }),
});

payloadMutation(testWebhookMutation, {
  description:
    'Posts one `webhook.test` message, without retries. Works for a disabled webhook too. Codes: DELIVERY_FAILED (the receiver did not accept it), NOT_FOUND.',
  fields: (t) => ({ id: t.id({ required: true }) }),
  payload: (t: PayloadFields<{ delivery: string }>) => ({
    delivery: t.field({
      type: WebhookDeliveryRef,
      nullable: true,
      description: 'The delivery and its result. Null if nothing was sent.',
      resolve: ({ secret }, _, { deliveries }) => secret && deliveries.find(secret.delivery),
    }),
  }),
});

operationMutation(redeliverMutation, {
  description:
    'Sends a delivery again with the same `webhook-id` and a full set of retries, whatever its state. Codes: NOT_FOUND, WEBHOOK_DISABLED.',
  fields: (t) => ({ delivery: t.id({ required: true, description: 'Id of the delivery.' }) }),
});
