// Checks that the hosts keep nothing of the old swarm that would conflict with the new services.
import type { Network } from '../../../../protocol/results/networks.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { getWritableCluster } from '../../../swarm/clusters/find.ts';
import { queryWithFailover } from '../../../swarm/clusters/managers/query-manager.ts';
import type { RebuildContext } from './context.ts';
import type { RebuildDeps } from './deps.ts';
import type { RebuildOptions } from './input.ts';

/** An engine removes the networks of its tasks a few seconds after it has left. */
const networkRemovalTimeoutMs = 20_000;

type StaleNetworks = { hostname: string; names: string[] };

/** An engine reports that it has left before it has removed its containers. */
export const checkOldTasksEnded = async (
  { commands }: RebuildDeps,
  { machines, lost }: RebuildContext,
): Promise<void> => {
  const oldIds = new Set<string | null>(lost.services.map(({ id }) => id));
  const checks = machines.map(async ({ host, name, state }) => {
    const refuse = (detail: string): Failure =>
      new Failure(
        'BUSY',
        `${name} ${detail}, so services would run twice`,
        'stop it there, then run the command again',
      );
    if (state === 'MEMBER') throw refuse('is still in the old swarm');
    if (state === 'SILENT' || host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadVolumes'))
      return;
    const { volumes } = await commands.read(host.id, { kind: 'ReadVolumes' });
    const container = volumes
      .flatMap(({ containers }) => containers)
      .find(({ serviceId, isRunning }) => isRunning && oldIds.has(serviceId));
    if (container) throw refuse(`still runs the container ${container.name}`);
  });
  await Promise.all(checks);
};

const listStaleNetworks = async (
  { commands }: RebuildDeps,
  { nodes, lost, current }: RebuildContext,
): Promise<StaleNetworks[]> => {
  const currentIds = new Set(current.networks.map(({ id }) => id));
  const old = lost.networks.filter(({ id, driver }) => driver === 'overlay' && !currentIds.has(id));
  const networks = old.map(({ id }) => id);
  const reads = nodes.map(async ({ host, hostname }): Promise<StaleNetworks[]> => {
    if (host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadLocalResources')) return [];
    const found = await commands
      .read(host.id, { kind: 'ReadLocalResources', volumes: [], paths: [], images: [], networks })
      .catch(ignoreFailure);
    const names = old.filter(({ id }) => found?.networks?.includes(id)).map(({ name }) => name);
    return names.length > 0 ? [{ hostname, names }] : [];
  });
  return (await Promise.all(reads)).flat();
};

/**
 * If two tasks remove a shared network at once, one of them can fail and skip its other networks (moby
 * daemon/cluster/executor/container/adapter.go, removeNetworks). Such a network keeps its name and VXLAN id, which
 * the new swarm assigns again. The Engine API cannot remove it, but a restart of the engine does.
 */
const waitUntilRemoved = async (
  waiter: Parameters<typeof waitFor>[0],
  listStale: () => Promise<StaleNetworks[]>,
): Promise<void> => {
  let stale: StaleNetworks[] = [];
  const poll = async (): Promise<true | null> => {
    stale = await listStale();
    return stale.length === 0 || null;
  };
  if (await waitFor(waiter, poll, { timeoutMs: networkRemovalTimeoutMs, intervalMs: 1_000 })) return;
  const places = stale.flatMap(({ hostname, names }) => names.map((name) => `${name} on ${hostname}`));
  throw new Failure(
    'STALE_NETWORK',
    `Docker has kept networks of the old swarm, which would block new tasks: ${formatNames(places)}`,
    `restart Docker on ${stale.map(({ hostname }) => hostname).join(', ')} (systemctl restart docker), then run the command again`,
  );
};

/** @throws Failure STALE_NETWORK */
export const waitForOldNetworksRemoved = (
  deps: RebuildDeps,
  run: Run,
  context: RebuildContext,
): Promise<void> => waitUntilRemoved(run, () => listStaleNetworks(deps, context));

/**
 * A manager that was in the old swarm lists its leftover networks among those of the new one, so a plan would take them
 * for restored (moby daemon/server/router/network/network_routes.go).
 * @throws Failure STALE_NETWORK, or if the new cluster cannot be read or changed.
 */
export const waitForOldNetworksUnlisted = async (
  deps: RebuildDeps,
  options: RebuildOptions,
): Promise<void> => {
  const into = getWritableCluster(deps, options.into);
  const old = await deps.lastKnown.listObjects<Network>(options.cluster, 'NETWORK');
  // A rebuild never creates the ingress network.
  const oldIds = new Set(old.filter(({ ingress }) => !ingress).map(({ id }) => id));
  await waitUntilRemoved(deps, () =>
    queryWithFailover(deps, into.id, 'ReadNetworks', async (host) => {
      const { networks } = await deps.commands.read(host.id, { kind: 'ReadNetworks', withoutServices: true });
      const names = networks.filter(({ id }) => oldIds.has(id)).map(({ name }) => name);
      return names.length > 0 ? [{ hostname: host.report?.hostname ?? host.name, names }] : [];
    }),
  );
};
