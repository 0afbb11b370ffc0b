// Retries a delivered mail for the recipients that its server deferred.
import { computeChannelRetryAt } from './channel.ts';
import { isDeliveryInScope } from './deliveries.ts';
import { type Attempt, type Delivery, isSuccessStatus, listDeferredRecipients } from './delivery.ts';
import type { Webhook } from './webhook.ts';

/** Returns the channel with only the deferred recipients, or null if none of them may get the mail any more. */
export const narrowToDeferred = (webhook: Webhook, delivery: Delivery): Webhook | null => {
  const { channel, clusters } = webhook;
  const deferred = listDeferredRecipients(delivery.attempts.at(-1)).map(({ address }) =>
    address.toLowerCase(),
  );
  const to = channel?.to.filter((address) => deferred.includes(address.toLowerCase())) ?? [];
  return channel && to.length > 0 && isDeliveryInScope(delivery, clusters)
    ? { ...webhook, channel: { ...channel, to } }
    : null;
};

/** The delivery stays a success, and the channel does not count as failing, whatever the result is. */
export const toDeferredRetryUpdate = (
  delivery: Delivery,
  result: Attempt,
  now: Date,
): Pick<Delivery, 'tries' | 'attempts' | 'nextAttemptAt'> => {
  // A failed connection says nothing about the recipients, so they stay deferred.
  const attempt =
    isSuccessStatus(result.status) || result.refusedRecipients
      ? result
      : { ...result, refusedRecipients: listDeferredRecipients(delivery.attempts.at(-1)) };
  const tries = delivery.tries + 1;
  const isRetried = listDeferredRecipients(attempt).length > 0;
  return {
    tries,
    attempts: [...delivery.attempts, attempt],
    nextAttemptAt: isRetried ? computeChannelRetryAt({ ...delivery, tries }, attempt, now) : null,
  };
};
