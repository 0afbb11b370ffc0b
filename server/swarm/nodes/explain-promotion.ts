// Explains a promotion that the versions of the engines prevent.
import { alwaysOffersAlpn } from '../../hosts/preflight/engine-faults.ts';
import { Failure } from '../../platform/failure.ts';
import { formatNames } from '../../platform/format-names.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { isRaftMember } from '../clusters/health/quorum.ts';

/**
 * Engine 28 gets no manager's certificate from a manager that does not offer ALPN. The engine reports that only in its
 * log, so the cause is not certain. Returns any other error unchanged.
 */
export const explainPromotionError = (error: unknown, cluster: Cluster | null, nodeId: string): unknown => {
  const node = cluster?.nodes.get(nodeId);
  if (!cluster || !node || !(error instanceof Failure) || error.code !== 'NOT_OBSERVED') return error;
  const managers = [...cluster.nodes.values()].filter(isRaftMember);
  if (
    !alwaysOffersAlpn(node.engineVersion) ||
    managers.some(({ engineVersion }) => alwaysOffersAlpn(engineVersion))
  )
    return error;
  const names = formatNames(managers.map(({ hostname }) => hostname));
  return new Failure(
    error.code,
    `${node.hostname} has not become a manager. The likely cause is that Engine 28 and later get no certificate from an older manager that has renewed its own`,
    `restart or upgrade Docker on ${names} and then on ${node.hostname}, one at a time, and repeat the promotion. A restart of Docker restarts its tasks`,
  );
};
