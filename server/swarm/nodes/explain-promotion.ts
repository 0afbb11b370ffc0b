// Explains a promotion that the versions of the engines prevent.
import { alwaysOffersAlpn } from '../../hosts/preflight/engine-faults.ts';
import { Failure } from '../../platform/failure.ts';
import { formatNames } from '../../platform/format-names.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { getCurrentQuorum } from '../clusters/health/quorum.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { isAutolocked } from '../clusters/settings.ts';

/**
 * Engine 28 gets no manager's certificate from a manager that does not offer ALPN. The engine reports that only in its
 * log, so the cause is not certain.
 */
export const explainPromotionTimeout = (cluster: Cluster | null, node: NodeObservation): Failure | null => {
  if (!cluster || !alwaysOffersAlpn(node.engineVersion)) return null;
  const managers = [...cluster.nodes.values()].filter(({ managerStatus }) => managerStatus);
  if (managers.some(({ engineVersion }) => alwaysOffersAlpn(engineVersion))) return null;
  const names = formatNames(managers.map(({ hostname }) => hostname));
  const risks = ['A restart of Docker restarts its tasks'];
  if (getCurrentQuorum(managers).tolerates < 1)
    risks.push('The swarm has no quorum while a manager restarts');
  if (isAutolocked(cluster.swarm?.spec)) risks.push('A restarted manager needs the unlock key');
  return new Failure(
    'NOT_OBSERVED',
    `${node.hostname} has not become a manager. The likely cause is that Engine 28 and later get no certificate from an older manager that has renewed its own`,
    `restart or upgrade Docker on ${names} and then on ${node.hostname}, one at a time, and repeat the promotion. ${risks.join('. ')}`,
  );
};
