// Sends due deliveries. Webhooks are handled independently, so that an unresponsive receiver does not delay
// the others.

import { Webhook as Signer } from 'standardwebhooks';
import { systemActor } from '../../../audit/actor.ts';
import type { AuditDeps } from '../../../audit/deps.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import type { Emit } from '../../../platform/events/event.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { createLoop } from '../../../platform/loop.ts';
import { type ChannelSettings, computeChannelRetryAt, getMinIntervalMs, isReceiverGone } from './channel.ts';
import { narrowToDeferred, toDeferredRetryUpdate } from './deferred-recipients.ts';
import { createDeliveryId, type Deliveries, isChangeMessage, isDeliveryInScope } from './deliveries.ts';
import {
  type Attempt,
  computeNextAttemptAt,
  type Delivery,
  isSuccessStatus,
  listDeferredRecipients,
} from './delivery.ts';
import type { WebhookMessage } from './message.ts';
import type { Post, PostResult } from './post.ts';
import type { Webhooks } from './registry.ts';
import {
  type DisabledReason,
  getActiveSecrets,
  isSubscribedTo,
  toWebhookTarget,
  type Webhook,
} from './webhook.ts';

export type WebhookSender = ReturnType<typeof createWebhookSender>;

export type SendToChannel = (
  request: {
    id: string;
    url: string;
    body: string;
    channel: ChannelSettings;
    signedHeaders: Record<string, string>;
  },
  signal: AbortSignal,
) => Promise<PostResult>;

/** A slow receiver gets no further request until one of these completes. */
const maxConcurrentPerWebhook = 4;
const maxIdleMs = 60_000;
const pruneIntervalMs = 3_600_000;
/** The retry interval while the database rejects the result of an attempt. */
const retryWriteMs = 1_000;
/** The longest pause that a receiver of notifications or changes can request. */
const maxPauseSeconds = 3_600;

/** https://github.com/standard-webhooks/standard-webhooks/blob/main/spec/standard-webhooks.md#webhook-headers-sending-metadata-to-consumers */
export const buildWebhookHeaders = (id: string, at: Date, body: string, secrets: readonly string[]) => ({
  'content-type': 'application/json',
  'user-agent': 'Skep',
  'webhook-id': id,
  'webhook-timestamp': String(Math.floor(at.getTime() / 1_000)),
  'webhook-signature': secrets.map((secret) => new Signer(secret).sign(id, at, body)).join(' '),
});

/** An attempt, with the receiver's Retry-After value. */
type AttemptResult = Attempt & Pick<PostResult, 'retryAfterSeconds'>;

export const createWebhookSender = ({
  webhooks,
  deliveries,
  post,
  sendToChannel,
  audit,
  retrySeconds,
  disableAfterMs,
  random = Math.random,
  clock,
  log,
}: Pick<AuditDeps, 'audit' | 'clock' | 'log'> & {
  webhooks: Webhooks;
  deliveries: Deliveries;
  post: Post;
  sendToChannel: SendToChannel;
  retrySeconds: readonly number[];
  disableAfterMs: number;
  random?: () => number;
}) => {
  const loop = createLoop({
    intervalMs: retryWriteMs,
    onError: (err) => log.error({ err }, 'deliveries could not be looked at'),
    clock,
  });
  const { wake } = loop;
  const inFlight = new Map<string, Promise<void>>();
  /** The in-flight deliveries, by id. */
  const sending = new Map<string, Delivery>();
  /** By channel id, the monotonic time before which its rate limit allows no request. */
  const pausedUntilMs = new Map<string, number>();
  const listInFlight = (webhookId: string): Delivery[] =>
    [...sending.values()].filter((delivery) => delivery.webhookId === webhookId);

  const attempt = async (
    { id, body }: Pick<Delivery, 'id' | 'body'>,
    webhook: Webhook,
  ): Promise<AttemptResult> => {
    const at = clock.now();
    const secrets = getActiveSecrets(webhook, at);
    if (webhook.url === null || secrets.length === 0)
      return { at, durationMs: 0, status: null, error: 'KEY_CHANGED' };
    await failpoint('webhook.beforeSend');
    const { url, channel } = webhook;
    const signedHeaders = buildWebhookHeaders(id, at, body, secrets);
    const { resetAfterSeconds = 0, ...response } = await (channel
      ? sendToChannel({ id, url, body, channel, signedHeaders }, loop.signal)
      : post(url, signedHeaders, body, loop.signal));
    if (channel) {
      const pauseSeconds = Math.min(
        maxPauseSeconds,
        Math.max(resetAfterSeconds, response.retryAfterSeconds ?? 0),
      );
      pausedUntilMs.set(
        webhook.id,
        clock.monotonicMs() + Math.max(getMinIntervalMs(channel), pauseSeconds * 1_000),
      );
    }
    await failpoint('webhook.answered');
    return { at, ...response };
  };

  /** Disables a webhook automatically. This is audited here, because no operation requested it. */
  const disable = async (
    tx: Transaction,
    emit: Emit,
    webhook: Webhook,
    reason: DisabledReason,
    now: Date,
  ): Promise<void> => {
    deliveries.failPending(tx, webhook.id, now);
    await audit.append(tx, emit, {
      phase: 'OBSERVED',
      action: 'webhookDisabled',
      actor: systemActor,
      targets: [toWebhookTarget(webhook)],
      input: { reason, host: webhook.host },
    });
  };

  /**
   * Stores an attempt's result in one transaction: the delivery, the webhook's status, and an audit record if
   * it is disabled.
   */
  const recordAttempt = async (
    delivery: Delivery,
    { retryAfterSeconds, ...result }: AttemptResult,
    isLast: boolean,
  ): Promise<void> => {
    const now = clock.now();
    if (delivery.state === 'SUCCEEDED')
      return void (await webhooks.change(
        delivery.webhookId,
        () => ({}),
        async (tx) => deliveries.change(tx, delivery.id, toDeferredRetryUpdate(delivery, result, now)),
      ));
    const accepted = isSuccessStatus(result.status);
    const tries = delivery.tries + 1;
    const computeRetryAt = (): Date | null => {
      if (!isChangeMessage(delivery) && !webhooks.find(delivery.webhookId)?.channel)
        return computeNextAttemptAt(tries, retrySeconds, now, random(), retryAfterSeconds);
      const retryAt = computeChannelRetryAt({ ...delivery, tries }, result, now);
      // A channel is paused as a whole instead.
      const pauseSeconds = isChangeMessage(delivery) ? Math.min(maxPauseSeconds, retryAfterSeconds ?? 0) : 0;
      return retryAt && new Date(Math.max(retryAt.getTime(), now.getTime() + pauseSeconds * 1_000));
    };
    const isComplete = accepted && listDeferredRecipients(result).length === 0;
    const isGone = isReceiverGone(result.status, webhooks.find(delivery.webhookId)?.channel);
    const next = isComplete || isLast || isGone ? null : computeRetryAt();
    const state = accepted ? 'SUCCEEDED' : next === null ? 'FAILED' : 'PENDING';
    const getDisableReason = ({ disabled, failingSince }: Webhook): DisabledReason | null => {
      if (disabled || accepted || isLast) return null;
      if (isGone) return 'GONE';
      const failedForMs = now.getTime() - (failingSince ?? result.at).getTime();
      return state === 'FAILED' && failedForMs >= disableAfterMs ? 'FAILING' : null;
    };
    let reason: DisabledReason | null = null;
    /** Whether the webhook was disabled in the meantime, or no longer covers the delivery's cluster. */
    let isAbandoned = false;
    await webhooks.change(
      delivery.webhookId,
      (before) => {
        reason = getDisableReason(before);
        isAbandoned = before.disabled !== null || !isDeliveryInScope(delivery, before.clusters);
        return {
          ...(isLast && !accepted
            ? {}
            : { failingSince: accepted ? null : (before.failingSince ?? result.at) }),
          ...(reason && { disabled: { at: now, reason } }),
        };
      },
      async (tx, emit, after) => {
        if (reason) await disable(tx, emit, after, reason, now);
        const ends = state !== 'PENDING' || isAbandoned;
        deliveries.change(tx, delivery.id, {
          state: ends && state === 'PENDING' ? 'FAILED' : state,
          tries,
          attempts: [...delivery.attempts, result],
          nextAttemptAt: isAbandoned ? null : next,
          endedAt: ends ? now : null,
        });
      },
    );
    if (reason) log.warn({ webhook: delivery.webhookId, reason }, 'a webhook was disabled');
  };

  /** Retries until the result is stored, because an unrecorded attempt would be repeated immediately. */
  const recordAttemptWithRetry = async (
    delivery: Delivery,
    result: AttemptResult,
    isLast: boolean,
  ): Promise<void> => {
    while (!loop.signal.aborted) {
      try {
        await recordAttempt(delivery, result, isLast);
        return;
      } catch (error) {
        log.error({ err: error, delivery: delivery.id }, 'what became of a delivery could not be written');
        await clock.delay(retryWriteMs, loop.signal);
      }
    }
  };

  const cancelRetries = async ({ id, webhookId }: Delivery): Promise<void> => {
    await webhooks
      .change(
        webhookId,
        () => ({}),
        async (tx) => deliveries.change(tx, id, { nextAttemptAt: null }),
      )
      .catch(() => clock.delay(retryWriteMs, loop.signal));
  };

  const send = async (delivery: Delivery): Promise<void> => {
    const stored = webhooks.find(delivery.webhookId);
    if (!stored) return;
    const webhook = delivery.state === 'SUCCEEDED' ? narrowToDeferred(stored, delivery) : stored;
    if (!webhook) return cancelRetries(delivery);
    // This is logged only once, because the new attempt overwrites the unreadable ones.
    if (delivery.attemptsBroken)
      log.error(
        { delivery: delivery.id, webhook: webhook.id },
        'what was tried of a delivery before cannot be read; it is sent as if nothing had been',
      );
    const result = await attempt(delivery, webhook).catch((error: unknown): AttemptResult => {
      if (loop.signal.aborted) throw error;
      // Count this as a normal attempt; otherwise it would be repeated immediately and forever.
      log.error({ err: error, delivery: delivery.id }, 'a delivery could not be tried');
      return { at: clock.now(), durationMs: 0, status: null, error: 'BROKEN' };
    });
    await recordAttemptWithRetry(delivery, result, false);
  };

  const startSending = (delivery: Delivery): void => {
    sending.set(delivery.id, delivery);
    const work = send(delivery)
      .catch((error: unknown) => {
        if (!loop.signal.aborted) log.error({ err: error, delivery: delivery.id }, 'a delivery failed');
      })
      .finally(() => {
        sending.delete(delivery.id);
        inFlight.delete(delivery.id);
        wake();
      });
    inFlight.set(delivery.id, work);
  };

  /**
   * A channel gets one message at a time and in order, so that the end of a problem cannot overtake its start.
   * A retry for single recipients does not hold up the messages of the others.
   * @returns the milliseconds until its next message is due.
   */
  const sendNextToChannel = async (id: string, isMail: boolean): Promise<number> => {
    if (listInFlight(id).length > 0) return maxIdleMs;
    const next =
      (await deliveries.findOldestScheduled(id)) ??
      (isMail ? await deliveries.findPartlyDelivered(id) : null);
    if (!next?.nextAttemptAt) return maxIdleMs;
    const pauseMs = (pausedUntilMs.get(id) ?? 0) - clock.monotonicMs();
    const dueMs = Math.max(pauseMs, next.nextAttemptAt.getTime() - clock.now().getTime());
    if (dueMs > 0) return dueMs;
    startSending(next);
    return maxIdleMs;
  };

  /** Changes are sent one at a time and in order. Alarms do not wait for them. */
  const sendNextChange = async (id: string, now: Date): Promise<void> => {
    if (listInFlight(id).some(isChangeMessage)) return;
    const next = await deliveries.findOldestScheduled(id, { onlyChanges: true });
    if (next?.nextAttemptAt && next.nextAttemptAt <= now) startSending(next);
  };

  /**
   * Starts the due deliveries.
   * @returns the milliseconds until the next one is due.
   */
  const sendDue = async (): Promise<number> => {
    const now = clock.now();
    const enabled = webhooks.list().filter(({ disabled }) => disabled === null);
    let waitMs = maxIdleMs;
    for (const id of pausedUntilMs.keys()) if (!webhooks.find(id)) pausedUntilMs.delete(id);
    for (const { id, channel, changes } of enabled) {
      if (channel) {
        waitMs = Math.min(waitMs, await sendNextToChannel(id, channel.type === 'EMAIL'));
        continue;
      }
      const withoutChanges = changes.length > 0;
      if (withoutChanges) await sendNextChange(id, now);
      const busy = listInFlight(id).map((delivery) => delivery.id);
      if (busy.length >= maxConcurrentPerWebhook) continue;
      const found = await deliveries.listDue(id, now, maxConcurrentPerWebhook + busy.length, {
        withoutChanges,
      });
      // A delivery that was in flight during the query may have finished since and still be in the result.
      for (const delivery of found
        .filter((candidate) => !busy.includes(candidate.id))
        .slice(0, maxConcurrentPerWebhook - busy.length))
        startSending(delivery);
    }
    const next = await deliveries.getNextDueAt(
      enabled.map(({ id }) => id),
      now,
    );
    return next === null ? waitMs : Math.max(0, Math.min(waitMs, next.getTime() - clock.now().getTime()));
  };

  let prunedAt = Number.NEGATIVE_INFINITY;
  const maxWaitMs = 1_200 * Math.max(...retrySeconds);
  loop.start(async () => {
    if (clock.monotonicMs() - prunedAt > pruneIntervalMs) {
      prunedAt = clock.monotonicMs();
      await deliveries.prune(new Date(clock.now().getTime() + maxWaitMs));
    }
    return sendDue();
  });
  webhooks.onChange(wake);

  return {
    /** Checks for due deliveries immediately. */
    wake,
    /**
     * Posts a message once to all subscribed webhooks without storing anything. Used when the database cannot
     * be written.
     */
    sendUnrecorded: async (message: WebhookMessage): Promise<void> => {
      const { kind, clusterId } = message;
      const at = clock.now();
      const subscribers =
        kind === null
          ? []
          : webhooks.list().filter((candidate) => isSubscribedTo(candidate, kind, clusterId));
      await Promise.all(
        subscribers.map((webhook) =>
          attempt({ id: createDeliveryId(), body: deliveries.buildBody(message, at) }, webhook),
        ),
      ).catch((error: unknown) => {
        if (!loop.signal.aborted) log.error({ err: error }, 'an alarm could not be posted');
      });
    },
    /**
     * Like `sendUnrecorded`, for one channel.
     * @returns whether the receiver accepted the message.
     */
    sendNow: async (channel: Webhook, body: string): Promise<boolean> =>
      clock.monotonicMs() >= (pausedUntilMs.get(channel.id) ?? 0) &&
      isSuccessStatus((await attempt({ id: createDeliveryId(), body }, channel)).status),
    /**
     * Makes a single attempt now, without retries.
     * @returns its result, or null if the delivery or its webhook no longer exists.
     */
    sendOnce: async (id: string): Promise<Attempt | null> => {
      const delivery = await deliveries.find(id);
      const webhook = delivery && webhooks.find(delivery.webhookId);
      if (!delivery || !webhook) return null;
      const result = await attempt(delivery, webhook);
      await recordAttemptWithRetry(delivery, result, true);
      return result;
    },
    /** Resolves when no request is in flight. Interrupted deliveries are sent again at the next start. */
    stop: async (): Promise<void> => {
      await loop.stop();
      await Promise.all(inFlight.values());
    },
  };
};
