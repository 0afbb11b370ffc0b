// GraphQL types for a delivery and its attempts.
import { builder } from '../../../../graphql/builder.ts';
import type { Attempt, Delivery } from '../delivery.ts';
import type { RefusedRecipient } from '../post.ts';
import { WebhookDeliveryErrorEnum, WebhookDeliveryStateEnum } from './enums.ts';
import { WebhookRef } from './webhook-ref.ts';

const RefusedRecipientRef = builder.objectRef<RefusedRecipient>('RefusedRecipient').implement({
  description: 'An address that the mail server did not accept.',
  fields: (t) => ({
    address: t.exposeString('address'),
    status: t.exposeInt('status', { description: 'SMTP status. Below 500, the address is retried.' }),
  }),
});

const WebhookAttempt = builder.objectRef<Attempt>('WebhookAttempt').implement({
  description: 'One POST request. Of the answer, Skep keeps only the status.',
  fields: (t) => ({
    at: t.expose('at', { type: 'DateTime' }),
    durationMs: t.exposeInt('durationMs', { description: 'Time until the status or error.' }),
    status: t.exposeInt('status', {
      nullable: true,
      description: 'HTTP status, or 250 for accepted e-mail. Null if there was no answer.',
    }),
    error: t.expose('error', {
      type: WebhookDeliveryErrorEnum,
      nullable: true,
      description: 'Null if there was a status.',
    }),
    smtpStatus: t.exposeInt('smtpStatus', {
      nullable: true,
      description: 'The status with which a mail server refused the message.',
    }),
    refusedRecipients: t.field({
      type: [RefusedRecipientRef],
      description: 'If `status` is 250, the other recipients got the message.',
      resolve: ({ refusedRecipients }) => refusedRecipients ?? [],
    }),
  }),
});

export const WebhookDeliveryRef = builder.objectRef<Delivery>('WebhookDelivery').implement({
  description:
    'One message to one webhook or notification channel. Ended deliveries are kept for 30 days, at most 1,000 per webhook.',
  fields: (t) => ({
    id: t.exposeID('id', {
      description: 'The `webhook-id` header. The same in every attempt, so the receiver can drop duplicates.',
    }),
    webhook: t.field({
      type: WebhookRef,
      nullable: true,
      description: 'Null for the delivery of a notification channel.',
      resolve: ({ webhookId }, _, { webhooks }) => webhooks.findAlarmWebhook(webhookId),
    }),
    type: t.exposeString('type', { description: '`node.down`, `node.up` …; docs/api/webhooks.md has them.' }),
    state: t.expose('state', { type: WebhookDeliveryStateEnum }),
    body: t.exposeString('body', {
      description:
        'The exact JSON that is signed and posted. For ntfy it lacks the topic; for e-mail it has subject and text.',
    }),
    attempts: t.expose('attempts', { type: [WebhookAttempt], description: 'The latest 40, oldest first.' }),
    createdAt: t.expose('createdAt', { type: 'DateTime' }),
    nextAttemptAt: t.expose('nextAttemptAt', {
      type: 'DateTime',
      nullable: true,
      description: 'Null if there will be no further automatic attempt.',
    }),
    endedAt: t.expose('endedAt', { type: 'DateTime', nullable: true }),
  }),
});
