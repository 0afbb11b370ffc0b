// Pauses a node with local data that reconnects late after a manager outage, until its old tasks have ended. Swarm
// replaces the tasks of a Down node without waiting for them (swarmkit manager/orchestrator/restart), so the node
// would otherwise start a replacement while the old container still writes to the same volume.
import { sh } from '../../../../shared/shell-quote.ts';
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { findNodeReference } from '../../../swarm/nodes/node-reference.ts';
import { setAvailability, withdrawRequests } from '../../../swarm/nodes/requests.ts';
import { hasNotEnded, isEnding } from '../../../swarm/tasks/tasks.ts';
import { listHomeNodeIds } from './data-homes.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan } from './plan.ts';

const pollIntervalMs = 500;
/** Every node is UNKNOWN for a moment after an election, and becomes Down after 30 seconds by default. */
const maxUnknownMs = 10_000;
/** How long a node that has returned may take to stop its old tasks, once the maintenance has ended. */
const stopTimeoutMs = 60_000;

const createLateNodeGuard = (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId, dataHomes = {} }: MaintenancePlan,
  { nodeId: managerId, work }: MaintainedNode,
) => {
  const dataNodeIds = listHomeNodeIds(Object.values(dataHomes).flat()).filter((id) => id !== managerId);
  const unknownSinceMs = new Map<string, number>();
  const findNode = (id: string): NodeObservation | undefined => deps.clusters.find(clusterId)?.nodes.get(id);
  const listPaused = (): NodeObservation[] => (work.lateNodeIds ?? []).flatMap((id) => findNode(id) ?? []);

  /** A node can be late several times, and each write needs its own step. */
  const writePause = async (id: string): Promise<void> => {
    work.lateNodeWrites = (work.lateNodeWrites ?? 0) + 1;
    await run.persist();
    await setAvailability(deps, run, clusterId, id, 'PAUSE', {
      stepKey: `${managerId}-${work.lateNodeWrites}`,
    });
  };

  const isLate = ({ id, status: { state } }: NodeObservation): boolean => {
    const nowMs = run.clock.monotonicMs();
    const sinceMs = unknownSinceMs.get(id) ?? nowMs;
    if (state === 'READY') unknownSinceMs.delete(id);
    else unknownSinceMs.set(id, sinceMs);
    return state === 'DOWN' || (state !== 'READY' && nowMs - sinceMs >= maxUnknownMs);
  };

  const pause = async ({ id, hostname }: NodeObservation): Promise<void> => {
    work.lateNodeIds = [...new Set([...(work.lateNodeIds ?? []), id])];
    await run.step('pause late node', id, async (updateStep) => {
      updateStep(`${hostname} starts no task until its old ones have ended`);
      await writePause(id);
    });
  };

  const activateIfSafe = async (id: string): Promise<void> => {
    const node = (await deps.read.fresh(clusterId)).nodes.find((other) => other.id === id);
    if (node?.availability === 'PAUSE') {
      if (node.status.state !== 'READY') return;
      const tasks = await deps.workload.ofNode(clusterId, id);
      if (tasks.some((task) => hasNotEnded(task) && isEnding(task))) return;
      await run.step('activate late node', id, () => withdrawRequests(deps, run, clusterId, id));
    }
    work.lateNodeIds = (work.lateNodeIds ?? []).filter((other) => other !== id);
    await run.persist();
  };

  /** Without a quorum, reads and writes fail, and the next poll repeats them. */
  const activateReturned = async (): Promise<void> => {
    for (const { id, status } of listPaused())
      if (status.state === 'READY') await activateIfSafe(id).catch(ignoreFailure);
  };

  return {
    poll: async (): Promise<void> => {
      if (deps.clusters.find(clusterId)?.readError) return;
      for (const node of dataNodeIds.flatMap((id) => findNode(id) ?? []))
        if (isLate(node) && node.availability === 'ACTIVE') await pause(node).catch(ignoreFailure);
      await activateReturned();
    },
    finish: async (): Promise<void> => {
      const poll = async (): Promise<true | null> => {
        await activateReturned();
        return listPaused().every(({ status }) => status.state !== 'READY') || null;
      };
      await waitFor(run, poll, { timeoutMs: stopTimeoutMs, intervalMs: pollIntervalMs });
      for (const { id, hostname, availability } of listPaused()) {
        if (availability !== 'PAUSE') continue;
        const message = `${hostname} stays paused, because a new task could write to the volume of an old one. When it is back and its old tasks have ended, run: ${sh`skep node update --availability active ${findNodeReference(deps, { id, hostname })}`}`;
        run.warn({ code: 'TWO_WRITERS', message, target: id });
      }
    },
  };
};

/** Guards the other nodes while the phases of a manager outage run. */
export const guardLateNodes = async <Result>(
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
  runPhases: () => Promise<Result>,
): Promise<Result> => {
  if (!node.work.causesOutage) return runPhases();
  const guard = createLateNodeGuard(deps, run, plan, node);
  let hasEnded = false;
  const poll = async (): Promise<true | null> => {
    if (hasEnded) return true;
    await guard.poll();
    return null;
  };
  const [phases, polling] = await Promise.allSettled([
    runPhases().finally(() => {
      hasEnded = true;
    }),
    waitFor(run, poll, { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs }),
  ]);
  if (polling.status === 'rejected') throw polling.reason;
  await guard.finish();
  if (phases.status === 'rejected') throw phases.reason;
  return phases.value;
};
