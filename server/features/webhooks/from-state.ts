// Derives alarm conditions from the list of problems, so that receivers see the same problems as `skep
// problems`.
import { isRetiredAndOffline } from '../../hosts/host.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';
import { toClusterScalars } from '../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import { findOverdueTokens } from '../../swarm/clusters/health/reminders.ts';
import type { Declarations } from '../fleet/declarations.ts';
import type { ProblemKind } from '../problems/problem.ts';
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
  names: NameResolver;
  sql: PreparedRead;
};

/** The alarm for each problem kind. A stale node is also Down. */
const alarmByProblem = {
  NODE_DOWN: 'NODE_DOWN',
  NODE_STALE: 'NODE_DOWN',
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
      to: node?.status.state ?? null,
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
    to: state,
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

/** Lists the problems that raise alarms. */
export const listProblemAlarms = ({ problems }: Pick<AlarmStateDeps, 'problems'>) =>
  problems.listAll().flatMap(({ kind, subject, clusterId, since }) => {
    const alarm = Object.hasOwn(alarmByProblem, kind)
      ? alarmByProblem[kind as keyof typeof alarmByProblem]
      : null;
    return alarm === null ? [] : [{ kind: alarm, subjectId: subject.id, clusterId, since }];
  });

const getProblemTransitions = async (
  conditions: AlarmConditions,
  deps: AlarmStateDeps,
  mayEnd: (key: string) => boolean,
): Promise<AlarmTransition[]> => {
  const listed = listProblemAlarms(deps);
  const keys = new Set(listed.map(getConditionKey));
  const steps: AlarmTransition[] = [];
  for (const alarm of listed) {
    if (conditions.has(getConditionKey(alarm))) continue;
    const { kind, subjectId, clusterId } = alarm;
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
  return kind === 'FLEET_DRIFT' && !declarations.find(cluster.id) ? 'FLEET_FORGOTTEN' : null;
};

/**
 * Returns the transitions from the stored conditions to the current state; usually none.
 * @param mayEnd returns false while the subject may not have been observed yet.
 */
export const getStateTransitions = async (
  conditions: AlarmConditions,
  deps: AlarmStateDeps,
  now: Date,
  mayEnd: (key: string) => boolean,
): Promise<AlarmTransition[]> => {
  const withdrawals = [...conditions.values()].flatMap((condition): AlarmTransition[] => {
    const reason = getWithdrawalReason(condition, deps);
    return reason === null ? [] : [{ do: 'drop', ...toSubject(condition), reason }];
  });
  return [
    ...withdrawals,
    ...(await getProblemTransitions(conditions, deps, mayEnd)),
    ...getTokenTransitions(conditions, deps, now),
  ];
};
