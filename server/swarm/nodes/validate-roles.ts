// Validates role changes. It combines the pure rules with what they cannot know: which agents are connected,
// through which address each node joined, and which ports are open.

import type { ValidationResult } from '../../operations/action.ts';
import type { Guard } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { getQuorumAfterPromotion, isRaftMember } from '../clusters/health/quorum.ts';
import type { Managers } from '../clusters/managers/managers.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { NodeUpdater } from './change.ts';
import { planPromotionOrder, type ReadJoinAddresses, warnAboutJoinAddresses } from './join-addresses.ts';
import { checkManagerAddresses, toPromotedManager, warnAboutMissingManagers } from './new-managers.ts';
import type { NodesPlan } from './plan.ts';
import { checkPromotionPorts, type PromotionPortDeps } from './promotion-port.ts';
import { checkDemotionRules, checkPromotionRules } from './role-rules.ts';

type Deps = { clusters: Clusters; managers: Managers; joinAddresses: ReadJoinAddresses };

/** Applies role-rules.ts, and checks that each engine and the raft group can reach each other. */
export const validatePromotion = async (
  deps: Pick<Deps, 'joinAddresses'> & PromotionPortDeps,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<Required<ValidationResult>> => {
  const { joinAddresses, hosts } = deps;
  const result = checkPromotionRules(nodes, targets);
  const { stranded } = planPromotionOrder(nodes, targets, await joinAddresses());
  const guards: Guard[] = stranded.map(({ node, address }) => ({
    guard: 'JOIN_ADDRESS_GONE',
    message: `${node.hostname} joined the swarm through ${address}, where no manager is now. Its engine could not reach the raft group, and the node would go Down. Promote the node at that address first, or restart the engine of ${node.hostname} and override this safety check`,
    title: `${node.hostname} could not reach the other managers, and would go Down`,
    subjects: [nodeSubject(node, `joined the swarm through ${address}, where no manager is now`)],
    nextSteps: [
      nextStep(`Promote the node at ${address} first`),
      nextStep(`Or restart the engine of ${node.hostname}, and override this check`),
    ],
  }));
  const added = targets.filter((node) => !isRaftMember(node)).map((node) => toPromotedManager(hosts, node));
  const after = getQuorumAfterPromotion(nodes, new Set(targets.map(({ id }) => id)));
  const ports = await checkPromotionPorts(deps, nodes, targets);
  return {
    ...result,
    guards: [...result.guards, ...checkManagerAddresses(hosts, nodes, added), ...guards, ...ports.guards],
    warnings: [
      ...warnAboutMissingManagers(hosts, nodes, added, after),
      ...result.warnings,
      ...ports.warnings,
    ],
  };
};

/** Whether a remaining manager has a connected agent, through which Skep can observe the outcome. */
const hasRemainingAgent = (managers: Managers, cluster: Cluster, leaving: readonly string[]): boolean =>
  managers.listConnected(cluster).some(({ report }) => !leaving.includes(report?.swarm?.nodeId ?? ''));

/**
 * After a restart, agents reconnect one by one, and a demotion resumes once a remaining manager's agent is
 * connected. If no manager would remain, there is nothing to wait for, and validation reports the error.
 */
export const isDemotionReachable = async (
  { clusters, managers, change }: Pick<Deps, 'clusters' | 'managers'> & { change: NodeUpdater },
  { clusterId, nodeIds }: NodesPlan,
): Promise<boolean> => {
  const cluster = clusters.find(clusterId);
  if (!cluster) return false;
  const othersStay = [...cluster.nodes.values()].some(
    (node) => isRaftMember(node) && !nodeIds.includes(node.id),
  );
  return (!othersStay || hasRemainingAgent(managers, cluster, nodeIds)) && change.isReachable(clusterId);
};

/** Applies role-rules.ts, warns about other affected nodes, and checks that Skep can observe the outcome. */
export const validateDemotion = async (
  { clusters, managers, joinAddresses }: Deps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<Required<ValidationResult>> => {
  const result = checkDemotionRules(nodes, targets);
  const leaving = targets.filter(isRaftMember);
  const cluster = clusters.find(clusterId);
  if (leaving.length === 0 || !cluster) return result;
  const ids = leaving.map(({ id }) => id);
  await managers.whenReconnected(cluster, ids);
  if (!hasRemainingAgent(managers, cluster, ids))
    throw new Failure(
      'NO_OTHER_AGENT',
      'none of the remaining managers has a connected agent, so Skep could not check or undo the change',
      'start the agent of another manager first',
    );
  return {
    ...result,
    warnings: [...result.warnings, ...warnAboutJoinAddresses(nodes, leaving, await joinAddresses())],
  };
};
