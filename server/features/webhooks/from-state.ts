// From the list of problems to what holds: the same things are wrong for a receiver as for `skep problems`.
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';
import { toClusterScalars } from '../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import { findOverdueTokens } from '../../swarm/clusters/health/reminders.ts';
import type { Declarations } from '../fleet/declarations.ts';
import type { ProblemKind } from '../problems/problem.ts';
import type { Problems } from '../problems/watch.ts';
import type { AlarmKind } from './alarms.ts';
import { type Condition, type Conditions, keyOf, type Step } from './conditions.ts';
import type { Names } from './from-events.ts';
import type { Told } from './message.ts';

export type World = Pick<ClusterDeps, 'hosts' | 'clusters'> & {
  declarations: Declarations;
  problems: Pick<Problems, 'listAll' | 'onChange'>;
  names: Names;
  sql: PreparedRead;
};

/** The alarm of a problem; a node that was left behind is Down as well. */
const alarmOf = {
  NODE_DOWN: 'NODE_DOWN',
  NODE_STALE: 'NODE_DOWN',
  AGENT_SILENT: 'AGENT_SILENT',
  QUORUM_AT_RISK: 'QUORUM_AT_RISK',
  QUORUM_LOST: 'QUORUM_LOST',
  CLUSTER_SPLIT: 'CLUSTER_SPLIT',
  FLEET_DRIFT: 'FLEET_DRIFT',
} as const satisfies Partial<Record<ProblemKind, AlarmKind>>;
type OfProblem = (typeof alarmOf)[keyof typeof alarmOf];
const isOfProblem = (kind: AlarmKind): kind is OfProblem => Object.hasOwn(alarmOf, kind);

/** States in which the managers were just read. */
const readStates: ReadonlySet<string> = new Set(['DISCOVERED', 'HEALTHY', 'AT_RISK']);

/** What it was before it became what it is. */
const stateBefore = async (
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

const toldOf = async (
  kind: OfProblem,
  subjectId: string,
  clusterId: string | null,
  begins: boolean,
  world: World,
): Promise<Told> => {
  const { hosts, clusters, declarations, names, sql } = world;
  const cluster = names.cluster(clusterId);
  const found = clusterId === null ? null : clusters.find(clusterId);
  if (kind === 'NODE_DOWN') {
    const node = found?.nodes.get(subjectId);
    return {
      cluster,
      node: node ? { id: node.id, hostname: node.hostname, role: node.role } : null,
      host: names.hostOfNode(subjectId),
      from: (await stateBefore(sql, 'NODE', subjectId)) ?? (begins ? 'READY' : 'DOWN'),
      to: node?.status.state ?? null,
      page: `/nodes/${subjectId}`,
    };
  }
  if (kind === 'AGENT_SILENT') {
    const host = hosts.find(subjectId);
    return {
      cluster,
      host: host && { id: host.id, name: host.name },
      from: begins ? 'CONNECTED' : 'DISCONNECTED',
      to: host?.status ?? null,
      detail: { lastSeenAt: host?.lastSeenAt ?? null },
      page: `/hosts/${subjectId}`,
    };
  }
  if (kind === 'FLEET_DRIFT') {
    const differences = declarations.find(subjectId)?.drift.differences ?? [];
    return {
      cluster,
      from: begins ? 'IN_SYNC' : 'DRIFTED',
      to: begins ? 'DRIFTED' : 'IN_SYNC',
      detail: {
        differences: differences.length,
        // Never the values: an environment may be among them.
        first: differences.slice(0, 20).map(({ kind: of, id, name, path }) => ({ kind: of, id, name, path })),
      },
      page: '/fleet',
    };
  }
  const { state = null, managers = 0, reachable = 0, tolerates = 0 } = found ? toClusterScalars(found) : {};
  return {
    cluster,
    from: await stateBefore(sql, 'CLUSTER', subjectId),
    to: state,
    detail: { managers, reachable, tolerates },
    page: '/',
  };
};

/** Also while nobody knows: a node that is not known to be up, a cluster that cannot be read. */
const goesOn = ({ kind, subjectId, clusterId }: Condition, { clusters }: World): boolean => {
  const cluster = clusterId === null ? null : clusters.find(clusterId);
  if (!cluster) return false;
  if (kind === 'NODE_DOWN') return cluster.nodes.get(subjectId)?.status.state !== 'READY';
  const { state, tolerates } = toClusterScalars(cluster);
  if (kind === 'QUORUM_AT_RISK') return !readStates.has(state) || tolerates <= 0;
  return (kind === 'QUORUM_LOST' || kind === 'CLUSTER_SPLIT') && !readStates.has(state);
};

/** The problems that are alarms. */
export const listedAlarms = ({ problems }: Pick<World, 'problems'>) =>
  problems.listAll().flatMap(({ kind, subject, clusterId, since }) => {
    const alarm = Object.hasOwn(alarmOf, kind) ? alarmOf[kind as keyof typeof alarmOf] : null;
    return alarm === null ? [] : [{ kind: alarm, subjectId: subject.id, clusterId, since }];
  });

const ofProblems = async (
  holds: Conditions,
  world: World,
  mayEnd: (key: string) => boolean,
): Promise<Step[]> => {
  const listed = listedAlarms(world);
  const keys = new Set(listed.map(keyOf));
  const steps: Step[] = [];
  for (const each of listed) {
    if (holds.has(keyOf(each))) continue;
    const { kind, subjectId, clusterId } = each;
    steps.push({ do: 'begin', ...each, told: await toldOf(kind, subjectId, clusterId, true, world) });
  }
  for (const condition of holds.values()) {
    const { kind, subjectId, clusterId } = condition;
    const key = keyOf(condition);
    if (!isOfProblem(kind) || keys.has(key) || !mayEnd(key) || goesOn(condition, world)) continue;
    steps.push({ do: 'end', kind, subjectId, told: await toldOf(kind, subjectId, clusterId, false, world) });
  }
  return steps;
};

const ofTokens = (holds: Conditions, { clusters, names }: World, now: Date): Step[] => {
  const overdue = clusters
    .list()
    .filter(({ dissolvedAt }) => dissolvedAt === null)
    .flatMap((cluster) => findOverdueTokens(cluster, now).map((token) => ({ cluster, token })));
  const told = (clusterId: string | null, detail: Told['detail']): Told => ({
    cluster: names.cluster(clusterId),
    detail,
    page: '/',
  });
  const begins = new Map(
    overdue.map(({ cluster, token }): [string, Step] => {
      const of = { kind: 'TOKEN_OVERDUE' as const, subjectId: `${cluster.id} ${token.role}` };
      const since = token.due;
      return [
        keyOf(of),
        { do: 'begin', ...of, clusterId: cluster.id, since, told: told(cluster.id, { ...token }) },
      ];
    }),
  );
  return [
    ...[...begins].flatMap(([key, step]) => (holds.has(key) ? [] : [step])),
    ...[...holds.values()].flatMap((condition): Step[] =>
      condition.kind === 'TOKEN_OVERDUE' && !begins.has(keyOf(condition))
        ? [{ do: 'end', ...of(condition), told: told(condition.clusterId, roleOf(condition)) }]
        : [],
    ),
  ];
};

const of = ({ kind, subjectId }: Condition) => ({ kind, subjectId });
const roleOf = ({ told }: Condition): Told['detail'] => ({ role: told.detail?.role });

/** Why a condition can neither end nor go on; null: what it is about is there. */
const whyGone = (
  { kind, subjectId, clusterId }: Condition,
  { hosts, clusters, declarations }: World,
): string | null => {
  if (kind === 'AUDIT_UNAVAILABLE') return null;
  if (kind === 'AGENT_SILENT') {
    const host = hosts.find(subjectId);
    if (!host) return 'HOST_REMOVED';
    return host.status === 'REVOKED' || host.status === 'QUARANTINED' ? `HOST_${host.status}` : null;
  }
  const cluster = clusterId === null ? null : clusters.find(clusterId);
  if (!cluster) return 'CLUSTER_REMOVED';
  if (cluster.dissolvedAt) return 'CLUSTER_DISSOLVED';
  if (kind === 'NODE_DOWN' && !cluster.nodes.has(subjectId)) return 'NODE_REMOVED';
  return kind === 'FLEET_DRIFT' && !declarations.find(cluster.id) ? 'FLEET_FORGOTTEN' : null;
};

/**
 * What differs between what holds and what is; nothing, most of the time.
 * @param mayEnd false while it may be that nobody has looked yet
 */
export const stepsOfState = async (
  holds: Conditions,
  world: World,
  now: Date,
  mayEnd: (key: string) => boolean,
): Promise<Step[]> => {
  const gone = [...holds.values()].flatMap((condition): Step[] => {
    const reason = whyGone(condition, world);
    return reason === null ? [] : [{ do: 'drop', ...of(condition), reason }];
  });
  return [...gone, ...(await ofProblems(holds, world, mayEnd)), ...ofTokens(holds, world, now)];
};
