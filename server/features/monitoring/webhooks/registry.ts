// Stores webhooks. They are also cached in memory, because every alarm looks up its receivers.

import type { Webhook as Row } from '../../../../prisma/generated/client.ts';
import type { Transaction } from '../../../platform/database/database.ts';
import type { Emit } from '../../../platform/events/event.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Seal } from '../../../platform/seal.ts';
import { fromWebhookRow, toWebhookColumns, type Webhook } from './webhook.ts';

export type Webhooks = Awaited<ReturnType<typeof createWebhooks>>;

export const createWebhooks = async ({
  db,
  events,
  seal,
  log,
}: Pick<Platform, 'db' | 'events' | 'log'> & {
  seal: Seal;
}) => {
  const webhooks = new Map<string, Webhook>();
  const listeners: (() => void)[] = [];
  for (const row of await db.read.webhook.findMany()) {
    const webhook = fromWebhookRow(row, seal);
    webhooks.set(row.id, webhook);
    if (webhook.url === null || webhook.secrets.length === 0)
      log.error(
        { webhook: row.id, name: row.name },
        'a webhook was sealed by another key than this server’s: give it its address again and rotate its secret',
      );
  }
  const notifyListeners = (): void => {
    for (const listener of listeners) listener();
  };

  return {
    find: (id: string): Webhook | null => webhooks.get(id) ?? null,
    /** Like `find`, but not a notification channel, whose URL must not be revealed. */
    findAlarmWebhook: (id: string): Webhook | null => {
      const webhook = webhooks.get(id);
      return webhook && !webhook.channel ? webhook : null;
    },
    /** Returns the webhooks and notification channels sorted by name. */
    list: (): readonly Webhook[] => [...webhooks.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    findByName: (name: string): Webhook | null =>
      [...webhooks.values()].find((webhook) => webhook.name === name) ?? null,
    create: async (webhook: Webhook): Promise<void> => {
      const columns = toWebhookColumns(webhook.id, webhook, seal) as Omit<Row, 'id'>;
      await events.transact(
        async (tx) => void (await tx.webhook.create({ data: { ...columns, id: webhook.id } })),
        () => void webhooks.set(webhook.id, webhook),
      );
      notifyListeners();
    },
    /**
     * Updates a webhook inside the write queue. `writeRelated` adds related writes to the same transaction.
     * @returns the updated webhook, or null if it no longer exists or `change` returned null.
     */
    change: async (
      id: string,
      change: (before: Webhook) => Partial<Omit<Webhook, 'id'>> | null,
      writeRelated: (tx: Transaction, emit: Emit, after: Webhook) => Promise<void> = async () => undefined,
    ): Promise<Webhook | null> => {
      const changed = await events.transact(
        async (tx, emit) => {
          const before = webhooks.get(id);
          const next = before && change(before);
          if (!before || !next) return null;
          const after = { ...before, ...next };
          const columns = toWebhookColumns(id, next, seal);
          tx.$sql.update('Webhook', id, columns);
          await writeRelated(tx, emit, after);
          return after;
        },
        (after) => after && void webhooks.set(id, after),
      );
      notifyListeners();
      return changed;
    },
    /** Removes a webhook and all its deliveries. */
    remove: async (id: string): Promise<void> => {
      await events.transact(
        async (tx) => {
          tx.$sql.run('DELETE FROM "WebhookDelivery" WHERE "webhookId" = ?', [id]);
          tx.$sql.run('DELETE FROM "Webhook" WHERE "id" = ?', [id]);
        },
        () => void webhooks.delete(id),
      );
      notifyListeners();
    },
    /** The listener is called after each change is written. */
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
