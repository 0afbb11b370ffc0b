// Stores deliveries. They are created in the same transaction as their alarm or change, and retained for a while as a
// log.
import type { WebhookDelivery as Row } from '../../../../prisma/generated/client.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import type { Platform } from '../../../platform/platform.ts';
import { testMessageType } from './alarms.ts';
import { changeMessageTypes } from './change-kinds.ts';
import { attemptsJson, type Delivery, type DeliveryState, fromDeliveryRow } from './delivery.ts';
import { buildMessageBody, type WebhookMessage } from './message.ts';
import type { Webhooks } from './registry.ts';
import { isSubscribedTo } from './webhook.ts';

/** How long finished deliveries are retained, and how many per webhook. */
const deliveryRetention = { days: 30, perWebhook: 1_000 } as const;
/**
 * The most pending deliveries per webhook. A receiver that stays unreachable through many alarms gets no
 * further ones. Changes are counted separately, so that a burst of them cannot displace an alarm.
 */
const maxPending = { alarms: 5_000, changes: 20_000 } as const;
const dayMs = 24 * 3_600_000;

/**
 * A webhook may have covered more clusters before it was updated.
 * @param scope the visible clusters, or null for all.
 */
export const isDeliveryInScope = ({ clusterId, type }: Delivery, scope: readonly string[] | null): boolean =>
  scope === null || type === testMessageType || (clusterId !== null && scope.includes(clusterId));

export const isChangeMessage = ({ type }: Pick<Delivery, 'type'>): boolean =>
  changeMessageTypes.includes(type);

export const createDeliveryId = (): string => `msg_${uuidv7().replaceAll('-', '')}`;

/** A message in the form in which it is stored. */
export type FormattedMessage = Pick<Delivery, 'type' | 'clusterId' | 'body'>;

export type Deliveries = ReturnType<typeof createDeliveries>;

/** @param consoleUrl null if messages should not link to the console. */
export const createDeliveries = ({
  db,
  webhooks,
  consoleUrl,
  clock,
}: Pick<Platform, 'db' | 'clock'> & {
  webhooks: Webhooks;
  consoleUrl: string | null;
}) => {
  const toRow = (id: string, webhookId: string, message: FormattedMessage, nextAttemptAt: Date | null) => ({
    id,
    webhookId,
    type: message.type,
    clusterId: message.clusterId,
    body: message.body,
    state: 'PENDING',
    tries: 0,
    attemptsJson: '[]',
    createdAt: clock.now(),
    nextAttemptAt,
    endedAt: null,
  });
  /** The number of pending deliveries per webhook, counted once per transaction. */
  const pendingCounts = new WeakMap<Transaction, Map<string, number>>();
  const isFull = async (tx: Transaction, webhookId: string, isChange: boolean): Promise<boolean> => {
    const counts = pendingCounts.get(tx) ?? new Map<string, number>();
    pendingCounts.set(tx, counts);
    const limit = isChange ? maxPending.changes : maxPending.alarms;
    const key = `${webhookId} ${isChange}`;
    const count =
      counts.get(key) ??
      (
        await tx.$sql.all<{ count: number }>(
          `SELECT COUNT(*) AS "count" FROM (SELECT 1 FROM "WebhookDelivery" WHERE "webhookId" = ? AND "state" = 'PENDING' AND "type" ${isChange ? 'IN' : 'NOT IN'} (${changeMessageTypes.map(() => '?').join()}) LIMIT ?) AS "some"`,
          [webhookId, ...changeMessageTypes, limit],
        )
      )[0]?.count ??
      0;
    counts.set(key, count + 1);
    return count >= limit;
  };
  const addFor = async (tx: Transaction, webhookId: string, message: FormattedMessage): Promise<void> => {
    const row = toRow(createDeliveryId(), webhookId, message, clock.now());
    tx.$sql.insert(
      'WebhookDelivery',
      (await isFull(tx, webhookId, isChangeMessage(message)))
        ? { ...row, state: 'FAILED', nextAttemptAt: null, endedAt: clock.now() }
        : row,
    );
  };

  return {
    /**
     * Adds a delivery for each subscribed webhook, in the caller's transaction.
     * @returns how many were added.
     */
    add: async (tx: Transaction, message: WebhookMessage): Promise<number> => {
      const { kind, clusterId } = message;
      if (kind === null) return 0;
      const subscribers = webhooks.list().filter((webhook) => isSubscribedTo(webhook, kind, clusterId));
      for (const webhook of subscribers) {
        await addFor(tx, webhook.id, {
          ...message,
          body: buildMessageBody(message, clock.now(), consoleUrl),
        });
        await failpoint('webhook.alarmWritten');
      }
      return subscribers.length;
    },
    /** Adds a delivery for one webhook or channel, in the caller's transaction. */
    addFor,
    /** Adds a delivery for one webhook that is not sent automatically. */
    addUnscheduled: (id: string, webhookId: string, message: FormattedMessage): Promise<void> =>
      db.write(async (tx) => void tx.$sql.insert('WebhookDelivery', toRow(id, webhookId, message, null))),
    /** Builds the body that is signed and posted. */
    buildBody: (message: WebhookMessage, at: Date): string => buildMessageBody(message, at, consoleUrl),
    find: async (id: string): Promise<Delivery | null> => {
      const row = await db.read.webhookDelivery.findUnique({ where: { id } });
      return row && fromDeliveryRow(row);
    },
    /** Lists the deliveries whose ids are strictly between the bounds, in either order. */
    list: async (
      webhookId: string,
      {
        above,
        below,
        order,
        take,
        states,
        scope,
      }: {
        above: string | null;
        below: string | null;
        order: 'asc' | 'desc';
        take: number;
        states: readonly DeliveryState[] | null;
        /** Only these clusters, or all if null. See {@link isDeliveryInScope}. */
        scope: readonly string[] | null;
      },
    ): Promise<Delivery[]> =>
      (
        await db.read.webhookDelivery.findMany({
          where: {
            webhookId,
            id: { ...(above === null ? {} : { gt: above }), ...(below === null ? {} : { lt: below }) },
            ...(states === null ? {} : { state: { in: [...states] } }),
            ...(scope === null ? {} : { OR: [{ clusterId: { in: [...scope] } }, { type: testMessageType }] }),
          },
          orderBy: { id: order },
          take,
        })
      ).map(fromDeliveryRow),
    /** Lists the due deliveries, earliest first. */
    listDue: async (
      webhookId: string,
      now: Date,
      take: number,
      { withoutChanges = false } = {},
    ): Promise<Delivery[]> =>
      (
        await db.read.webhookDelivery.findMany({
          where: {
            webhookId,
            state: 'PENDING',
            nextAttemptAt: { lte: now },
            ...(withoutChanges && { type: { notIn: changeMessageTypes } }),
          },
          orderBy: [{ nextAttemptAt: 'asc' }, { id: 'asc' }],
          take,
        })
      ).map(fromDeliveryRow),
    /** Returns the oldest delivery that is scheduled, whether or not it is due. */
    findOldestScheduled: async (
      webhookId: string,
      { onlyChanges = false } = {},
    ): Promise<Delivery | null> => {
      const row = await db.read.webhookDelivery.findFirst({
        where: {
          webhookId,
          state: 'PENDING',
          nextAttemptAt: { not: null },
          ...(onlyChanges && { type: { in: changeMessageTypes } }),
        },
        orderBy: { id: 'asc' },
      });
      return row && fromDeliveryRow(row);
    },
    /** Returns the next mail that was delivered, but is still to be retried for some of its recipients. */
    findPartlyDelivered: async (webhookId: string): Promise<Delivery | null> => {
      const row = await db.read.webhookDelivery.findFirst({
        where: { webhookId, state: 'SUCCEEDED', nextAttemptAt: { not: null } },
        orderBy: [{ nextAttemptAt: 'asc' }, { id: 'asc' }],
      });
      return row && fromDeliveryRow(row);
    },
    /** Returns the next future attempt time among these webhooks, or null. */
    getNextDueAt: async (webhookIds: readonly string[], now: Date): Promise<Date | null> =>
      (
        await db.read.webhookDelivery.findFirst({
          where: { webhookId: { in: [...webhookIds] }, state: 'PENDING', nextAttemptAt: { gt: now } },
          orderBy: { nextAttemptAt: 'asc' },
          select: { nextAttemptAt: true },
        })
      )?.nextAttemptAt ?? null,
    /** Updates a delivery in the caller's transaction. */
    change: (
      tx: Transaction,
      id: string,
      {
        attempts,
        ...rest
      }: Partial<Pick<Delivery, 'state' | 'tries' | 'attempts' | 'nextAttemptAt' | 'endedAt'>>,
    ): void => {
      const columns: Partial<Row> = { ...rest, ...(attempts && { attemptsJson: attemptsJson(attempts) }) };
      tx.$sql.update('WebhookDelivery', id, columns);
    },
    /** Marks all pending deliveries of a webhook as FAILED. */
    failPending: (tx: Transaction, webhookId: string, now: Date): void =>
      void tx.$sql.run(
        'UPDATE "WebhookDelivery" SET "state" = \'FAILED\', "nextAttemptAt" = NULL, "endedAt" = ? WHERE "webhookId" = ? AND "state" = \'PENDING\'',
        [now, webhookId],
      ),
    /** Marks the pending deliveries outside these clusters as FAILED. See {@link isDeliveryInScope}. */
    failPendingOutside: (tx: Transaction, webhookId: string, clusters: readonly string[], now: Date): void =>
      void tx.$sql.run(
        `UPDATE "WebhookDelivery" SET "state" = 'FAILED', "nextAttemptAt" = NULL, "endedAt" = ? WHERE "webhookId" = ? AND "state" = 'PENDING' AND "type" <> ? AND ("clusterId" IS NULL OR "clusterId" NOT IN (${clusters.map(() => '?').join(', ')}))`,
        [now, webhookId, testMessageType, ...clusters],
      ),
    /**
     * Deletes the deliveries beyond the retention limits.
     * @param latest the latest time that a retry can be scheduled for. Later ones were scheduled by a wrong
     * clock and become due now.
     */
    prune: async (latest: Date): Promise<void> => {
      const cutoff = new Date(clock.now().getTime() - deliveryRetention.days * dayMs);
      await db.write(async (tx) => {
        tx.$sql.run('DELETE FROM "WebhookDelivery" WHERE "state" <> \'PENDING\' AND "endedAt" < ?', [cutoff]);
        tx.$sql.run(
          'UPDATE "WebhookDelivery" SET "nextAttemptAt" = ? WHERE "state" = \'PENDING\' AND "nextAttemptAt" > ?',
          [clock.now(), latest],
        );
        for (const { id } of webhooks.list())
          tx.$sql.run(
            'DELETE FROM "WebhookDelivery" WHERE "webhookId" = ? AND "state" <> \'PENDING\' AND "id" < (SELECT "id" FROM "WebhookDelivery" WHERE "webhookId" = ? ORDER BY "id" DESC LIMIT 1 OFFSET ?)',
            [id, id, deliveryRetention.perWebhook - 1],
          );
      });
    },
  };
};
