// What a change of roles is weighed by: the rules, and what they cannot know, who is connected and who joined where.

import type { ValidationResult } from '../../operations/action.ts';
import type { Guard } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { isRaftMember } from '../clusters/health/quorum.ts';
import type { Managers } from '../clusters/managers/managers.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { NodeUpdater } from './change.ts';
import { planPromotionOrder, type ReadJoinAddresses, warnAboutJoinAddresses } from './join-addresses.ts';
import type { NodesPlan } from './plan.ts';
import { checkDemotionRules, checkPromotionRules } from './role-rules.ts';

type Deps = { clusters: Clusters; managers: Managers; joinAddresses: ReadJoinAddresses };

/** The whole rule for promotions: role-rules.ts, and whether each engine has a way into the raft group. */
export const weighPromotion = async (
  { joinAddresses }: Pick<Deps, 'joinAddresses'>,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<Required<ValidationResult>> => {
  const verdict = checkPromotionRules(nodes, targets);
  const { stranded } = planPromotionOrder(nodes, targets, await joinAddresses());
  const guards: Guard[] = stranded.map(({ node, address }) => ({
    guard: 'JOIN_ADDRESS_GONE',
    message: `${node.hostname} joined the swarm through ${address}, where no manager is now. Its engine could not reach the raft group, and the node would go Down. Promote the node at that address first, or restart the engine of ${node.hostname} and override this guard`,
  }));
  return { ...verdict, guards: [...verdict.guards, ...guards] };
};

/** Whether the agent of a manager that stays is connected: through it Skep sees how it ends. */
const isSeenWithout = (managers: Managers, cluster: Cluster, leaving: readonly string[]): boolean =>
  managers.listConnected(cluster).some(({ report }) => !leaving.includes(report?.swarm?.nodeId ?? ''));

/**
 * After a restart agents come back one by one: a demotion is gone on with when one of those that stay is there. Where no
 * manager would stay there is nobody to wait for, and the judgement says so.
 */
export const demotionReachable = async (
  { clusters, managers, change }: Pick<Deps, 'clusters' | 'managers'> & { change: NodeUpdater },
  { clusterId, nodeIds }: NodesPlan,
): Promise<boolean> => {
  const cluster = clusters.find(clusterId);
  if (!cluster) return false;
  const othersStay = [...cluster.nodes.values()].some(
    (node) => isRaftMember(node) && !nodeIds.includes(node.id),
  );
  return (!othersStay || isSeenWithout(managers, cluster, nodeIds)) && change.isReachable(clusterId);
};

/** The whole rule for demotions: role-rules.ts, who else loses by it, and whether Skep could see how it ends. */
export const weighDemotion = async (
  { clusters, managers, joinAddresses }: Deps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<Required<ValidationResult>> => {
  const verdict = checkDemotionRules(nodes, targets);
  const leaving = targets.filter(isRaftMember);
  const cluster = clusters.find(clusterId);
  if (leaving.length === 0 || !cluster) return verdict;
  const ids = leaving.map(({ id }) => id);
  if (!isSeenWithout(managers, cluster, ids))
    throw new Failure(
      'NO_OTHER_AGENT',
      'none of the remaining managers has a connected agent, so Skep could not check or undo the change',
      'start the agent of another manager first',
    );
  return {
    ...verdict,
    warnings: [...verdict.warnings, ...warnAboutJoinAddresses(nodes, leaving, await joinAddresses())],
  };
};
