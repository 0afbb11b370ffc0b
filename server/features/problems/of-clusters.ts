// What is wrong with a cluster as a whole: its managers, its certificates, its fleet document.

import { sh } from '../../../shared/shell-word.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import { type Cluster, getClusterQuorum, getClusterState } from '../../swarm/clusters/cluster.ts';
import { getClusterAdvice } from '../../swarm/clusters/health/advice.ts';
import { findOfflineMajority, listManagers } from '../../swarm/clusters/health/manager-states.ts';
import { getReminders, type ReminderCode } from '../../swarm/clusters/health/reminders.ts';
import type { WatchedDeclaration } from '../fleet/declarations.ts';
import type { Fact, ProblemKind, Severity } from './problem.ts';

/** Old tokens and few managers are choices; a certificate that expires stops the cluster. */
const severityOf: Readonly<Record<ReminderCode, Severity>> = {
  MANAGER_LOCKED: 'WARNING',
  ROOT_CERTIFICATE_EXPIRES: 'WARNING',
  CA_ROTATION_BLOCKED: 'WARNING',
  JOIN_TOKEN_OLD: 'NOTE',
  UNLOCK_KEY_NOT_KEPT: 'NOTE',
  SINGLE_MANAGER: 'NOTE',
  EVEN_MANAGERS: 'NOTE',
};

type Broken = { kind: ProblemKind; what: string; graceMs: number };
const brokenStates: Readonly<Record<string, Broken>> = {
  SPLIT: { kind: 'CLUSTER_SPLIT', what: 'is split', graceMs: 0 },
  QUORUM_LOST: { kind: 'QUORUM_LOST', what: 'cannot be changed', graceMs: 0 },
  // An election takes up to 30 seconds; then the state is QUORUM_LOST.
  UNREACHABLE: { kind: 'CLUSTER_UNREACHABLE', what: 'cannot be read', graceMs: 30_000 },
};

const ofState = (
  cluster: Cluster,
  hosts: Hosts,
  fact: Pick<Fact, 'clusterId' | 'subject'>,
  shortMs: number,
): Fact[] => {
  const { name, readError, split } = cluster;
  const state = getClusterState(cluster);
  const broken = brokenStates[state];
  const advice = (): { cause: string; next: NextStep } => {
    const { cause = '', remedy = 'See what each manager needs' } = getClusterAdvice(cluster, hosts) ?? {};
    return {
      cause,
      next: nextStep(remedy, sh`skep cluster advice ${name}`),
    };
  };
  // When most managers are lost, a minute can pass before the state is QUORUM_LOST. The leader says it sooner, if it is
  // left, and agents do if it is not.
  const { managers, reachable, tolerates } = getClusterQuorum(cluster);
  const seen = listManagers(cluster, hosts);
  const away = readError?.leaderlessSince ? findOfflineMajority(seen).length : 0;
  const isLost = away > 0 || (managers >= 3 && tolerates < 0);
  if (broken && !(isLost && broken.graceMs > 0))
    return [
      {
        ...fact,
        ...advice(),
        topic: 'cluster',
        severity: 'ERROR',
        kind: broken.kind,
        what: `${name} ${broken.what}`,
        since: split ? new Date(split.since) : (readError?.leaderlessSince ?? readError?.since ?? null),
        // With all machines off, no election can help.
        graceMs: seen.some(({ state }) => state !== 'AGENT_AWAY')
          ? broken.graceMs
          : Math.min(broken.graceMs, 10_000, shortMs),
      },
    ];
  // One or two managers never tolerate a failure: that is a note.
  if (!isLost && (managers < 3 || tolerates > 0)) return [];
  return [
    {
      ...fact,
      ...advice(),
      topic: 'cluster',
      kind: 'QUORUM_AT_RISK',
      severity: isLost ? 'ERROR' : 'WARNING',
      what: isLost
        ? `${Math.max(away, managers - reachable)} of ${managers} managers of ${name} are missing`
        : `${name} loses quorum if one more manager fails`,
      since: null,
      graceMs: away > 0 ? 0 : isLost ? Math.min(10_000, shortMs) : shortMs,
    },
  ];
};

const ofDrift = (
  { name }: Cluster,
  declared: WatchedDeclaration | null,
  fact: Pick<Fact, 'clusterId' | 'subject'>,
): Fact[] => {
  const count = declared?.drift.differences.length ?? 0;
  const [first] = declared?.drift.differences ?? [];
  return count === 0
    ? []
    : [
        {
          ...fact,
          kind: 'FLEET_DRIFT',
          severity: 'WARNING',
          what: `${name} differs from its fleet document`,
          since: declared?.drift.since ?? null,
          cause: `${count === 1 ? 'one difference' : `${count} differences`}, such as in ${first?.kind.toLowerCase()} ${first?.name}`,
          next: nextStep('See the differences, then apply the document again', 'skep fleet show'),
          graceMs: 0,
        },
      ];
};

export const factsOfCluster = (
  cluster: Cluster,
  hosts: Hosts,
  declared: WatchedDeclaration | null,
  now: Date,
  shortMs: number,
): Fact[] => {
  const fact = {
    clusterId: cluster.id,
    subject: { kind: 'CLUSTER' as const, id: cluster.id, name: cluster.name },
  };
  const reminders = getReminders(cluster, hosts, now).map(
    ({ code, key, title, message, next, since, due }): Fact => ({
      ...fact,
      // Two tokens can be old, and two managers locked.
      topic: `${code}-${key}`,
      kind: code,
      severity: code === 'ROOT_CERTIFICATE_EXPIRES' && due && due < now ? 'ERROR' : severityOf[code],
      what: title,
      since,
      cause: message,
      next,
      graceMs: 5_000,
    }),
  );
  return [...ofState(cluster, hosts, fact, shortMs), ...ofDrift(cluster, declared, fact), ...reminders];
};
