// Waits for a node in drain to become empty, by polling its tasks until all of them have ended.

import type { Clock } from '../../../shared/clock.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { quoteForShell } from '../../../shared/shell-quote.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { ClusterReader } from '../clusters/observe/read.ts';
import { hasNotEnded, isActiveJobTask, isDelayed, type Task } from '../tasks/tasks.ts';
import type { NodeUpdater } from './change.ts';
import { findNodeReference } from './node-reference.ts';
import { requireNode } from './plan.ts';
import type { WorkloadReader } from './workload.ts';

export type EmptyDeps = Pick<ClusterDeps, 'clusters' | 'hosts'> & {
  change: NodeUpdater;
  read: ClusterReader;
  workload: WorkloadReader;
  clock: Clock;
};

/** EMPTY: no task is left. CANCELLED: the operation was cancelled first, and the node is still in drain. */
export type DrainResult = 'EMPTY' | 'CANCELLED';

const pollIntervalMs = 500;
/** A failure names at most this many tasks, but counts all of them. */
const maxNamedTasks = 10;
const jobsLeftDetail = 'only jobs are left, which Swarm lets run to their end';

/** Formats tasks with their services' names, if those can be read. */
const formatTasks = async (
  { workload }: EmptyDeps,
  clusterId: string,
  tasks: readonly Task[],
): Promise<string> => {
  const services = await workload.ofCluster(clusterId).then(
    (read) => new Map(read.services.map(({ id, name }) => [id, name])),
    () => new Map<string, string>(),
  );
  const named = tasks.slice(0, maxNamedTasks).map(({ id, serviceId, slot, state }) => {
    const service = serviceId === null ? 'a task' : (services.get(serviceId) ?? serviceId);
    return `${service}${slot ? `.${slot}` : ''} (${id}, ${state})`;
  });
  return formatNames(named, maxNamedTasks, tasks.length);
};

/** Swarm moves a delayed task only when its delay is over, which can take days. It runs nothing until then. */
export const occupiesNode = (task: Task): boolean => hasNotEnded(task) && !isDelayed(task);

type DrainSnapshot = { node: NodeObservation; left: Task[]; began: Date };

/**
 * Waits until all tasks of a node in drain have ended. It polls at least once, even after the deadline,
 * because the node may already be empty after a restart.
 * @param onProgress receives the number of remaining tasks after each poll.
 * @throws Failure DRAIN_DEADLINE with the remaining tasks, NODE_NOT_FOUND, or NOT_OBSERVED if the node is no
 * longer in drain.
 */
export const awaitEmpty = (
  deps: EmptyDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  deadline: Date,
  onProgress: (tasks: number) => void,
): Promise<DrainResult> =>
  run.step('await empty', nodeId, async (setDetail) => {
    let wasDown = false;
    const polled: { last: DrainSnapshot | null; readError: Failure | null } = { last: null, readError: null };
    /** Neither read is cached. The node is read first, to confirm that it is in drain, then its tasks. */
    const readSnapshot = async (): Promise<DrainSnapshot | null> => {
      try {
        const state = await deps.read.fresh(clusterId);
        const node = requireNode(state, nodeId);
        const tasks = await deps.workload.ofNode(clusterId, nodeId);
        return { node, left: tasks.filter(occupiesNode), began: state.began };
      } catch (error) {
        if (!(error instanceof Failure) || error.code === 'NODE_NOT_FOUND') throw error;
        polled.readError = error;
        return null;
      }
    };
    const result = await waitFor<DrainResult>(
      run,
      async () => {
        if (run.cancel.aborted) return 'CANCELLED';
        const snapshot = await readSnapshot();
        if (!snapshot) return null;
        polled.last = snapshot;
        if (snapshot.node.availability !== 'DRAIN')
          throw new Failure(
            'NOT_OBSERVED',
            `someone set ${snapshot.node.hostname} to ${snapshot.node.availability} during the drain`,
            'check the node, then try again',
          );
        onProgress(snapshot.left.length);
        const { hostname, status } = snapshot.node;
        if (snapshot.left.length > 0) {
          const isDown = status.state !== 'READY';
          if (isDown) setDetail(`${hostname} is down; its tasks can end only when it is back`);
          else if (snapshot.left.every(isActiveJobTask)) setDetail(jobsLeftDetail);
          else if (wasDown) setDetail(`${hostname} is back; its tasks are ending`);
          wasDown ||= isDown;
          return null;
        }
        run.observed(snapshot.began);
        return 'EMPTY';
      },
      { deadline, intervalMs: pollIntervalMs },
    );
    if (result !== null) return result;
    throw await createDeadlineFailure(deps, clusterId, nodeId, polled.last, polled.readError);
  });

const createDeadlineFailure = async (
  deps: EmptyDeps,
  clusterId: string,
  nodeId: string,
  last: DrainSnapshot | null,
  readError: Failure | null,
): Promise<Failure> => {
  if (!last)
    return new Failure(
      'DRAIN_DEADLINE',
      `node ${nodeId} is in drain, but its tasks could not be read: ${readError?.message ?? 'no answer'}`,
      'check the node, then try again',
    );
  const { node, left } = last;
  const hasOnlyJobs = left.every(isActiveJobTask);
  return new Failure(
    'DRAIN_DEADLINE',
    `${node.hostname} stays in drain with ${left.length} tasks left: ${await formatTasks(deps, clusterId, left)}${hasOnlyJobs ? `; ${jobsLeftDetail}` : ''}`,
    `run it again to keep waiting, ${hasOnlyJobs ? '' : 'check why the tasks do not stop, '}or run: skep node update --availability active ${quoteForShell(findNodeReference(deps, node))}`,
  );
};
