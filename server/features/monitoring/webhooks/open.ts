// Creates the webhook subsystem. Its services are created before the operations exist; the alarm watcher
// starts afterwards.

import type { AuditDeps } from '../../../audit/deps.ts';
import type { ServerIdentity } from '../../../hosts/agents/server-identity.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { createSeal } from '../../../platform/seal.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { NodeHistory } from '../../../swarm/nodes/history.ts';
import { createWebhookSender, type SendToChannel } from './deliver.ts';
import { createDeliveries } from './deliveries.ts';
import { createChangeFollower } from './follow-changes.ts';
import type { AlarmStateDeps } from './from-state.ts';
import { createPost, type PostOptions } from './post.ts';
import { createWebhooks } from './registry.ts';
import { type AlarmWatcher, createAlarmWatcher } from './watch.ts';

/** The settings from `server/config/config.ts`. */
export type WebhookSettings = {
  consoleUrl: string | null;
  webhookGraceSeconds: number;
  webhookRetrySeconds: readonly number[];
  webhookSeconds: number;
  webhookDisableHours: number;
  webhookLinkLocal: boolean;
};

type Deps = AuditDeps & {
  identity: ServerIdentity;
  hosts: Hosts;
  clusters: Clusters;
  nodeHistory: NodeHistory;
  settings: WebhookSettings;
  createSendToChannel: (options: PostOptions) => SendToChannel;
};

export const openWebhooks = async ({ identity, settings, createSendToChannel, ...deps }: Deps) => {
  const seal = createSeal(identity.derive('webhooks'));
  const webhooks = await createWebhooks({ ...deps, seal });
  const consoleUrl = settings.consoleUrl?.replace(/\/$/, '') ?? null;
  const deliveries = createDeliveries({ ...deps, webhooks, consoleUrl });
  const linkLocalAllowed = settings.webhookLinkLocal;
  const postOptions = { timeoutMs: settings.webhookSeconds * 1_000, linkLocalAllowed };
  const deliver = createWebhookSender({
    ...deps,
    webhooks,
    deliveries,
    post: createPost(postOptions),
    sendToChannel: createSendToChannel(postOptions),
    retrySeconds: settings.webhookRetrySeconds,
    disableAfterMs: settings.webhookDisableHours * 3_600_000,
  });
  const changeFollower = await createChangeFollower({ ...deps, webhooks, deliveries, deliver, consoleUrl });
  let alarmWatcher: AlarmWatcher | null = null;
  return {
    webhooks,
    deliveries,
    deliver,
    changeFollower,
    seal,
    linkLocalAllowed,
    /** Reports whether the latest change could be written to the audit log. */
    onAuditWrite: (succeeded: boolean): void => alarmWatcher?.onAuditWrite(succeeded),
    /** Starts watching for alarms. */
    watch: async (sources: Omit<AlarmStateDeps, 'names' | 'sql'>): Promise<void> => {
      const graceMs = settings.webhookGraceSeconds * 1_000;
      alarmWatcher = await createAlarmWatcher({ ...deps, deliveries, sources, graceMs, deliver });
    },
    /** Resolves when the watchers and the sender have stopped. */
    stop: async (): Promise<void> =>
      void (await Promise.all([alarmWatcher?.stop(), changeFollower.stop(), deliver.stop()])),
  };
};
