// Gives the order to hold pins to every manager's agent that lacks it, in each cluster that has a pin.

import { computeRetryDelayMs } from '../../../../shared/retry-delay.ts';
import { isPinLabel } from '../../../../shared/service-pins.ts';
import { protectionActor } from '../../../audit/actor.ts';
import type { Operations } from '../../../operations/operations.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { hasPinHoldOrder, listPinHoldHosts } from '../../../swarm/services/data/pins/hold-support.ts';
import type { FeatureDeps, Stop } from '../../deps.ts';

const intervalMs = 30_000;
const minIntervalMs = 200;
/** Each failed operation is in the audit log, so the retries become rare. */
const retryDelays = { firstMs: 15_000, maxMs: 3_600_000 };
const reason = 'a pinned service must not start while its old task runs';

export const startPinHoldOrders = (deps: FeatureDeps & { operations: () => Operations }): Stop => {
  const { clusters, hosts, agentConnections, pins, clock, log } = deps;
  const onError = (err: unknown): void => log.warn({ err }, 'the order to hold pins was not given');
  const loop = createLoop({ intervalMs, minIntervalMs, onError, clock });
  /** By host id. An agent that connects again is tried at once. */
  const retries = new Map<string, { atMs: number; count: number }>();

  /** A server that was installed again finds the labels, but has no records. */
  const hasPins = ({ id, nodes }: Cluster): boolean =>
    pins.list(id).length > 0 ||
    [...nodes.values()].some(({ labels }) => Object.keys(labels).some(isPinLabel));

  const orderCluster = async (cluster: Cluster): Promise<void> => {
    if (!cluster.adoptedAt || cluster.dissolvedAt || cluster.split || !hasPins(cluster)) return;
    const hostIds = listPinHoldHosts(hosts, cluster)
      .filter((host) => !hasPinHoldOrder(host) && agentConnections.get(host.id)?.isEngineResponding)
      .map(({ id }) => id)
      .filter((id) => (retries.get(id)?.atMs ?? 0) <= clock.monotonicMs());
    const isOpen = deps
      .operations()
      .listOpen()
      .some(({ action, clusterId }) => action === 'orderPinHolds' && clusterId === cluster.id);
    if (hostIds.length === 0 || isOpen) return;
    for (const id of hostIds) {
      const count = retries.get(id)?.count ?? 0;
      retries.set(id, {
        atMs: clock.monotonicMs() + computeRetryDelayMs(retryDelays, count),
        count: count + 1,
      });
    }
    const requester = { actor: protectionActor, requestId: uuidv7(), sourceAddress: null };
    const input = { cluster: cluster.id, hosts: hostIds, reason, waitSeconds: 0 };
    await deps.operations().perform(requester, 'orderPinHolds', input).catch(ignoreFailure);
  };

  const wake = (): void => {
    if (clusters.list().some(({ id }) => pins.list(id).length > 0)) loop.wake();
  };
  hosts.onChange((host, before) => {
    if (!host.report?.swarm?.controlAvailable) return;
    if (host.status !== before?.status || hasPinHoldOrder(host)) retries.delete(host.id);
    wake();
  });
  clusters.onChange(wake);
  const unsubscribe = pins.onChange(wake);
  loop.start(async () => {
    for (const cluster of clusters.list()) await orderCluster(cluster);
  });
  return () => {
    unsubscribe();
    return loop.stop();
  };
};
