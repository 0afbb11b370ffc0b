// Creates services, networks, secrets and configs that have events, as setup for tests of all subscriptions.

import { createManualSource } from './git/manual-source.ts';
import { createPerform } from './perform.ts';
import { subscribeSse } from './sse.ts';
import type { System } from './system.ts';
import { until } from './until.ts';

const feeds = ['serviceChanged', 'networkChanged', 'secretChanged', 'configChanged'];

/**
 * Creates one object of each kind until every feed has emitted an event. Objects that exist at the first read
 * of a cluster produce no event, and the time of that read is not exposed.
 * @param after the cursor from which later subscribers start.
 */
export const createObjectsWithEvents = async (
  { server }: Pick<System, 'server'>,
  cluster: string,
  after: string,
): Promise<void> => {
  const perform = createPerform(server.url, server.adminKey);
  const streams = feeds.map((feed) =>
    subscribeSse(
      server.url,
      server.adminKey,
      `subscription($after: String, $cluster: ID) { ${feed}(after: $after, cluster: $cluster) { cursor } }`,
      { after, cluster },
    ),
  );
  let attempts = 0;
  await until(async () => {
    if (streams.every(({ received }) => received.length > 0)) return true;
    attempts += 1;
    const input = { cluster, name: `reported-${attempts}` };
    await perform('createSecret', { ...input, value: 'v' });
    await perform('createConfig', { ...input, value: 'v' });
    await perform('createNetwork', input);
    await perform('createService', { ...input, image: 'bb:1', replicas: 0, endpointMode: 'DNSRR' });
    return false;
  }, 'each feed has reported something');
  for (const stream of streams) stream.stop();
  await createManualSource(perform, cluster, 'followed');
};
