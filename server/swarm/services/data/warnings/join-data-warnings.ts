// Warns before a join lets a waiting service start without its data.
import type { Warning } from '../../../../operations/operation.ts';
import { requireCluster } from '../../../clusters/find.ts';
import { predictNode } from '../../../membership/join/future-node.ts';
import type { JoinPlan } from '../../../membership/join/join-plan.ts';
import type { JoiningHost } from '../../../membership/join/join-ports.ts';
import { type EmptyStartWarningDeps, warnAboutEmptyStarts } from './empty-start-warnings.ts';

/** @param joining the hosts that are not members yet. */
export const warnAboutJoinData = (
  deps: EmptyStartWarningDeps,
  { cluster, hosts, role, availability }: JoinPlan,
  joining: readonly JoiningHost[],
): Promise<Warning[]> => {
  const requests = new Map(hosts.map((requested) => [requested.host, requested]));
  const arrivals = joining.flatMap(({ host }) => {
    const { labels = [], kept = 'ACTIVE' } = requests.get(host.id) ?? {};
    return (availability ?? kept) === 'ACTIVE' ? [{ host, node: predictNode(host, { role, labels }) }] : [];
  });
  return warnAboutEmptyStarts(deps, requireCluster(deps.clusters, cluster), arrivals);
};
