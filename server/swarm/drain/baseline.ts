// Records how complete a node's services are before it is drained, and finds those that are less complete now.

import { groupBy } from '../../../shared/group-by.ts';
import type { Run } from '../../operations/action.ts';
import { fromOperationRow } from '../../operations/operation.ts';
import type { Database } from '../../platform/database/database.ts';
import { catchFailure, Failure, toFailureInfo } from '../../platform/failure.ts';
import type { Workload, WorkloadReader } from '../nodes/workload.ts';
import { getServiceKind, isKnownServer, restartsAfterSuccess } from '../services/kinds/service-kind.ts';
import type { SwarmState } from '../services/state.ts';
import { retryRead } from '../services/temporary/remove-temporary.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';

/** A service that had a running task on the node. `running` counts its tasks on all nodes. */
export type ServiceBaseline = {
  id: string;
  name: string;
  isGlobal: boolean;
  running: number;
  /** It is a server, and its restart policy may leave an ended task without a replacement. */
  mayNeedRestart?: true;
};
export type Baseline = ServiceBaseline[];
/** The part of a plan that stores the baselines, by node id. Plans of earlier versions lack it. */
export type BaselinePlan = { clusterId: string; baselines?: Record<string, Baseline> };

export type BaselineDeps = { workload: WorkloadReader; state: SwarmState; db: Pick<Database, 'read'> };

/** A task that is this young, after two failures in its slot, belongs to a crash loop. */
const crashLoopAgeMs = 60_000;
const maxEarlierDrains = 50;

const isInCrashLoop = (taskId: string, serviceTasks: readonly Task[], nowMs: number): boolean => {
  const task = serviceTasks.find(({ id }) => id === taskId);
  const isSameSlot = (other: Task): boolean =>
    task?.slot ? other.slot === task.slot : other.nodeId === task?.nodeId;
  const recentExits = serviceTasks.filter(
    (other) =>
      isSameSlot(other) &&
      ['FAILED', 'COMPLETE'].includes(other.state) &&
      nowMs - Date.parse(other.stateAt) < crashLoopAgeMs,
  );
  return recentExits.length >= 2;
};

export const groupRunningTasks = ({ tasks }: Workload): Map<string | null, Workload['tasks']> =>
  groupBy(
    tasks.filter(({ state }) => state === 'RUNNING'),
    ({ serviceId }) => serviceId,
  );

/**
 * Only servers count, unless they are already broken. A task that is still starting counts.
 * @param nodeId null selects all services, and counts the tasks of global ones like replicas.
 * @param isRequired waits out a transient failure of the read. Any other failure only causes a warning.
 */
export const readBaseline = async (
  { workload, state }: BaselineDeps,
  run: Run,
  clusterId: string,
  nodeId: string | null,
  isRequired = true,
): Promise<Baseline> => {
  const readWorkload = (): Promise<Workload> => workload.ofCluster(clusterId);
  const read = await (isRequired ? retryRead(run, readWorkload) : readWorkload()).catch(catchFailure);
  if (read instanceof Failure) {
    if (isRequired && toFailureInfo(read).retryable) throw read;
    run.warn({
      code: 'WORKLOAD_UNKNOWN',
      message: `Skep cannot check the replacement tasks: ${read.message}`,
      target: null,
    });
    return [];
  }
  const nowMs = run.clock.now().getTime();
  const isSelected = (task: { nodeId: string | null }): boolean => nodeId === null || task.nodeId === nodeId;
  const tasksByService = groupBy(read.tasks, ({ serviceId }) => serviceId);
  return read.services.flatMap(({ id, name, modes }) => {
    const tasks = tasksByService.get(id) ?? [];
    if (modes.some((mode) => mode.endsWith('Job')) || !tasks.some(isSelected)) return [];
    const history = state.tasks(clusterId, id);
    const service = state.service(clusterId, id);
    if (service && getServiceKind({ service, tasks: history }).kind !== 'server') return [];
    const hasFailedBefore = history.some((task) => !hasNotEnded(task) && task.error !== null);
    const healthy = tasks.filter((task) =>
      task.state === 'RUNNING'
        ? !isInCrashLoop(task.id, history, nowMs)
        : task.state === 'STARTING' && !hasFailedBefore,
    );
    const mayNeedRestart =
      service &&
      (!restartsAfterSuccess(service) || Boolean(service.restartPolicy?.maxAttempts)) &&
      isKnownServer({ service, tasks: history }, run.clock.now());
    return healthy.some(isSelected)
      ? [
          {
            id,
            name,
            isGlobal: nodeId !== null && modes.includes('Global'),
            running: healthy.length,
            ...(mayNeedRestart && { mayNeedRestart }),
          },
        ]
      : [];
  });
};

/** A drained node has no tasks any more, so only the drain that emptied it knows what ran there. */
const findEarlierBaseline = async (
  { db }: BaselineDeps,
  clusterId: string,
  nodeId: string,
): Promise<Baseline> => {
  const rows = await db.read.operation.findMany({
    where: { clusterId, action: { in: ['drainNodes', 'decommissionNodes'] }, state: { not: 'REFUSED' } },
    orderBy: { id: 'desc' },
    take: maxEarlierDrains,
  });
  const plans = rows.map((row) => fromOperationRow(row).plan as BaselinePlan | null);
  return plans.map((plan) => plan?.baselines?.[nodeId]).find((baseline) => baseline !== undefined) ?? [];
};

/** Returns the node's baseline. The first call stores it, because the drain destroys what it is made from. */
export const recordBaseline = async (
  deps: BaselineDeps,
  run: Run,
  plan: BaselinePlan,
  { id, availability }: { id: string; availability: string },
  isRequired = true,
): Promise<Baseline> => {
  const stored = plan.baselines?.[id];
  if (stored) return stored;
  const baseline =
    availability === 'DRAIN'
      ? await findEarlierBaseline(deps, plan.clusterId, id)
      : await readBaseline(deps, run, plan.clusterId, id, isRequired);
  plan.baselines = { ...plan.baselines, [id]: baseline };
  if (baseline.length > 0 || isRequired) await run.persist();
  return baseline;
};
