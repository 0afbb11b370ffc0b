// The parts of this slice, put together: what is made before the one door, and the watch that begins when it is open.

import type { Audited } from '../../audit/audited.ts';
import type { ServerIdentity } from '../../hosts/agents/server-identity.ts';
import { createSeal } from '../../platform/seal.ts';
import { createDeliver } from './deliver.ts';
import { createDeliveries } from './deliveries.ts';
import type { World } from './from-state.ts';
import { createPost } from './post.ts';
import { createWebhooks } from './registry.ts';
import { createWatchAlarms, type WatchAlarms } from './watch.ts';

/** As `server/config/config.ts` has them. */
export type WebhookSettings = {
  consoleUrl: string | null;
  webhookGraceSeconds: number;
  webhookRetrySeconds: readonly number[];
  webhookSeconds: number;
  webhookDisableHours: number;
  webhookLinkLocal: boolean;
};

export const openWebhooks = async ({
  db,
  events,
  audit,
  identity,
  settings,
  clock,
  log,
}: Audited & {
  identity: ServerIdentity;
  settings: WebhookSettings;
}) => {
  const seal = createSeal(identity.derive('webhooks'));
  const webhooks = await createWebhooks({ db, events, seal, log });
  const consoleUrl = settings.consoleUrl?.replace(/\/$/, '') ?? null;
  const deliveries = createDeliveries({ db, webhooks, consoleUrl, clock });
  const linkLocalAllowed = settings.webhookLinkLocal;
  const deliver = createDeliver({
    webhooks,
    deliveries,
    post: createPost({ timeoutMs: settings.webhookSeconds * 1_000, linkLocalAllowed }),
    audit,
    retrySeconds: settings.webhookRetrySeconds,
    disableAfterMs: settings.webhookDisableHours * 3_600_000,
    clock,
    log,
  });
  let watching: WatchAlarms | null = null;
  return {
    webhooks,
    deliveries,
    deliver,
    seal,
    linkLocalAllowed,
    /** An act could not be put on record, or one could again. */
    onAuditWrite: (could: boolean): void => watching?.onAuditWrite(could),
    /** Begins to look for alarms. */
    watch: async (world: Omit<World, 'names' | 'sql'>): Promise<void> => {
      const graceMs = settings.webhookGraceSeconds * 1_000;
      watching = await createWatchAlarms({ db, events, deliveries, world, graceMs, deliver, clock, log });
    },
    /** Resolves when nothing of it is under way any more. */
    stop: async (): Promise<void> => void (await Promise.all([watching?.stop(), deliver.stop()])),
  };
};
