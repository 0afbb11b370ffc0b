// The deliveries in the database: made with the alarm in one transaction, kept for a while as a log.
import type { WebhookDelivery as Row } from '../../../prisma/generated/client.ts';
import type { Transaction } from '../../platform/database/database.ts';
import { failpoint } from '../../platform/failpoints.ts';
import { uuidv7 } from '../../platform/ids.ts';
import type { Platform } from '../../platform/platform.ts';
import { testMessageType } from './alarms.ts';
import { attemptsJson, type Delivery, type DeliveryState, deliveryOf } from './delivery.ts';
import { bodyOf, type Message } from './message.ts';
import type { Webhooks } from './registry.ts';
import { isToldOf } from './webhook.ts';

/** How long an ended delivery is kept, and how many of one webhook are. */
export const kept = { days: 30, ofWebhook: 1_000 } as const;
/** Of one webhook, waiting: a receiver that has been away for a day while everything failed is not told of more. */
const maxPending = 5_000;
const dayMs = 24 * 3_600_000;

/** A webhook may have been told of more clusters before it was changed. @param scope clusters; null: all. */
export const isSeen = ({ clusterId, type }: Delivery, scope: readonly string[] | null): boolean =>
  scope === null || type === testMessageType || (clusterId !== null && scope.includes(clusterId));

export const newId = (): string => `msg_${uuidv7().replaceAll('-', '')}`;

export type Deliveries = ReturnType<typeof createDeliveries>;

/** @param consoleUrl null: messages name no page. @param added called when something is to be sent. */
export const createDeliveries = ({
  db,
  webhooks,
  consoleUrl,
  clock,
}: Pick<Platform, 'db' | 'clock'> & {
  webhooks: Webhooks;
  consoleUrl: string | null;
}) => {
  const rowOf = (id: string, webhookId: string, message: Message, nextAttemptAt: Date | null) => ({
    id,
    webhookId,
    type: message.type,
    clusterId: message.clusterId,
    body: bodyOf(message, clock.now(), consoleUrl),
    state: 'PENDING',
    tries: 0,
    attemptsJson: '[]',
    createdAt: clock.now(),
    nextAttemptAt,
    endedAt: null,
  });
  /** How many wait for each webhook, counted once a transaction. */
  const waiting = new WeakMap<Transaction, Map<string, number>>();
  const isFull = async (tx: Transaction, webhookId: string): Promise<boolean> => {
    const counts = waiting.get(tx) ?? new Map<string, number>();
    waiting.set(tx, counts);
    const count =
      counts.get(webhookId) ??
      (
        await tx.$sql.all<{ count: number }>(
          'SELECT COUNT(*) AS "count" FROM (SELECT 1 FROM "WebhookDelivery" WHERE "webhookId" = ? AND "state" = \'PENDING\' LIMIT ?) AS "some"',
          [webhookId, maxPending],
        )
      )[0]?.count ??
      0;
    counts.set(webhookId, count + 1);
    return count >= maxPending;
  };

  return {
    /** Within the caller's transaction: one for each webhook that is to be told. @returns how many. */
    add: async (tx: Transaction, message: Message): Promise<number> => {
      const { kind, clusterId } = message;
      if (kind === null) return 0;
      const told = webhooks.list().filter((webhook) => isToldOf(webhook, kind, clusterId));
      for (const webhook of told) {
        const row = rowOf(newId(), webhook.id, message, clock.now());
        tx.$sql.insert(
          'WebhookDelivery',
          (await isFull(tx, webhook.id))
            ? { ...row, state: 'FAILED', nextAttemptAt: null, endedAt: clock.now() }
            : row,
        );
        await failpoint('webhook.alarmWritten');
      }
      return told.length;
    },
    /** One for this webhook, which is not sent by itself. */
    addAlone: (id: string, webhookId: string, message: Message): Promise<void> =>
      db.write(async (tx) => void tx.$sql.insert('WebhookDelivery', rowOf(id, webhookId, message, null))),
    /** What is signed and posted of it. */
    bodyOf: (message: Message, at: Date): string => bodyOf(message, at, consoleUrl),
    find: async (id: string): Promise<Delivery | null> => {
      const row = await db.read.webhookDelivery.findUnique({ where: { id } });
      return row && deliveryOf(row);
    },
    /** Newest first, or oldest first: ids between the bounds, exclusive. */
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
        /** Of these clusters alone, see {@link isSeen}; null: all. */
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
      ).map(deliveryOf),
    /** Those whose time has come, in its order. */
    due: async (webhookId: string, now: Date, take: number): Promise<Delivery[]> =>
      (
        await db.read.webhookDelivery.findMany({
          where: { webhookId, state: 'PENDING', nextAttemptAt: { lte: now } },
          orderBy: [{ nextAttemptAt: 'asc' }, { id: 'asc' }],
          take,
        })
      ).map(deliveryOf),
    /** When the next of these webhooks is due that is not yet; null: none. */
    nextDue: async (webhookIds: readonly string[], now: Date): Promise<Date | null> =>
      (
        await db.read.webhookDelivery.findFirst({
          where: { webhookId: { in: [...webhookIds] }, state: 'PENDING', nextAttemptAt: { gt: now } },
          orderBy: { nextAttemptAt: 'asc' },
          select: { nextAttemptAt: true },
        })
      )?.nextAttemptAt ?? null,
    /** Within the caller's transaction. */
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
    /** Ends all that is still to be sent, as FAILED. */
    giveUp: (tx: Transaction, webhookId: string, now: Date): void =>
      void tx.$sql.run(
        'UPDATE "WebhookDelivery" SET "state" = \'FAILED\', "nextAttemptAt" = NULL, "endedAt" = ? WHERE "webhookId" = ? AND "state" = \'PENDING\'',
        [now, webhookId],
      ),
    /** The same of what is not of these clusters, see {@link isSeen}. */
    giveUpBeyond: (tx: Transaction, webhookId: string, clusters: readonly string[], now: Date): void =>
      void tx.$sql.run(
        `UPDATE "WebhookDelivery" SET "state" = 'FAILED', "nextAttemptAt" = NULL, "endedAt" = ? WHERE "webhookId" = ? AND "state" = 'PENDING' AND "type" <> ? AND ("clusterId" IS NULL OR "clusterId" NOT IN (${clusters.map(() => '?').join(', ')}))`,
        [now, webhookId, testMessageType, ...clusters],
      ),
    /**
     * Takes those away that are no longer kept.
     * @param latest nothing waits for longer by itself: what is to be sent after it was put off by a clock that was wrong, and
     * is due now.
     */
    prune: async (latest: Date): Promise<void> => {
      const before = new Date(clock.now().getTime() - kept.days * dayMs);
      await db.write(async (tx) => {
        tx.$sql.run('DELETE FROM "WebhookDelivery" WHERE "state" <> \'PENDING\' AND "endedAt" < ?', [before]);
        tx.$sql.run(
          'UPDATE "WebhookDelivery" SET "nextAttemptAt" = ? WHERE "state" = \'PENDING\' AND "nextAttemptAt" > ?',
          [clock.now(), latest],
        );
        for (const { id } of webhooks.list())
          tx.$sql.run(
            'DELETE FROM "WebhookDelivery" WHERE "webhookId" = ? AND "state" <> \'PENDING\' AND "id" < (SELECT "id" FROM "WebhookDelivery" WHERE "webhookId" = ? ORDER BY "id" DESC LIMIT 1 OFFSET ?)',
            [id, id, kept.ofWebhook - 1],
          );
      });
    },
  };
};
