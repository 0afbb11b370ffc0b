// What an operator should do about a cluster's managers: which are up, how many must come back, and the next step for each.
import { bareAddress, candidateAddresses } from '../../../hosts/addresses.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { type Cluster, getClusterQuorum, getClusterState, type Split } from '../cluster.ts';
import { isAutolocked } from '../settings.ts';
import { howToUnlock } from './locked-managers.ts';
import {
  awayMajority,
  formerManagersSeen,
  isRecoverable,
  type ManagerSeen,
  managersSeen,
} from './manager-states.ts';
import { adviceOf, type Quorum, quorumOf } from './quorum.ts';

export type Advice = {
  /** What is wrong, in one sentence. */
  cause: string;
  /** The sentences that follow the cause and say what to do. */
  remedy?: string;
};

export const formatAdvice = ({ cause, remedy }: Advice): string =>
  remedy === undefined ? cause : `${cause}. ${remedy}`;

/** Joins advice about several managers with semicolons. The first remedy ends the first sentence, and so the cause. */
const joinAdvice = (heading: string, items: readonly Advice[]): Advice => {
  const { cause, remedy } = items.reduce((joined, item) =>
    joined.remedy === undefined
      ? { ...item, cause: `${joined.cause}; ${item.cause}` }
      : { cause: joined.cause, remedy: `${joined.remedy}; ${formatAdvice(item)}` },
  );
  return { cause: `${heading}: ${cause}`, remedy };
};

const names = (list: readonly { name: string }[]): string => list.map(({ name }) => name).join(', ');
const inState = (all: readonly ManagerSeen[], state: ManagerSeen['state']): ManagerSeen[] =>
  all.filter((manager) => manager.state === state);

/** How each group of managers is brought back. */
const howToBringBack = (managers: readonly ManagerSeen[]): string[] => {
  const step = (state: ManagerSeen['state'], what: (of: string) => string): string[] => {
    const some = inState(managers, state);
    return some.length > 0 ? [what(names(some))] : [];
  };
  const lockedNames = inState(managers, 'LOCKED').map(({ name }) => name);
  return [
    ...step('ENGINE_DOWN', (of) => `start the engine of ${of}`),
    ...step('LOCKED', (of) => `unlock ${of}; ${howToUnlock(lockedNames, false)}`),
    ...step('AGENT_AWAY', (of) => `check ${of}: no connected agent`),
    ...step('GONE', (of) => `${of} left the swarm and cannot come back`),
    ...step('NOT_MANAGER', (of) => `${of} does not work as a manager`),
  ];
};

/** The address that the others expect this manager at, when its host no longer has it, and those that it has. */
export const movedFrom = ({
  node,
  host,
}: Pick<ManagerSeen, 'node' | 'host'>): { old: string; now: string } | null => {
  const old = bareAddress(node.managerStatus?.address ?? '');
  const report = host?.status === 'CONNECTED' ? host.report : null;
  if (old === '' || !report || report.addresses.some(({ address }) => address === old)) return null;
  const now = candidateAddresses(report).map(({ address }) => address);
  return now.length === 0 ? null : { old, now: now.join(', ') };
};

/** Why one manager is missing while the others go on, and what to type. */
const whyMissing = (manager: ManagerSeen): Advice => {
  const { name, node, host, state } = manager;
  const remove = `skep decommission ${node.id}`;
  const replace = `run: ${remove}, then: skep swarm join --host ${name} --role manager`;
  const moved = movedFrom(manager);
  switch (state) {
    case 'LOCKED':
      return { cause: `${name} needs the unlock key; ${howToUnlock([name], true)}` };
    case 'ENGINE_DOWN':
      return {
        cause: `the engine of ${name} does not answer: start it, or restart it if it hangs (systemctl restart docker)`,
      };
    case 'GONE':
      if (host?.report?.swarm?.localState === 'ERROR')
        return {
          cause: `the engine of ${name} reports an error: ${host.report.swarm.error?.split('. ')[0]}; ${replace}`,
        };
      return { cause: `${name} has left the swarm; ${replace}` };
    case 'AGENT_AWAY':
      return host
        ? {
            cause: `${name} has no connected agent: start the machine or its agent`,
            remedy: `If it does not come back or was reinstalled, run: ${remove}`,
          }
        : {
            cause: `${name} has no agent: start its engine`,
            remedy: `If it does not come back, run: ${remove}`,
          };
    case 'NOT_MANAGER':
      return {
        cause: `the engine of ${name} does not work as a manager: restart it`,
        remedy: `If that does not help, ${replace}`,
      };
    default:
      return moved
        ? {
            cause: `the other managers expect ${name} at ${moved.old}, but its address is now ${moved.now}`,
            remedy: `Docker does not update this; ${replace}`,
          }
        : {
            cause: `${name} runs, but the other managers cannot reach it at ${node.managerStatus?.address}: check the network and port 2377`,
          };
  }
};

/** Managers that the leader does not reach, or that are locked. */
const ofMissing = (managers: readonly ManagerSeen[]): Advice | null => {
  const missing = managers.filter(
    ({ node, state }) => node.managerStatus?.reachability !== 'REACHABLE' || state === 'LOCKED',
  );
  return missing.length === 0
    ? null
    : joinAdvice(
        `${missing.length} of ${managers.length} managers ${missing.length === 1 ? 'is' : 'are'} missing`,
        missing.map(whyMissing),
      );
};

const upOf = (managers: readonly ManagerSeen[]): string => {
  const up = inState(managers, 'UP');
  return `${up.length} of ${managers.length} managers are up (${up.length > 0 ? names(up) : 'none'})`;
};

const ofLostQuorum = (managers: readonly ManagerSeen[], isLocked: boolean): Advice => {
  const { needed } = quorumOf(managers.length, 0);
  const up = inState(managers, 'UP');
  const back = managers.filter(isRecoverable).length;
  const missing = needed - up.length;
  const steps = howToBringBack(managers).join('; ');
  const moved = managers.flatMap((manager) => {
    const addresses = movedFrom(manager);
    return addresses
      ? `${manager.name} is expected at ${addresses.old}, but its address is now ${addresses.now}; give it its old address back`
      : [];
  });
  if (missing <= 0 && moved.length > 0) return { cause: `quorum is lost: ${moved.join('; ')}` };
  if (missing <= 0)
    return {
      cause: `quorum is lost although ${upOf(managers)} and only ${needed} are needed: they cannot reach each other`,
      remedy: 'Check the network between them (ports 2377 and 7946)',
    };
  const lost = `quorum is lost: ${upOf(managers)}, and ${needed} are needed`;
  if (back >= needed)
    return {
      cause: lost,
      remedy: `Bring back ${missing}: ${steps}. Then the cluster continues by itself, and nothing is lost`,
    };
  const next = isLocked
    ? 'Autolock is on, so Docker cannot start over with one manager: restore the missing managers from a backup of their /var/lib/docker/swarm'
    : up.length > 0
      ? `If the others cannot come back, run recoverCluster on ${up.length > 1 ? 'one of ' : ''}${names(up)}: the cluster starts over with one manager and keeps its services`
      : 'Nothing can be recovered without a manager that is up';
  return { cause: `${lost}: ${steps}`, remedy: next };
};

/** So many are known to be down that the others are too few. One without an agent may be up. */
const hasNoMajority = (managers: readonly ManagerSeen[]): boolean =>
  managers.filter(({ state }) => state === 'UP' || state === 'AGENT_AWAY').length <
  quorumOf(managers.length, 0).needed;

const ofUnreachable = (managers: readonly ManagerSeen[]): string => {
  if (managers.length === 0) return 'Skep knows no manager of this cluster; start an agent on one';
  const steps = howToBringBack(managers).join('; ');
  return `the cluster cannot be read: ${upOf(managers)}${steps === '' ? '; their engines do not answer in time' : `; ${steps}`}`;
};

/** The guided return of one that was a manager before a recovery. */
const nextStep = ({ name, host, state, node }: ManagerSeen): Advice => {
  if (host === null)
    return { cause: `${name} has no agent: keep its engine stopped, then run: skep node rm ${node.id}` };
  if (state === 'GONE')
    return {
      cause: `${name} has left the swarm; run: skep node rm ${node.id}, then: skep swarm join --host ${name} --role manager`,
    };
  if (state === 'AGENT_AWAY' || state === 'ENGINE_DOWN')
    return {
      cause: `${name} is offline: start such engines one at a time, because two together can form a second swarm`,
      remedy: `When it is back, run: skep swarm leave --force --host ${name}. If it does not come back, run: skep node rm ${node.id}`,
    };
  return { cause: `${name} is back; run: skep swarm leave --force --host ${name}` };
};

const ofFormer = (former: readonly ManagerSeen[]): Advice =>
  joinAdvice('old managers from before the recovery, which no longer work', former.map(nextStep));

/**
 * Why before they meet: a manager begun anew has removed the others from its raft group and answers their messages so,
 * upon which they stop and wipe their state (swarmkit, manager/state/raft/raft.go ProcessRaftMessage, transport/peer.go
 * and node/node.go runManager).
 */
const ofSplit = ({ sides }: Split, cluster: Cluster, hosts: Hosts): Advice => {
  const side = ({ leader, hosts: ids }: Split['sides'][number]): string => {
    const on = ids.map((id) => hosts.find(id)?.name ?? id).join(', ');
    return `${on} (leader: ${cluster.nodes.get(leader)?.hostname ?? leader})`;
  };
  return {
    cause: `two running swarms have this id: ${sides.map(side).join(' and ')}`,
    remedy:
      'Skep sends no changes. Decide which one is wrong. Keep the two apart until all its hosts have left: skep swarm leave --force --host HOST. If they meet before, a recovered manager removes the others from the raft group',
  };
};

/** Null: all is well. */
export const adviceFor = (cluster: Cluster, hosts: Hosts): Advice | null => {
  const managers = managersSeen(cluster, hosts);
  const lostQuorum = (): Advice => ofLostQuorum(managers, isAutolocked(cluster.swarm?.spec));
  switch (getClusterState(cluster)) {
    case 'DISSOLVED':
      return null;
    case 'SPLIT':
      return cluster.split && ofSplit(cluster.split, cluster, hosts);
    case 'NO_LEADER':
      return hasNoMajority(managers) || awayMajority(managers).length > 0
        ? lostQuorum()
        : {
            cause: `the managers have no leader: ${upOf(managers)}`,
            remedy: 'Wait for the election: it takes up to 30 seconds',
          };
    case 'QUORUM_LOST':
      return lostQuorum();
    case 'UNREACHABLE':
      return { cause: ofUnreachable(managers) };
    default: {
      const former = formerManagersSeen(cluster, hosts);
      if (former.length > 0) return ofFormer(former);
      // A leader continues for up to half a minute without a majority, but can change nothing.
      if (hasNoMajority(managers)) return lostQuorum();
      const cause = adviceOf(getClusterQuorum(cluster));
      return ofMissing(managers) ?? (cause === null ? null : { cause });
    }
  }
};

/**
 * The quorum as it can be told now. Without a leader nobody counts any more: then those count that are up, and fewer
 * than are needed reach each other.
 */
export const quorumSeen = (cluster: Cluster, hosts: Hosts): Quorum => {
  const quorum = getClusterQuorum(cluster);
  if (cluster.trouble?.code !== 'NO_LEADER') return quorum;
  const up = inState(managersSeen(cluster, hosts), 'UP').length;
  return quorumOf(quorum.managers, Math.min(up, quorum.needed - 1));
};
