// Finds the way out for a cluster whose managers need attention: what is wrong, and the steps that end it. The
// cluster's advice, its problem and the refusals of changes all print these steps.

import { formatNames, joinNames } from '../../../../shared/format-names.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type Remedy, remedyFromSteps } from '../../../platform/failure.ts';
import { formatNextStep, type NextStep, nextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, getClusterQuorum, getClusterState, type Split } from '../cluster.ts';
import { isAutolocked } from '../settings.ts';
import { diagnoseNode } from './diagnose-node.ts';
import { findAddressChange } from './host-faults.ts';
import { listUnlockSteps } from './locked-managers.ts';
import {
  areAllLost,
  canRegainQuorum,
  findOfflineMajority,
  hasSwarmError,
  isGossiping,
  isRecoverable,
  listManagers,
  listManagersOutsideRaft,
  mayBeWorking,
  type ObservedManager,
} from './manager-states.ts';
import type { HealthCause } from './node-health.ts';
import {
  getNodeRemedy,
  type NodeRemedy,
  remedyStoppedFormerManager,
  startAgentStep,
} from './node-remedies.ts';
import { computeQuorum, getQuorumAdvice, isReachable, type Quorum } from './quorum.ts';
import {
  checkServerNetworkStep,
  findServerLinkState,
  hasLostAllAgents,
  listExpectedHosts,
} from './server-link.ts';
import { mapDisplacedManagers } from './shared-addresses.ts';
import { getSwarmErrorRemedy } from './swarm-errors.ts';

export type Advice = {
  /** What is wrong, in one sentence. */
  cause: string;
  /** These repair the cluster, and lose nothing. */
  steps: readonly NextStep[];
  /** These give managers up. Each says when it applies. */
  alternatives: readonly NextStep[];
};

const formatSteps = ({ steps, alternatives }: Advice): string[] =>
  [...steps, ...alternatives].map(formatNextStep);

export const formatAdvice = (advice: Advice): string => [advice.cause, ...formatSteps(advice)].join('. ');

const listUp = (managers: readonly ObservedManager[]): ObservedManager[] =>
  managers.filter(({ state }) => state === 'UP');

const formatUpCount = (managers: readonly ObservedManager[]): string => {
  const up = listUp(managers);
  return up.length === 0
    ? 'no manager responds'
    : `${up.length} of ${managers.length} managers ${up.length === 1 ? 'is' : 'are'} up (${joinNames(up)})`;
};

type MissingManager = ObservedManager & NodeRemedy;

const explainManager = (cluster: Cluster, hosts: Hosts, manager: ObservedManager): MissingManager => {
  const { node, fault, state } = manager;
  const diagnosed = diagnoseNode(cluster, node, hosts).cause;
  // The cluster's own state says nothing about this manager.
  const isAboutCluster =
    diagnosed === null || diagnosed === 'NO_QUORUM' || diagnosed === 'CLUSTER_UNREACHABLE';
  const ownCause: HealthCause =
    fault === 'NO_AGENT' ? 'MISSING' : state === 'NOT_MANAGER' ? 'NOT_MANAGER' : 'ADDRESS_CHANGED';
  const remedy = getNodeRemedy(cluster, node, hosts, isAboutCluster ? ownCause : diagnosed);
  if (diagnosed !== 'AGENT_SILENT' || !isGossiping(cluster, hosts, manager)) return { ...manager, ...remedy };
  const text = `Start the agent on ${manager.name}. Other nodes still hear from its engine`;
  return { ...manager, reason: remedy.reason, next: { ...startAgentStep(manager.name), text } };
};

const formatReasons = (missing: readonly MissingManager[]): string =>
  missing.map(({ name, reason }) => `${name} (${reason})`).join(', ');

/** One command unlocks all locked managers. */
const listRepairSteps = (cluster: Cluster, missing: readonly MissingManager[]): NextStep[] => {
  const locked = missing.filter(({ state }) => state === 'LOCKED');
  return [
    ...missing.filter(({ state }) => state !== 'LOCKED').map(({ next }) => next),
    ...(locked.length > 0 ? listUnlockSteps(cluster, locked) : []),
  ];
};

/** Covers the managers that a working cluster misses. */
const adviseOnMissingManagers = (
  cluster: Cluster,
  hosts: Hosts,
  managers: readonly ObservedManager[],
): Advice | null => {
  const displaced = mapDisplacedManagers(managers.map(({ node }) => node));
  const missing = managers
    .filter(({ node, state }) => node.managerStatus?.reachability === 'UNREACHABLE' || state === 'LOCKED')
    .map((manager): MissingManager => {
      const { name, node } = manager;
      const owner = displaced.get(node.id);
      if (owner && !findAddressChange(manager))
        return {
          ...manager,
          reason: `another manager, node ${owner.id}, has its address, so Docker lists it as reachable although it cannot vote`,
          next: viewStep(
            `To restore the fault tolerance, remove the old ${name}`,
            skep.decommission(node.id),
          ),
        };
      return explainManager(cluster, hosts, manager);
    });
  if (missing.length === 0) return null;
  return {
    cause: `${missing.length} of ${managers.length} managers ${missing.length === 1 ? 'is' : 'are'} missing: ${formatReasons(missing)}`,
    steps: listRepairSteps(cluster, missing),
    alternatives: missing.flatMap(({ alternative }) => alternative ?? []),
  };
};

/** Returns what is left to do if too few managers come back. */
const getLastResort = (cluster: Cluster, managers: readonly ObservedManager[]): NextStep => {
  const restoreOrRebuild = 'restore a copy of the swarm’s state, or rebuild the cluster in a new swarm';
  if (areAllLost(managers)) return nextStep(`If no manager comes back, ${restoreOrRebuild}`);
  const [survivor] = listUp(managers);
  if (!survivor || isAutolocked(cluster.swarm?.spec))
    return nextStep(
      `Autolock is on, so Docker cannot continue with one manager. If the others cannot come back, ${restoreOrRebuild}`,
    );
  return viewStep(
    `If the others cannot come back, continue with ${survivor.name} as the only manager. Its tasks restart`,
    skep.recoverCluster(cluster.name, survivor.name),
  );
};

/** Covers a cluster that cannot be changed. No manager can be removed or join again without a quorum. */
const adviseOnOutage = (
  cluster: Cluster,
  hosts: Hosts,
  managers: readonly ObservedManager[],
  heading: string,
): Advice => {
  const missing = managers
    .filter((manager) => manager.state !== 'UP' || findAddressChange(manager))
    .map((manager) => explainManager(cluster, hosts, manager));
  const mayRecover = (manager: ObservedManager): boolean =>
    isRecoverable(manager) ||
    (hasSwarmError(manager) &&
      manager.host !== null &&
      getSwarmErrorRemedy(manager.host, cluster).repair !== null);
  const repairable = missing.filter((manager) => manager.state !== 'GONE' || mayRecover(manager));
  const needsLastResort =
    (areAllLost(managers) || !canRegainQuorum(managers)) && !mayBeWorking(cluster, hosts, managers);
  return {
    cause: missing.length === 0 ? heading : `${heading}. Missing: ${formatReasons(missing)}`,
    steps: listRepairSteps(cluster, repairable),
    alternatives: needsLastResort ? [getLastResort(cluster, managers)] : [],
  };
};

const adviseOnLostQuorum = (cluster: Cluster, hosts: Hosts, managers: readonly ObservedManager[]): Advice => {
  const { needed } = computeQuorum(managers.length, 0);
  const up = listUp(managers);
  if (up.length < needed || up.some(findAddressChange))
    return adviseOnOutage(
      cluster,
      hosts,
      managers,
      `quorum is lost: ${formatUpCount(managers)}, and ${needed} ${needed === 1 ? 'is' : 'are'} needed`,
    );
  return {
    cause: `quorum is lost although ${formatUpCount(managers)} and only ${needed} are needed: they cannot reach each other`,
    steps: [nextStep('Repair the network between them (ports 2377 and 7946)')],
    alternatives: [],
  };
};

/**
 * Whether so many managers are known to be down that the rest is no majority. A manager without an agent may
 * be up. While the leader responds and reaches a manager, it may be only the agent that cannot reach that engine.
 */
const hasNoMajority = ({ readError }: Cluster, managers: readonly ObservedManager[]): boolean => {
  const mayVote = ({ state, node }: ObservedManager): boolean =>
    state === 'UP' || state === 'AGENT_AWAY' || (state === 'ENGINE_DOWN' && !readError && isReachable(node));
  return managers.filter(mayVote).length < computeQuorum(managers.length, 0).needed;
};

/** Covers a cluster in which no manager is known to be up. If that may be the server's fault, its network comes first. */
const adviseOnSilence = (cluster: Cluster, hosts: Hosts, managers: readonly ObservedManager[]): Advice => {
  const advice = adviseOnOutage(cluster, hosts, managers, formatUpCount(managers));
  const linkState = findServerLinkState(cluster, hosts);
  const hasLostAll = hasLostAllAgents(cluster, hosts);
  if (!hasLostAll && linkState !== 'UNCONFIRMED') return advice;
  const names = listExpectedHosts(cluster, hosts)
    .map(({ name }) => name)
    .sort();
  const addHostStep = viewStep(
    'If the machines are lost, connect a new host. The advice then shows how to bring the services back',
    skep.addHosts(),
  );
  return {
    cause: hasLostAll
      ? `all agents (${formatNames(names)}) have lost their connection to the server. The swarm itself may be working`
      : advice.cause,
    steps: [checkServerNetworkStep(cluster, hosts), ...advice.steps],
    alternatives: linkState === 'LOST' ? [addHostStep] : advice.alternatives,
  };
};

const adviseOnUnreachable = (
  cluster: Cluster,
  hosts: Hosts,
  managers: readonly ObservedManager[],
): Advice => {
  if (managers.length === 0)
    return {
      cause: 'Skep knows no manager of this cluster',
      steps: [viewStep('Install an agent on a manager', skep.addHosts())],
      alternatives: [],
    };
  if (listUp(managers).length === 0) return adviseOnSilence(cluster, hosts, managers);
  const heading = `the cluster cannot be read, although ${formatUpCount(managers)}`;
  const advice = adviseOnOutage(cluster, hosts, managers, heading);
  const waitStep = nextStep('Check the load of the managers, because their engines do not respond in time');
  // A recovery is refused until a manager has reported that it has no leader.
  return { ...advice, steps: advice.steps.length > 0 ? advice.steps : [waitStep], alternatives: [] };
};

/** Covers the nodes that were managers before a recovery. */
const adviseOnFormerManagers = (
  cluster: Cluster,
  former: readonly ObservedManager[],
  hosts: Hosts,
): Advice => {
  const steps: NextStep[] = [];
  const alternatives: NextStep[] = [];
  for (const { name, host, state, node } of former) {
    const isRunning = host && state !== 'GONE' && state !== 'AGENT_AWAY' && state !== 'ENGINE_DOWN';
    const { next, alternative } = isRunning
      ? getNodeRemedy(cluster, node, hosts, 'FORMER_MANAGER')
      : remedyStoppedFormerManager({ node, host, name }, state === 'GONE');
    steps.push(next);
    if (alternative) alternatives.push(alternative);
  }
  return {
    cause: `old managers from before the recovery no longer work: ${joinNames(former)}`,
    steps,
    alternatives,
  };
};

/** Covers the nodes whose promotion has not finished. After a recovery with docker, the old managers look the same. */
const adviseOnPendingManagers = (
  cluster: Cluster,
  pending: readonly ObservedManager[],
  hosts: Hosts,
): Advice | null => {
  if (pending.length === 0) return null;
  const explained = pending.map((manager): MissingManager => {
    const cause = diagnoseNode(cluster, manager.node, hosts).cause ?? 'AWAITING_HEARTBEAT';
    return { ...manager, ...getNodeRemedy(cluster, manager.node, hosts, cause) };
  });
  const stopped = pending.filter(({ state }) => state === 'AGENT_AWAY' || state === 'ENGINE_DOWN');
  const caution = nextStep(
    `If the swarm was recovered with --force-new-cluster, start only one of ${joinNames(stopped)} at a time, because two old managers can form a second swarm`,
  );
  return {
    cause: `${pending.length === 1 ? 'a node has' : `${pending.length} nodes have`} the role of a manager, but no place in the raft group: ${formatReasons(explained)}`,
    steps: [...(stopped.length > 1 ? [caution] : []), ...explained.map(({ next }) => next)],
    alternatives: explained.flatMap(({ alternative }) => alternative ?? []),
  };
};

const mergeAdvice = (first: Advice | null, second: Advice | null): Advice | null =>
  first && second
    ? {
        cause: `${first.cause}, and ${second.cause}`,
        steps: [...first.steps, ...second.steps],
        alternatives: [...first.alternatives, ...second.alternatives],
      }
    : (first ?? second);

/**
 * The hosts must leave before the two sides can reach each other. A recovered manager has removed the others
 * from its raft group and responds accordingly, which makes them stop and wipe their state (swarmkit,
 * manager/state/raft/raft.go ProcessRaftMessage, transport/peer.go and node/node.go runManager).
 */
const adviseOnSplit = ({ sides }: Split, cluster: Cluster, hosts: Hosts): Advice => {
  const formatSide = ({ leader, hosts: ids }: Split['sides'][number]): string => {
    const hostNames = ids.map((id) => hosts.find(id)?.name ?? id).join(', ');
    return `${hostNames} (leader: ${cluster.nodes.get(leader)?.hostname ?? leader})`;
  };
  return {
    cause: `two running swarms have this id, so Skep sends no changes: ${sides.map(formatSide).join(' and ')}`,
    steps: [
      nextStep(
        'Decide which one is wrong. Keep the two apart until all its hosts have left, because a recovered manager would remove the others from the raft group. Let each of them leave',
        skep.forceLeave('HOST', 'HOST'),
      ),
    ],
    alternatives: [],
  };
};

/** Judges only the number of managers. Returns null if that is fine. */
export const adviseOnCount = (quorum: Quorum): Advice | null => {
  const cause = getQuorumAdvice(quorum);
  return cause === null ? null : { cause, steps: [], alternatives: [] };
};

/** Returns null if nothing needs attention. */
export const getClusterAdvice = (cluster: Cluster, hosts: Hosts): Advice | null => {
  const managers = listManagers(cluster, hosts);
  const lostQuorum = (): Advice => adviseOnLostQuorum(cluster, hosts, managers);
  switch (getClusterState(cluster)) {
    case 'DISSOLVED':
      return null;
    case 'SPLIT':
      return cluster.split && adviseOnSplit(cluster.split, cluster, hosts);
    case 'NO_LEADER':
      return hasNoMajority(cluster, managers) || findOfflineMajority(managers, true).length > 0
        ? lostQuorum()
        : {
            cause: `the managers have no leader: ${formatUpCount(managers)}`,
            steps: [nextStep('Wait for the election: it takes up to 30 seconds')],
            alternatives: [],
          };
    case 'QUORUM_LOST':
      return lostQuorum();
    case 'UNREACHABLE':
      return adviseOnUnreachable(cluster, hosts, managers);
    default: {
      const { former, pending } = listManagersOutsideRaft(cluster, hosts);
      if (former.length > 0) return adviseOnFormerManagers(cluster, former, hosts);
      // A leader continues for up to half a minute without a majority, but can change nothing.
      const quorum = getClusterQuorum(cluster);
      const isOutvoted = quorum.tolerates < 0 && findOfflineMajority(managers, true).length > 0;
      if (hasNoMajority(cluster, managers) || isOutvoted) return lostQuorum();
      const missingAdvice = adviseOnMissingManagers(cluster, hosts, managers);
      return (
        mergeAdvice(missingAdvice, adviseOnPendingManagers(cluster, pending, hosts)) ?? adviseOnCount(quorum)
      );
    }
  }
};

/** Returns the steps of the advice for a refusal. Only the advice itself lists the steps of a restore or a rebuild. */
export const getClusterRemedy = (cluster: Cluster, hosts: Hosts): Remedy => {
  const { steps = [], alternatives = [] } = getClusterAdvice(cluster, hosts) ?? {};
  const showAdvice = skep.showAdvice(cluster.name);
  const all = [
    ...steps,
    ...alternatives.map((step) =>
      step.command === null ? viewStep(`${step.text}. The advice lists the steps`, showAdvice) : step,
    ),
  ];
  if (all.length === 0) all.push(viewStep('See what the cluster needs', showAdvice));
  return remedyFromSteps(all);
};

/**
 * Returns the best estimate of the current quorum. Without a leader, reachability is not updated, so this
 * counts the managers that are up, capped below the majority.
 */
export const getObservedQuorum = (cluster: Cluster, hosts: Hosts): Quorum => {
  const quorum = getClusterQuorum(cluster);
  if (cluster.readError?.code !== 'NO_LEADER') return quorum;
  const up = listUp(listManagers(cluster, hosts)).length;
  return computeQuorum(quorum.managers, Math.min(up, quorum.needed - 1));
};
