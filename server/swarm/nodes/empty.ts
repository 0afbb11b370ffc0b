// Emptying one node: drain is asked for and seen, then its tasks are read until none is left that has not ended.

import type { Clock } from '../../../shared/clock.ts';
import { hints } from '../../../shared/hints.ts';
import type { Run } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import type { ClusterReader } from '../clusters/observe/read.ts';
import { setAvailability } from './availability.ts';
import type { ChangeNode } from './change.ts';
import { hasNotEnded, type Task } from './tasks.ts';
import type { ReadWorkload } from './workload.ts';

export type EmptyDeps = { change: ChangeNode; read: ClusterReader; workload: ReadWorkload; clock: Clock };

/** EMPTY: no task is left. CANCELLED: somebody cancelled before, the node is still in drain. */
export type Emptied = 'EMPTY' | 'CANCELLED';

const lookEveryMs = 500;
/** Named in a failure; all are counted. */
const namedTasks = 10;

/** Gives the node the availability back that it had before the operation. */
export const restore = (
  deps: EmptyDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  earlier: Availability,
): Promise<void> =>
  run.step('restore availability', nodeId, () => setAvailability(deps, run, clusterId, nodeId, earlier));

/** Tasks by the names of their services, where those can be read. */
const nameTasks = async (
  { workload }: EmptyDeps,
  clusterId: string,
  tasks: readonly Task[],
): Promise<string> => {
  const services = await workload.ofCluster(clusterId).then(
    (read) => new Map(read.services.map(({ id, name }) => [id, name])),
    () => new Map<string, string>(),
  );
  const named = tasks.slice(0, namedTasks).map(({ id, serviceId, slot, state }) => {
    const service = serviceId === null ? 'a task' : (services.get(serviceId) ?? serviceId);
    return `${service}${slot ? `.${slot}` : ''} (${id}, ${state})`;
  });
  return `${named.join(', ')}${tasks.length > named.length ? ` and ${tasks.length - named.length} more` : ''}`;
};

type Look = { node: NodeObservation; left: Task[]; began: Date };

/**
 * Waits until the node, in drain, has no task that has not ended. At least one look is taken, also after the deadline:
 * after a restart it may be empty already.
 * @param left hears how many tasks are left, at each look.
 * @throws Failure DRAIN_DEADLINE with the tasks left, NODE_NOT_FOUND, NOT_OBSERVED when it is no longer in drain.
 */
export const awaitEmpty = (
  deps: EmptyDeps,
  run: Run,
  clusterId: string,
  nodeId: string,
  deadline: Date,
  left: (tasks: number) => void,
): Promise<Emptied> =>
  run.step('await empty', nodeId, async (tell) => {
    let wasAway = false;
    const seen: { last: Look | null; trouble: Failure | null } = { last: null, trouble: null };
    /** Both reads begin now: the node is seen in drain, then its tasks. */
    const look = async (): Promise<Look | null> => {
      try {
        const state = await deps.read.fresh(clusterId);
        const node = state.nodes.find(({ id }) => id === nodeId);
        if (!node)
          throw new Failure(
            'NODE_NOT_FOUND',
            `the cluster no longer has node ${nodeId}`,
            hints.listNodes.api,
          );
        const tasks = await deps.workload.ofNode(clusterId, nodeId);
        return { node, left: tasks.filter(hasNotEnded), began: state.began };
      } catch (error) {
        if (!(error instanceof Failure) || error.code === 'NODE_NOT_FOUND') throw error;
        seen.trouble = error;
        return null;
      }
    };
    const emptied = await waitFor<Emptied>(
      run,
      async () => {
        if (run.cancel.aborted) return 'CANCELLED';
        const now = await look();
        if (!now) return null;
        seen.last = now;
        if (now.node.availability !== 'DRAIN')
          throw new Failure(
            'NOT_OBSERVED',
            `someone set ${now.node.hostname} to ${now.node.availability} during the drain`,
            'check the node, then try again',
          );
        left(now.left.length);
        const { hostname, status } = now.node;
        if (now.left.length > 0) {
          const isAway = status.state !== 'READY';
          if (isAway) tell(`${hostname} is down; its tasks can end only when it is back`);
          else if (wasAway) tell(`${hostname} is back; its tasks are ending`);
          wasAway ||= isAway;
          return null;
        }
        run.observed(now.began);
        return 'EMPTY';
      },
      { deadline, intervalMs: lookEveryMs },
    );
    if (emptied !== null) return emptied;
    throw await tooLate(deps, clusterId, nodeId, seen.last, seen.trouble);
  });

const tooLate = async (
  deps: EmptyDeps,
  clusterId: string,
  nodeId: string,
  last: Look | null,
  trouble: Failure | null,
): Promise<Failure> => {
  if (!last)
    return new Failure(
      'DRAIN_DEADLINE',
      `node ${nodeId} is in drain, but its tasks could not be read: ${trouble?.message ?? 'no answer'}`,
      'check the node, then try again',
    );
  const { node, left } = last;
  return new Failure(
    'DRAIN_DEADLINE',
    `${node.hostname} stays in drain with ${left.length} tasks left: ${await nameTasks(deps, clusterId, left)}`,
    `run it again to keep waiting, check why the tasks do not stop, or run: skep node update --availability active ${node.hostname}`,
  );
};
