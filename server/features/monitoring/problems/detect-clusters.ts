// Detects problems of a cluster as a whole: its managers, its certificates and its fleet document.

import { formatNames } from '../../../../shared/format-names.ts';
import { isRetiredAndOffline } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import {
  type Cluster,
  getClusterQuorum,
  getClusterState,
  isLockedOut,
} from '../../../swarm/clusters/cluster.ts';
import { getClusterAdvice } from '../../../swarm/clusters/health/advice.ts';
import { isListedMissing } from '../../../swarm/clusters/health/diagnose-node.ts';
import { findOfflineMajority, listManagers } from '../../../swarm/clusters/health/manager-states.ts';
import { getReminders, type ReminderCode } from '../../../swarm/clusters/health/reminders.ts';
import {
  checkServerNetworkStep,
  findServerLinkState,
  hasLostAllAgents,
} from '../../../swarm/clusters/health/server-link.ts';
import type { WatchedDeclaration } from '../../machines/fleet/declarations.ts';
import { type DetectedProblem, getTopicProblemId, type ProblemKind, type Severity } from './problem.ts';

/** Old tokens and few managers can be deliberate, but an expired certificate stops the cluster. */
const reminderSeverities: Readonly<Record<ReminderCode, Severity>> = {
  MANAGER_LOCKED: 'WARNING',
  ROOT_CERTIFICATE_EXPIRES: 'WARNING',
  CA_ROTATION_BLOCKED: 'WARNING',
  JOIN_TOKEN_OLD: 'NOTE',
  UNLOCK_KEY_NOT_KEPT: 'NOTE',
  SINGLE_MANAGER: 'NOTE',
  EVEN_MANAGERS: 'NOTE',
};

type BrokenState = { kind: ProblemKind; description: string; graceMs: number };
const brokenStates: Readonly<Record<string, BrokenState>> = {
  SPLIT: { kind: 'CLUSTER_SPLIT', description: 'is split', graceMs: 0 },
  QUORUM_LOST: { kind: 'QUORUM_LOST', description: 'cannot be changed', graceMs: 0 },
  // An election takes up to 30 seconds; then the state is QUORUM_LOST.
  UNREACHABLE: { kind: 'CLUSTER_UNREACHABLE', description: 'cannot be read', graceMs: 30_000 },
};

const detectStateProblems = (
  cluster: Cluster,
  hosts: Hosts,
  base: Pick<DetectedProblem, 'clusterId' | 'subject'>,
  connectionGraceMs: number,
): DetectedProblem[] => {
  const { name, readError, split } = cluster;
  const state = getClusterState(cluster);
  const broken = brokenStates[state];
  const getAdvice = (): Pick<DetectedProblem, 'cause' | 'next' | 'alternative'> => {
    const advice = getClusterAdvice(cluster, hosts);
    const next = viewStep('See what each manager needs', skep.showAdvice(name));
    if (hasLostAllAgents(cluster, hosts))
      return {
        cause: advice?.cause ?? '',
        next: checkServerNetworkStep(cluster, hosts),
        alternative: { ...next, text: 'If the network works, see what each manager needs' },
      };
    // The only way to give a manager up is offered at once, unless the cluster has no quorum to remove it.
    const [last, other] = advice?.alternatives.length ? advice.alternatives : (advice?.steps ?? []);
    const isRemoval = !other && last?.calls?.[0]?.mutation === 'decommissionNodes';
    const isPossible = isRemoval && getClusterQuorum(cluster).tolerates >= 0;
    return { cause: advice?.cause ?? '', next, ...(isPossible && { alternative: last }) };
  };
  // When a majority of managers is lost, the state can take a minute to become QUORUM_LOST. The leader
  // reports it sooner if it survived; otherwise the agents do.
  const { managers, reachable, tolerates } = getClusterQuorum(cluster);
  const managerStates = listManagers(cluster, hosts);
  const hasAgent = managerStates.some(({ state }) => state !== 'AGENT_AWAY');
  const offlineCount =
    hasAgent && readError?.leaderlessSince ? findOfflineMajority(managerStates, true).length : 0;
  const isLost = offlineCount > 0 || (managers >= 3 && tolerates < 0 && !hasLostAllAgents(cluster, hosts));
  if (broken && !(isLost && broken.graceMs > 0))
    return [
      {
        ...base,
        ...getAdvice(),
        topic: 'cluster',
        severity: 'ERROR',
        kind: broken.kind,
        what: `${name} ${broken.description}`,
        since: split ? new Date(split.since) : (readError?.leaderlessSince ?? readError?.since ?? null),
        // If all machines are off, an election cannot help, so the grace period is shorter. The cause is
        // open while the other agents may still time out.
        graceMs:
          hasAgent || findServerLinkState(cluster, hosts) === 'UNCONFIRMED'
            ? broken.graceMs
            : Math.min(broken.graceMs, 10_000, connectionGraceMs),
      },
    ];
  // One or two managers never tolerate a failure, which is reported as a note instead.
  if (!isLost && (managers < 3 || tolerates > 0)) return [];
  // The managers take longer to mark a node as Down than a restart of its engine does.
  const isConfirmed = isLost || managerStates.some(({ node }) => isListedMissing(node));
  return [
    {
      ...base,
      ...getAdvice(),
      topic: 'cluster',
      kind: 'QUORUM_AT_RISK',
      severity: isLost ? 'ERROR' : 'WARNING',
      what: isLost
        ? `${Math.max(offlineCount, managers - reachable)} of ${managers} managers of ${name} are missing`
        : `${name} loses quorum if one more manager fails`,
      since: null,
      graceMs: offlineCount > 0 ? 0 : isConfirmed ? Math.min(10_000, connectionGraceMs) : connectionGraceMs,
    },
  ];
};

const detectDrift = (
  { name }: Cluster,
  hosts: Hosts,
  declaration: WatchedDeclaration | null,
  base: Pick<DetectedProblem, 'clusterId' | 'subject'>,
): DetectedProblem[] => {
  const differences = declaration?.drift.differences ?? [];
  const [count, first] = [differences.length, differences[0]];
  // A maintenance pauses and drains its nodes.
  const isOnlyAvailability = differences.every(
    ({ kind, path }) => kind === 'NODE' && path === 'availability',
  );
  // An apply is refused while the document names one of these.
  const retiredNames = differences.flatMap(({ kind, id }) => {
    const host = kind === 'HOST' ? hosts.find(id ?? '') : null;
    return host && isRetiredAndOffline(host) ? host.name : [];
  });
  return count === 0
    ? []
    : [
        {
          ...base,
          kind: 'FLEET_DRIFT',
          severity: 'WARNING',
          what: `${name} differs from its fleet document`,
          since: declaration?.drift.since ?? null,
          cause: `${count === 1 ? 'one difference' : `${count} differences`}, such as in ${first?.kind.toLowerCase()} ${first?.name}`,
          next: viewStep(
            retiredNames.length === 0
              ? 'See the differences, then apply the document again'
              : `Remove the decommissioned ${retiredNames.length === 1 ? 'host' : 'hosts'} ${formatNames(retiredNames)} from the document, then apply it again. See the differences`,
            skep.showFleet(),
          ),
          graceMs: 0,
          ...(isOnlyAvailability && { unavailableNodeIds: differences.map(({ id }) => id ?? '') }),
        },
      ];
};

export const detectClusterProblems = (
  cluster: Cluster,
  hosts: Hosts,
  declaration: WatchedDeclaration | null,
  now: Date,
  connectionGraceMs: number,
): DetectedProblem[] => {
  const base = {
    clusterId: cluster.id,
    subject: { kind: 'CLUSTER' as const, id: cluster.id, name: cluster.name },
  };
  const reminders = getReminders(cluster, hosts, now).map(
    ({ code, key, nodeId, title, cause, next, since, due }): DetectedProblem => ({
      ...base,
      // The topic includes the key, because two tokens can be old or two managers locked at once.
      topic: `${code}-${key}`,
      kind: code,
      severity: code === 'ROOT_CERTIFICATE_EXPIRES' && due && due < now ? 'ERROR' : reminderSeverities[code],
      what: title,
      since,
      cause,
      next,
      graceMs: 5_000,
      // Once the managers have lost a locked one, its node's problem has the lock as its cause.
      ...(nodeId && { coveredBy: getTopicProblemId('node', nodeId) }),
      // The cluster's problem leads to all locked managers, but only this one has a button for a stored key.
      ...(nodeId &&
        (cluster.readError || isLockedOut(cluster)) &&
        !cluster.storedUnlockKey && { causedBy: getTopicProblemId('cluster', cluster.id) }),
    }),
  );
  return [
    ...detectStateProblems(cluster, hosts, base, connectionGraceMs),
    ...detectDrift(cluster, hosts, declaration, base),
    ...reminders,
  ];
};
