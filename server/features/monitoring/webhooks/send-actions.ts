// The actions that send a delivery on request: testWebhook and redeliver.
import * as z from 'zod';
import { isWithinScope } from '../../../access/grants.ts';
import { defineAction } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { remedies } from '../../../platform/remedies.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { findWebhook, resolveWebhookTarget, type WebhookDeps } from './actions.ts';
import { testMessageType } from './alarms.ts';
import { createDeliveryId, isDeliveryInScope } from './deliveries.ts';
import { isSuccessStatus } from './delivery.ts';
import { postErrors } from './post.ts';

/** @throws Failure DELIVERY_FAILED, NOT_FOUND */
export const sendTestMessage = async (
  { deliveries, deliver }: WebhookDeps,
  webhookId: string,
  deliveryId: string,
  body: string,
): Promise<void> => {
  const existing = await deliveries.find(deliveryId);
  if (!existing)
    await deliveries.addUnscheduled(deliveryId, webhookId, { type: testMessageType, clusterId: null, body });
  // If an earlier process sent and recorded the delivery, it is not sent again.
  const attempt = existing?.attempts.at(-1) ?? (await deliver.sendOnce(deliveryId));
  if (attempt === null) throw new Failure('NOT_FOUND', `no webhook ${webhookId}`, remedies.listWebhooks);
  const refused = attempt.refusedRecipients?.map(({ address, status }) => `${address} (${status})`) ?? [];
  if (refused.length > 0)
    throw new Failure(
      'DELIVERY_FAILED',
      `The mail server rejected ${refused.join(', ')}.${isSuccessStatus(attempt.status) ? ' The other recipients got the message.' : ''}`,
      'check the addresses; after a status below 500, test again in a few minutes',
    );
  const smtpStatus = attempt.smtpStatus ? ` Its status was ${attempt.smtpStatus}.` : '';
  if (!isSuccessStatus(attempt.status))
    throw new Failure(
      'DELIVERY_FAILED',
      attempt.error ? postErrors[attempt.error] + smtpStatus : `The receiver answered ${attempt.status}.`,
      'check the receiver, then test again',
    );
};

export const testWebhookMutation = defineMutation(
  'testWebhook',
  'webhook:write',
  z.object({ id: referenceSchema }),
);

export const testWebhookAction = (deps: WebhookDeps) =>
  defineAction({
    ...testWebhookMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'WEBHOOK', name: id }],
    resolve: async ({ id }, requester) => ({
      ...resolveWebhookTarget(findWebhook(deps, id, requester), deps.scopeOf(requester)),
      plan: { id, delivery: createDeliveryId() },
    }),
    execute: async (run, { id, delivery }) => {
      const message = {
        kind: null,
        type: testMessageType,
        clusterId: null,
        alarm: null,
        payload: { page: '/' },
      };
      await run.forEachTarget(() =>
        sendTestMessage(deps, id, delivery, deps.deliveries.buildBody(message, deps.clock.now())),
      );
      return { delivery };
    },
  });

export const redeliverMutation = defineMutation(
  'redeliver',
  'webhook:write',
  z.object({ delivery: referenceSchema }),
);

export const redeliverAction = (deps: WebhookDeps) =>
  defineAction({
    ...redeliverMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ delivery }) => [{ kind: 'WEBHOOK_DELIVERY', name: delivery }],
    resolve: async ({ delivery }, requester) => {
      const found = await deps.deliveries.find(delivery);
      const scope = deps.scopeOf(requester);
      const webhook = found && deps.webhooks.find(found.webhookId);
      if (!found || !webhook || !isDeliveryInScope(found, scope) || !isWithinScope(webhook.clusters, scope))
        throw new Failure('NOT_FOUND', `no delivery ${delivery}`, 'list the deliveries of the webhook');
      const { clusterId, targets, locks } = resolveWebhookTarget(webhook, scope);
      return {
        clusterId,
        plan: { delivery, webhook: webhook.id },
        targets: [{ kind: 'WEBHOOK_DELIVERY', id: delivery, name: `${targets[0]?.name} ${found.type}` }],
        locks,
      };
    },
    validate: async ({ webhook }) => {
      const found = deps.webhooks.find(webhook);
      if (found?.disabled)
        throw new Failure(
          'WEBHOOK_DISABLED',
          `${found.channel ? 'notification channel' : 'webhook'} ${found.name} is disabled`,
          remedy(
            `run ${found.channel ? 'updateNotificationChannel' : 'updateWebhook'}(enabled: true)`,
            mutationStep('Enable it', skep.updateReceiver(found, { enable: true })),
          ),
        );
    },
    execute: (run, { delivery, webhook }) =>
      run.forEachTarget(async () => {
        await deps.webhooks.change(
          webhook,
          () => ({}),
          async (tx) =>
            deps.deliveries.change(tx, delivery, {
              state: 'PENDING',
              tries: 0,
              nextAttemptAt: deps.clock.now(),
              endedAt: null,
            }),
        );
      }),
  });
