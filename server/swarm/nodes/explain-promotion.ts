// Explains a promotion that is slow or does not finish: by the error of the node's engine, or by the versions of the engines.
import type { Clock } from '../../../shared/clock.ts';
import { formatNames } from '../../../shared/format-names.ts';
import type { Host } from '../../hosts/host.ts';
import { alwaysOffersAlpn } from '../../hosts/preflight/engine-faults.ts';
import { Failure, remedyFromSteps } from '../../platform/failure.ts';
import { viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { getCurrentQuorum } from '../clusters/health/quorum.ts';
import { findLostJoinAddress, getSwarmErrorRemedy } from '../clusters/health/swarm-errors.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { isAutolocked } from '../clusters/settings.ts';
import type { ObserveHooks } from './write-node.ts';

/** A promotion that takes longer gets an explanation. */
export const slowPromotionMs = 5_000;
/** Longer than an engine needs to get past a mere change of leader, when it retries after 0.2, 0.4, … 6.4 seconds. */
const stuckMs = 15_000;
/** An engine that has failed for long retries only every 30 seconds, so its error can outlast the cause. */
const retryPauseMs = 30_000;

export const explainPromotionDelay: ObserveHooks['explainDelay'] = ({ status, managerStatus }, waitedMs) => {
  if (waitedMs < slowPromotionMs) return null;
  return managerStatus === null
    ? `not in the raft group yet, and ${status.state}; after a recent demotion this takes about 30 seconds`
    : `in the raft group, but ${managerStatus.reachability} for the others`;
};

const isManagerFailing = (host: Host | null): boolean =>
  /can't initialize raft node|failed to listen on remote API/.test(host?.report?.swarm?.error ?? '');

const toStuckFailure = (host: Host, cluster: Cluster | null): Failure => {
  const joinAddress = findLostJoinAddress(host, cluster);
  if (joinAddress)
    return new Failure(
      'PROMOTION_STUCK',
      `the engine of ${host.name} joined the swarm through ${joinAddress}, which is no longer a manager, and cannot reach the raft group any other way`,
      `promote the node at ${joinAddress}; ${host.name} then follows within 30 seconds. Restarting its engine does not help now. If the former manager is gone, ${host.name} must join again. To see how, run: skep problems`,
    );
  const { reason, repair } = getSwarmErrorRemedy(host, cluster);
  return new Failure(
    'PROMOTION_STUCK',
    `${host.name} is down: ${reason}`,
    remedyFromSteps([repair ?? viewStep('See what it needs', skep.listProblems())]),
  );
};

/** @returns a function that returns PROMOTION_STUCK once the engine has kept failing to start its manager. */
export const watchForStuckPromotion = (
  { hosts, clusters }: Pick<ClusterDeps, 'hosts' | 'clusters'>,
  clock: Clock,
  clusterId: string,
  nodeId: string,
): (() => Failure | null) => {
  const initial = hosts.findByMember(nodeId);
  let deadlineMs = clock.monotonicMs() + stuckMs + (isManagerFailing(initial) ? retryPauseMs : 0);
  return () => {
    const host = initial && hosts.find(initial.id);
    if (!isManagerFailing(host)) deadlineMs = clock.monotonicMs() + stuckMs;
    return host && clock.monotonicMs() >= deadlineMs ? toStuckFailure(host, clusters.find(clusterId)) : null;
  };
};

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
