// Waits until the containers of removed services have ended, so that their volumes and addresses are free.
import type { Run } from '../../../../operations/action.ts';
import type { Target } from '../../../../operations/operation.ts';
import { skipTarget } from '../../../../operations/skip-targets.ts';
import { waitFor } from '../../../../operations/wait.ts';
import { Failure, ignoreFailure, toFailureInfo } from '../../../../platform/failure.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { type ManagerDeps, queryManager } from '../../../../swarm/clusters/managers/query-manager.ts';
import { hasNotEnded, parseTasks, type Task } from '../../../../swarm/tasks/tasks.ts';

const pollIntervalMs = 250;

/** @returns by node id, the tasks that have not ended by the deadline, or null if they could not be read. */
export const waitForRemovedTasks = async (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  serviceIds: ReadonlySet<string | null>,
  deadline: Date,
): Promise<Map<string, Task[] | null>> => {
  const { clusters } = deps;
  // The tasks of a removed service can be found only through their nodes. Null means that the read failed.
  const pending = new Map<string, Task[] | null>(
    [...requireCluster(clusters, clusterId).nodes.keys()].map((id) => [id, null]),
  );
  const readNode = async (nodeId: string): Promise<void> => {
    const read = await queryManager(deps, clusterId, { kind: 'ReadTasks', node: nodeId }).catch(
      ignoreFailure,
    );
    const tasks = read && parseTasks(read.tasks);
    const remaining = tasks?.filter((task) => serviceIds.has(task.serviceId) && hasNotEnded(task)) ?? null;
    const node = requireCluster(clusters, clusterId).nodes.get(nodeId);
    if (remaining?.length && node?.status.state === 'DOWN') {
      const message = `${node.hostname} is down, so containers of this stack may still run there`;
      run.warn({ code: 'NODE_DOWN', message, target: nodeId });
    }
    if (remaining?.length === 0 || !node || node.status.state === 'DOWN') pending.delete(nodeId);
    else pending.set(nodeId, remaining);
  };
  await run.step('observe', null, (report) =>
    waitFor(
      run,
      async () => {
        await Promise.all([...pending.keys()].map(readNode));
        report(`${[...pending.values()].flatMap((tasks) => tasks ?? []).length} tasks have not ended`);
        return pending.size === 0 || run.cancel.aborted || null;
      },
      { deadline, intervalMs: pollIntervalMs },
    ),
  );
  return pending;
};

/** Marks the targets of the services whose tasks outlast the deadline as failed. */
export const awaitRemovedTasks = async (
  deps: ManagerDeps,
  run: Run,
  clusterId: string,
  deadline: Date,
  targets: readonly Target[] = run.operation.targets,
): Promise<void> => {
  const removed = targets.filter(({ kind, state }) => kind === 'SERVICE' && state === 'SUCCEEDED');
  if (removed.length === 0) return;
  const serviceIds = new Set(removed.map(({ id }) => id));
  const pending = await waitForRemovedTasks(deps, run, clusterId, serviceIds, deadline);
  for (const target of removed) {
    const isLeft = [...pending.values()].some(
      (tasks) => tasks?.some(({ serviceId }) => serviceId === target.id) ?? true,
    );
    if (!isLeft) continue;
    const message = `${target.name} is removed, but some of its tasks have not ended`;
    if (run.cancel.aborted) skipTarget(target, `cancelled; ${message}`);
    else {
      target.state = 'FAILED';
      target.failure = toFailureInfo(
        new Failure('NOT_CONVERGED', message, 'see the tasks of the nodes: skep node ps'),
      );
    }
  }
};
