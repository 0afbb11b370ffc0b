// Pings a dead man's switch, which raises the alarm that a stopped or stuck server cannot send itself.

import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import { isSuccessStatus } from '../webhooks/delivery.ts';
import { createPost } from '../webhooks/post.ts';

const intervalMs = 60_000;

/** @param isHealthy no ping is sent while it returns false, rejects or hangs. */
export const startHeartbeat = ({
  settings: { heartbeatUrl: url, webhookSeconds, webhookLinkLocal },
  isHealthy,
  clock,
  log,
}: Pick<Platform, 'clock' | 'log'> & {
  settings: { heartbeatUrl: string | null; webhookSeconds: number; webhookLinkLocal: boolean };
  isHealthy: () => Promise<boolean>;
}): { stop(): Promise<void> } => {
  const loop = createLoop({
    intervalMs,
    onError: (err) => log.error({ err }, 'the heartbeat could not be sent'),
    clock,
  });
  // Every such service accepts GET, and some accept nothing else.
  const send = createPost({
    method: 'GET',
    timeoutMs: webhookSeconds * 1_000,
    linkLocalAllowed: webhookLinkLocal,
  });
  let wasAccepted = true;
  const ping = async (address: string): Promise<void> => {
    if (!(await isHealthy().catch(() => false))) return;
    const { status, error } = await send(address, { 'user-agent': 'Skep' }, '', loop.signal);
    // The address is a secret, so it is not logged.
    if (wasAccepted && !isSuccessStatus(status))
      log.warn({ status, error }, 'the heartbeat was not accepted');
    wasAccepted = isSuccessStatus(status);
  };
  if (url !== null) loop.start(() => ping(url));
  return loop;
};
