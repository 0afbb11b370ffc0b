// Stores the update of a webhook or notification channel, and drops the pending deliveries that it excludes.
import type { Clock } from '../../../../shared/clock.ts';
import type { Deliveries } from './deliveries.ts';
import type { Webhooks } from './registry.ts';
import type { Webhook } from './webhook.ts';

/** Null leaves a setting unchanged. */
type CommonUpdate = Pick<Webhook, 'clusters'> & {
  name: string | null;
  url: string | null;
  host: string | null;
  allClusters: boolean;
  enabled: boolean | null;
};

/** @param settings those that only webhooks, or only channels, have. */
export const saveWebhookUpdate = async (
  { webhooks, deliveries, clock }: { webhooks: Webhooks; deliveries: Deliveries; clock: Clock },
  id: string,
  { name, url, host, clusters, allClusters, enabled }: CommonUpdate,
  settings: Partial<Pick<Webhook, 'alarms' | 'changes' | 'channel'>>,
): Promise<void> => {
  const now = clock.now();
  await webhooks.change(
    id,
    ({ disabled }) => ({
      ...settings,
      ...(name !== null && { name }),
      ...(url !== null && host !== null && { url, host, failingSince: null }),
      ...((clusters || allClusters) && { clusters }),
      ...(enabled === true && { disabled: null, failingSince: null }),
      ...(enabled === false && { disabled: disabled ?? { at: now, reason: 'BY_OPERATOR' as const } }),
    }),
    async (tx, _, after) => {
      if (after.disabled) deliveries.failPending(tx, id, now);
      // From now on, a caller who is limited to these clusters may change the URL, so deliveries about
      // other clusters are dropped.
      else if (clusters) deliveries.failPendingOutside(tx, id, clusters, now);
    },
  );
};
