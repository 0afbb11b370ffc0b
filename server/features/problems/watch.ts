// Keeps the list of what is wrong: looks again when something it rests on changed, and when a problem has lasted long enough.

import type { RejectedAgents } from '../../hosts/agents/rejected-agents.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Database } from '../../platform/database/database.ts';
import type { Platform } from '../../platform/platform.ts';
import { createLatchedWakeSignal } from '../../platform/wake-signal.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import type { SwarmState } from '../../swarm/services/state.ts';
import type { WhyTask } from '../../swarm/services/why-task.ts';
import type { Declarations } from '../fleet/declarations.ts';
import type { Usage } from '../usage/usage.ts';
import { factsOfCluster } from './of-clusters.ts';
import { factsOfContainers } from './of-containers.ts';
import { failoverFacts } from './of-failover.ts';
import { factsOfHost, factsOfNode } from './of-hosts.ts';
import { factsOfServer } from './of-server.ts';
import { factsOfServices } from './of-services.ts';
import { byWeight, type Fact, idOf, type Problem } from './problem.ts';

export type ProblemSources = Pick<ClusterDeps, 'clusters' | 'hosts'> & {
  state: SwarmState;
  whyTask: WhyTask;
  usage: Usage;
  declarations: Declarations;
  rejectedAgents: RejectedAgents;
};

export type Problems = Awaited<ReturnType<typeof createProblems>>;

const apartMs = 100;
/** What follows from the time alone is seen after so long. */
const restMs = 10_000;
/** So long after a start agents come back; until then, what was wrong before still is. */
const settleMs = 30_000;

/** Those that an earlier process told of and that have not ended. */
export const toldBefore = async ({ read }: Database): Promise<Map<string, Problem>> => {
  const newest = await read.event.groupBy({
    by: ['subjectId'],
    where: { topic: 'PROBLEM' },
    _max: { seq: true },
  });
  const seqs = newest.flatMap(({ _max }) => _max.seq ?? []);
  // With a second condition Prisma would not split a list that is too long for SQLite.
  const rows = await read.event.findMany({ where: { seq: { in: seqs } } });
  return new Map(
    rows
      .filter(({ kind }) => kind !== 'REMOVED')
      .map(({ subjectId, afterJson }) => {
        const problem: Problem = JSON.parse(afterJson);
        return [subjectId, { ...problem, since: new Date(problem.since) }];
      }),
  );
};

export const createProblems = async ({
  db,
  events,
  clock,
  log,
  shortMs,
  agentUrls,
  ...sources
}: ProblemSources &
  Platform & {
    /** How long a lost connection is no problem. */
    shortMs: number;
    agentUrls: readonly string[];
  }) => {
  const { clusters, hosts, state, whyTask, usage, declarations, rejectedAgents } = sources;
  /** Agents can connect from then on. */
  let startedAt = clock.now();
  const { wake, wait } = createLatchedWakeSignal(clock);
  const stopping = new AbortController();
  /** As the events tell it. */
  let told: ReadonlyMap<string, Problem> = await toldBefore(db);
  let open = told;
  let sorted: readonly Problem[] = [...open.values()].sort(byWeight);
  const firstSeen = new Map<string, Date>();
  /** When another problem last said it already. */
  const coveredAt = new Map<string, number>();
  const listeners: (() => void)[] = [];
  let unrecordedSince: Date | null = null;

  const factsNow = async (now: Date): Promise<Fact[]> => {
    const facts = factsOfServer(rejectedAgents.list(), unrecordedSince);
    for (const cluster of clusters.list()) {
      if (cluster.dissolvedAt) continue;
      facts.push(...factsOfCluster(cluster, hosts, declarations.find(cluster.id), now, shortMs));
      // Of a cluster that cannot be read nothing newer is known.
      if (cluster.readError) continue;
      for (const node of cluster.nodes.values()) facts.push(...factsOfNode(cluster, node, hosts, shortMs));
      const of = { clusterId: cluster.id, whyTask, now };
      facts.push(
        ...(await factsOfServices(state.services(cluster.id), (id) => state.tasks(cluster.id, id), of)),
      );
    }
    const tasksOf = (clusterId: string, service: string) =>
      !clusters.find(clusterId)?.readError && state.knowsTasks(clusterId, service)
        ? state.tasks(clusterId, service)
        : null;
    for (const host of hosts.list()) {
      const told = {
        usage: usage.ofHost(host.id),
        clockAheadMs: usage.clockAheadMs(host.id),
        unreadableDisk: usage.unreadableDiskOf(host.id),
      };
      facts.push(...factsOfHost(host, told, shortMs), ...failoverFacts(host, agentUrls));
      facts.push(...factsOfContainers(host, usage.tasksOn(host.id), tasksOf, shortMs));
    }
    return facts;
  };

  /** Whether it cannot be told whether an earlier problem is over: nobody has looked since the server started, or can. */
  const isUnknown = ({ kind, clusterId, subject }: Problem, now: Date): boolean => {
    // This one follows from the stored report.
    if (kind === 'NO_FAILOVER') return false;
    // Agents come back one after the other, and only then tell of their engines and disks.
    if (kind === 'TASK_PAUSED' || kind === 'TASK_LEFT_RUNNING')
      return now.getTime() - startedAt.getTime() < settleMs;
    if (subject.kind === 'HOST')
      return kind !== 'AGENT_SILENT' && now.getTime() - startedAt.getTime() < settleMs;
    const cluster = clusterId === null ? null : clusters.find(clusterId);
    if (!cluster || cluster.dissolvedAt) return false;
    const wasRead = cluster.observedAt !== null && cluster.observedAt > startedAt;
    if (subject.kind === 'CLUSTER') return !wasRead && !cluster.readError;
    if (!wasRead || cluster.readError) return true;
    return subject.kind === 'SERVICE' && state.readAt(cluster.id).tasks === null;
  };

  /** @returns when the next one has lasted long enough */
  const look = async (): Promise<number> => {
    const now = clock.now();
    const found = new Map<string, Problem>();
    const seen = new Set<string>();
    const covers: { id: string; by: string; graceMs: number }[] = [];
    let nextMs = restMs;
    for (const { graceMs, topic, since, coveredBy, ...fact } of await factsNow(now)) {
      const id = idOf({ topic, ...fact });
      seen.add(id);
      if (coveredBy) covers.push({ id, by: coveredBy, graceMs });
      const before = open.get(id);
      const first = firstSeen.get(id) ?? now;
      firstSeen.set(id, first);
      // By the clock of a manager, which may be ahead of this one.
      const began = since && since < first ? since : first;
      const dueMs = Math.max(began.getTime(), startedAt.getTime()) + graceMs - now.getTime();
      if (before && before.kind !== fact.kind && isUnknown(before, now)) found.set(id, before);
      else if (before || dueMs <= 0) found.set(id, { id, ...fact, since: before?.since ?? began });
      else nextMs = Math.min(nextMs, dueMs);
    }
    for (const id of firstSeen.keys()) if (!seen.has(id)) firstSeen.delete(id);
    for (const [id, problem] of open) if (!seen.has(id) && isUnknown(problem, now)) found.set(id, problem);
    // Also with one that is not known to be over. When that ends, this one may end a moment later: an agent tells of its engine
    // after the managers have heard of it.
    for (const { id, by, graceMs } of covers) {
      const problem = found.get(id);
      if (found.has(by)) coveredAt.set(id, now.getTime());
      const againMs = (coveredAt.get(id) ?? Number.NEGATIVE_INFINITY) + graceMs - now.getTime();
      if (problem && (found.has(by) || againMs > 0)) found.set(id, { ...problem, isCovered: true });
      if (againMs > 0) nextMs = Math.min(nextMs, againMs);
    }
    for (const id of coveredAt.keys()) if (!found.has(id)) coveredAt.delete(id);
    open = found;
    sorted = [...found.values()].filter(({ isCovered }) => !isCovered).sort(byWeight);
    for (const listener of listeners) listener();
    await tell();
    return nextMs;
  };

  const tell = async (): Promise<void> => {
    const [before, now] = [told, new Map(sorted.map((problem) => [problem.id, problem]))];
    const ids = new Set([...before.keys(), ...now.keys()]);
    const changed = [...ids].flatMap((id) => {
      const [old, problem] = [before.get(id) ?? null, now.get(id) ?? null];
      const changes = diffValues(
        old && JSON.parse(JSON.stringify(old)),
        problem && JSON.parse(JSON.stringify(problem)),
      );
      return changes.length > 0 ? [{ id, old, problem, changes: old && problem ? changes : [] }] : [];
    });
    if (changed.length === 0) return;
    await events.transact(async (_, emit) => {
      for (const { id, old, problem, changes } of changed)
        await emit({
          topic: 'PROBLEM',
          kind: problem === null ? 'REMOVED' : old === null ? 'ADDED' : 'UPDATED',
          clusterId: (problem ?? old)?.clusterId ?? null,
          subjectId: id,
          before: old,
          after: problem ?? old,
          changes,
          operationId: null,
        });
    });
    told = now;
  };

  clusters.onChange(wake);
  events.reader.onCommitted((rows) => {
    if (rows.some(({ topic }) => topic === 'FLEET')) wake();
  });
  clusters.onForgotten(wake);
  hosts.onChange(wake);
  hosts.onRemove(wake);
  rejectedAgents.onChange(wake);
  const forget = state.onChange(wake);
  let loop = Promise.resolve();
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const began = clock.monotonicMs();
      const nextMs = await look().catch((error: unknown) => {
        if (!stopping.signal.aborted) log.error({ err: error }, 'problems could not be looked for');
        return restMs;
      });
      // In a large cluster something always changes: looking takes a tenth of the time at most.
      const tookMs = clock.monotonicMs() - began;
      await clock.delay(Math.max(apartMs, 10 * tookMs), stopping.signal);
      await wait(nextMs, stopping.signal);
    }
  };

  return {
    /** Worst first. */
    list: (): readonly Problem[] => sorted,
    /** Also those that another problem says already. */
    all: (): readonly Problem[] => [...open.values()],
    onChange: (listener: () => void): void => void listeners.push(listener),
    /** A change could not be put on record, or one could again. */
    recorded: (could: boolean): void => {
      unrecordedSince = could ? null : (unrecordedSince ?? clock.now());
      wake();
    },
    /** Begins to look. Until then the list is that of before. */
    start: (): void => {
      startedAt = clock.now();
      loop = run();
    },
    stop: async (): Promise<void> => {
      forget();
      stopping.abort();
      await loop;
    },
  };
};
