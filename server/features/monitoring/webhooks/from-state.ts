// Derives alarm conditions from the list of problems, so that receivers see the same problems as `skep
// problems`.
import { isRetiredAndOffline } from '../../../hosts/host.ts';
import type { PreparedRead } from '../../../platform/database/prepared-sql.ts';
import { readPastEvents } from '../../../platform/events/past-events.ts';
import { maxElectionMs, toClusterScalars } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findQuorumLossTime } from '../../../swarm/clusters/health/quorum.ts';
import { findOverdueTokens } from '../../../swarm/clusters/health/reminders.ts';
import type { Outages } from '../../../swarm/outages/open.ts';
import { getEarliest, getElapsedMs, getLatest } from '../../../swarm/outages/period.ts';
import type { Declarations } from '../../machines/fleet/declarations.ts';
import type { Problem, ProblemKind } from '../problems/problem.ts';
import type { Problems } from '../problems/watch.ts';
import type { AlarmKind } from './alarms.ts';
import {
  type AlarmCondition,
  type AlarmConditions,
  type AlarmTransition,
  getConditionKey,
} from './conditions.ts';
import type { NameResolver } from './from-events.ts';
import type { AlarmPayload } from './message.ts';

export type AlarmStateDeps = Pick<ClusterDeps, 'hosts' | 'clusters'> & {
  declarations: Declarations;
  problems: Pick<Problems, 'listAll' | 'onChange'>;
  outages: Pick<Outages, 'findOngoing'>;
  names: NameResolver;
  sql: PreparedRead;
};

/** The alarm for each problem kind. */
const alarmByProblem = {
  NODE_DOWN: 'NODE_DOWN',
  AGENT_SILENT: 'AGENT_SILENT',
  QUORUM_AT_RISK: 'QUORUM_AT_RISK',
  QUORUM_LOST: 'QUORUM_LOST',
  CLUSTER_SPLIT: 'CLUSTER_SPLIT',
  FLEET_DRIFT: 'FLEET_DRIFT',
} as const satisfies Partial<Record<ProblemKind, AlarmKind>>;
type ProblemAlarmKind = (typeof alarmByProblem)[keyof typeof alarmByProblem];
const isProblemAlarm = (kind: AlarmKind): kind is ProblemAlarmKind => Object.hasOwn(alarmByProblem, kind);

/** The states in which the managers were just read successfully. */
const readableStates: ReadonlySet<string> = new Set(['DISCOVERED', 'HEALTHY', 'AT_RISK']);

/** Reads the subject's state before its latest state change. */
const readPreviousState = async (
  sql: PreparedRead,
  topic: 'NODE' | 'CLUSTER',
  subjectId: string,
): Promise<string | null> => {
  const path = topic === 'NODE' ? 'status.state' : 'state';
  const found = (await readPastEvents(sql, { topic, subjectId, first: 10 }))
    .flatMap(({ changes }) => changes)
    .find((change) => change.path === path);
  return typeof found?.old === 'string' ? found.old : null;
};

const buildPayload = async (
  kind: ProblemAlarmKind,
  subjectId: string,
  clusterId: string | null,
  isStart: boolean,
  deps: AlarmStateDeps,
): Promise<AlarmPayload> => {
  const { hosts, clusters, declarations, names, sql } = deps;
  const cluster = names.cluster(clusterId);
  const found = clusterId === null ? null : clusters.find(clusterId);
  if (kind === 'NODE_DOWN') {
    const node = found?.nodes.get(subjectId);
    return {
      cluster,
      node: node ? { id: node.id, hostname: node.hostname, role: node.role } : null,
      host: names.hostOfNode(subjectId),
      from: (await readPreviousState(sql, 'NODE', subjectId)) ?? (isStart ? 'READY' : 'DOWN'),
      // The alarm for a lost leader starts before the state says so.
      to: node && isStart ? 'DOWN' : (node?.status.state ?? null),
      page: `/nodes/${subjectId}`,
    };
  }
  if (kind === 'AGENT_SILENT') {
    const host = hosts.find(subjectId);
    return {
      cluster,
      host: host && { id: host.id, name: host.name },
      from: isStart ? 'CONNECTED' : 'DISCONNECTED',
      to: host?.status ?? null,
      detail: { lastSeenAt: host?.lastSeenAt ?? null },
      page: `/nodes/${subjectId}`,
    };
  }
  if (kind === 'FLEET_DRIFT') {
    const differences = declarations.find(subjectId)?.drift.differences ?? [];
    return {
      cluster,
      from: isStart ? 'IN_SYNC' : 'DRIFTED',
      to: isStart ? 'DRIFTED' : 'IN_SYNC',
      detail: {
        differences: differences.length,
        // Values are never included, because they may contain environment variables.
        first: differences
          .slice(0, 20)
          .map(({ kind: objectKind, id, name, path }) => ({ kind: objectKind, id, name, path })),
      },
      page: '/fleet',
    };
  }
  const { state = null, managers = 0, reachable = 0, tolerates = 0 } = found ? toClusterScalars(found) : {};
  return {
    cluster,
    from: await readPreviousState(sql, 'CLUSTER', subjectId),
    // The alarm can start before the state says so.
    to: isStart && kind === 'QUORUM_LOST' ? kind : state,
    detail: { managers, reachable, tolerates },
    page: '/',
  };
};

/**
 * A condition also continues while its state is unknown: a node that is not known to be up, or a cluster that
 * cannot be read.
 */
const mayStillHold = (
  { kind, subjectId, clusterId }: AlarmCondition,
  { clusters }: AlarmStateDeps,
): boolean => {
  const cluster = clusterId === null ? null : clusters.find(clusterId);
  if (!cluster) return false;
  if (kind === 'NODE_DOWN') return cluster.nodes.get(subjectId)?.status.state !== 'READY';
  if (kind !== 'QUORUM_AT_RISK' && kind !== 'QUORUM_LOST' && kind !== 'CLUSTER_SPLIT') return false;
  const { state, tolerates } = toClusterScalars(cluster);
  return !readableStates.has(state) || (kind === 'QUORUM_AT_RISK' && tolerates <= 0);
};

type ProblemSources = Pick<AlarmStateDeps, 'problems' | 'outages' | 'clusters'>;

type ProblemAlarm = Pick<AlarmCondition, 'subjectId' | 'clusterId' | 'since'> & {
  kind: ProblemAlarmKind;
  isPlanned: boolean;
};

/**
 * Returns since when most managers have been down, if that is longer than an election. The cluster's state follows
 * later, because a leader responds to reads for a while after it has lost its majority.
 */
const findEarlyQuorumLoss = (
  { kind, severity, subject }: Problem,
  { clusters, outages }: ProblemSources,
  now: Date,
  startedAt: Date,
): Date | null => {
  if (kind !== 'QUORUM_AT_RISK' || severity !== 'ERROR') return null;
  const managers = [...(clusters.find(subject.id)?.nodes.values() ?? [])].filter(
    (node) => node.managerStatus,
  );
  const lostAt = findQuorumLossTime(managers.map(({ id }) => outages.findOngoing(id)?.startedAt ?? null));
  return lostAt && getElapsedMs(getLatest(lostAt, startedAt), now) > maxElectionMs ? lostAt : null;
};

/**
 * Lists the alarms that follow from the problems.
 * @param startedAt the server's start. An outage from before it may have ended.
 */
export const listProblemAlarms = (sources: ProblemSources, now: Date, startedAt: Date): ProblemAlarm[] =>
  sources.problems.listAll().flatMap((problem): ProblemAlarm[] => {
    const { subject, clusterId, isPlanned = false } = problem;
    if (!Object.hasOwn(alarmByProblem, problem.kind)) return [];
    const kind = alarmByProblem[problem.kind as keyof typeof alarmByProblem];
    // Docker marks a node as Down 15 seconds into its outage, and a leader only after 40.
    const outage = kind === 'NODE_DOWN' ? sources.outages.findOngoing(subject.id) : null;
    const since = getEarliest(problem.since, outage?.startedAt ?? problem.since);
    const alarm = { kind, subjectId: subject.id, clusterId, since, isPlanned };
    const lostAt = findEarlyQuorumLoss(problem, sources, now, startedAt);
    return lostAt ? [alarm, { ...alarm, kind: 'QUORUM_LOST', since: lostAt }] : [alarm];
  });

const getProblemTransitions = async (
  conditions: AlarmConditions,
  listed: readonly ProblemAlarm[],
  deps: AlarmStateDeps,
  mayEnd: (key: string) => boolean,
): Promise<AlarmTransition[]> => {
  const keys = new Set(listed.map(getConditionKey));
  const steps: AlarmTransition[] = [];
  for (const { isPlanned, ...alarm } of listed) {
    const { kind, subjectId, clusterId } = alarm;
    const condition = conditions.get(getConditionKey(alarm));
    // An alarm that was sent before the maintenance still gets its end message.
    if (isPlanned && condition?.toldAt === null)
      steps.push({ do: 'drop', kind, subjectId, reason: 'PLANNED' });
    if (isPlanned || condition) continue;
    steps.push({
      do: 'begin',
      ...alarm,
      payload: await buildPayload(kind, subjectId, clusterId, true, deps),
    });
  }
  for (const condition of conditions.values()) {
    const { kind, subjectId, clusterId } = condition;
    const key = getConditionKey(condition);
    if (!isProblemAlarm(kind) || keys.has(key) || !mayEnd(key) || mayStillHold(condition, deps)) continue;
    steps.push({
      do: 'end',
      kind,
      subjectId,
      payload: await buildPayload(kind, subjectId, clusterId, false, deps),
    });
  }
  return steps;
};

const getTokenTransitions = (
  conditions: AlarmConditions,
  { clusters, names }: AlarmStateDeps,
  now: Date,
): AlarmTransition[] => {
  const overdue = clusters
    .list()
    .filter(({ dissolvedAt }) => dissolvedAt === null)
    .flatMap((cluster) => findOverdueTokens(cluster, now).map((token) => ({ cluster, token })));
  const buildTokenPayload = (clusterId: string | null, detail: AlarmPayload['detail']): AlarmPayload => ({
    cluster: names.cluster(clusterId),
    detail,
    page: '/',
  });
  const starts = new Map(
    overdue.map(({ cluster, token }): [string, AlarmTransition] => {
      const subject = { kind: 'TOKEN_OVERDUE' as const, subjectId: `${cluster.id} ${token.role}` };
      const since = token.due;
      return [
        getConditionKey(subject),
        {
          do: 'begin',
          ...subject,
          clusterId: cluster.id,
          since,
          payload: buildTokenPayload(cluster.id, { ...token }),
        },
      ];
    }),
  );
  return [
    ...[...starts].flatMap(([key, step]) => (conditions.has(key) ? [] : [step])),
    ...[...conditions.values()].flatMap((condition): AlarmTransition[] =>
      condition.kind === 'TOKEN_OVERDUE' && !starts.has(getConditionKey(condition))
        ? [
            {
              do: 'end',
              ...toSubject(condition),
              payload: buildTokenPayload(condition.clusterId, getRoleDetail(condition)),
            },
          ]
        : [],
    ),
  ];
};

const toSubject = ({ kind, subjectId }: AlarmCondition) => ({ kind, subjectId });
const getRoleDetail = ({ payload }: AlarmCondition): AlarmPayload['detail'] => ({
  role: payload.detail?.role,
});

/** Returns why a condition must be withdrawn, or null if its subject still exists. */
const getWithdrawalReason = (
  { kind, subjectId, clusterId }: AlarmCondition,
  { hosts, clusters, declarations }: AlarmStateDeps,
  staleNodeIds: ReadonlySet<string>,
): string | null => {
  if (kind === 'AUDIT_UNAVAILABLE') return null;
  if (kind === 'AGENT_SILENT') {
    const host = hosts.find(subjectId);
    if (!host) return 'HOST_REMOVED';
    if (isRetiredAndOffline(host)) return 'HOST_RETIRED';
    return host.status === 'REVOKED' || host.status === 'QUARANTINED' ? `HOST_${host.status}` : null;
  }
  const cluster = clusterId === null ? null : clusters.find(clusterId);
  if (!cluster) return 'CLUSTER_REMOVED';
  if (cluster.dissolvedAt) return 'CLUSTER_DISSOLVED';
  if (kind === 'NODE_DOWN' && !cluster.nodes.has(subjectId)) return 'NODE_REMOVED';
  if (kind === 'NODE_DOWN' && staleNodeIds.has(subjectId)) return 'HOST_REJOINED';
  return kind === 'FLEET_DRIFT' && !declarations.find(cluster.id) ? 'FLEET_FORGOTTEN' : null;
};

/**
 * Returns the transitions from the stored conditions to the current state; usually none.
 * @param mayEnd returns false while the subject may not have been observed yet.
 */
export const getStateTransitions = async (
  conditions: AlarmConditions,
  listed: readonly ProblemAlarm[],
  deps: AlarmStateDeps,
  now: Date,
  mayEnd: (key: string) => boolean,
): Promise<AlarmTransition[]> => {
  const staleNodeIds = new Set(
    deps.problems.listAll().flatMap(({ kind, subject }) => (kind === 'NODE_STALE' ? subject.id : [])),
  );
  const withdrawals = [...conditions.values()].flatMap((condition): AlarmTransition[] => {
    const reason = getWithdrawalReason(condition, deps, staleNodeIds);
    return reason === null ? [] : [{ do: 'drop', ...toSubject(condition), reason }];
  });
  return [
    ...withdrawals,
    ...(await getProblemTransitions(conditions, listed, deps, mayEnd)),
    ...getTokenTransitions(conditions, deps, now),
  ];
};
