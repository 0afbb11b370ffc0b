// Compares an engine's tables with the running tasks after a restart or a change of gossip, until they agree.
import { groupBy } from '../../../shared/group-by.ts';
import { hasSafeVerboseInspect } from '../../hosts/preflight/engine-faults.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { Task } from '../tasks/tasks.ts';
import { listAttachedNetworks } from './attachments.ts';
import { findStoredGapStart, type GossipGap, gossipGraceMs } from './gossip.ts';
import { canReadOverlayState, type OverlayMember } from './members.ts';
import { type MissingTaskDeps, readMissingTasks } from './missing-tasks.ts';

/** `missing` is by task id. A task has lasted once two reads, a grace period apart, have lacked it. */
type TableCheck = {
  dueMs: number;
  missing: Map<string, { task: Task; sinceMs: number; isLasting: boolean }>;
};

const intervalMs = 30_000;
const lastingIntervalMs = 60_000;
const maxChecksPerRun = 5;

/** Returns the checks of one cluster. */
export const createTableChecks = (deps: MissingTaskDeps) => {
  /** By the node id of the viewer. */
  const checks = new Map<string, TableCheck>();

  const canCheck = ({ host }: OverlayMember): boolean =>
    canReadOverlayState(host) && hasSafeVerboseInspect(host.report?.engine?.version ?? '0');

  return {
    request: (member: OverlayMember, nowMs: number): void => {
      if (canCheck(member) && !checks.has(member.node.id))
        checks.set(member.node.id, { dueMs: nowMs, missing: new Map() });
    },
    runDue: async (cluster: Cluster, members: readonly OverlayMember[], nowMs: number): Promise<void> => {
      for (const id of checks.keys()) if (cluster.nodes.get(id)?.status.state !== 'READY') checks.delete(id);
      const due = members.filter(
        ({ node }) => (checks.get(node.id)?.dueMs ?? Number.POSITIVE_INFINITY) <= nowMs,
      );
      const attached = due.length > 0 && listAttachedNetworks(deps.state, cluster.id);
      if (!attached) return;
      const check = async (viewer: OverlayMember): Promise<void> => {
        const from = viewer.node.id;
        const before = checks.get(from)?.missing ?? new Map();
        const tasks = canCheck(viewer) ? await readMissingTasks(deps, cluster, attached, viewer) : [];
        if (tasks?.length === 0) return void checks.delete(from);
        const entries = tasks?.map((task) => {
          const sinceMs: number =
            before.get(task.id)?.sinceMs ??
            findStoredGapStart(cluster, { from, to: task.nodeId ?? '' }) ??
            nowMs;
          return [task.id, { task, sinceMs, isLasting: nowMs - sinceMs >= gossipGraceMs }] as const;
        });
        const missing: TableCheck['missing'] = entries ? new Map(entries) : before;
        const isLasting = [...missing.values()].some((entry) => entry.isLasting);
        checks.set(from, { dueMs: nowMs + (isLasting ? lastingIntervalMs : intervalMs), missing });
      };
      await Promise.all(due.slice(0, maxChecksPerRun).map(check));
    },
    listGaps: (): GossipGap[] =>
      [...checks].flatMap(([from, { missing }]) =>
        [...groupBy([...missing.values()], ({ task }) => task.nodeId ?? '')].map(([to, entries]) => ({
          from,
          to,
          sinceMs: Math.min(...entries.map(({ sinceMs }) => sinceMs)),
          isLasting: entries.some(({ isLasting }) => isLasting),
          serviceIds: [...new Set(entries.flatMap(({ task }) => task.serviceId ?? []))],
        })),
      ),
  };
};
