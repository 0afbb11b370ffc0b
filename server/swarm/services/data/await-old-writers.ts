// Delays the activation of a node until no old task there writes to the data of a waiting one.

import { serviceReadCommands } from '../../../../protocol/allow.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure, remedyFromSteps } from '../../../platform/failure.ts';
import { nodeSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { requireCluster } from '../../clusters/find.ts';
import type { Managers } from '../../clusters/managers/managers.ts';
import { findSuitableManagers } from '../../clusters/managers/suitable-managers.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { Clusters } from '../../clusters/registry.ts';
import { describeTasks, type LeftoverDeps, readRunningTasks } from '../../membership/leftover-tasks.ts';
import type { OldWriterCheck } from '../../nodes/availability.ts';
import type { WorkloadReader } from '../../nodes/workload.ts';
import { formatStopTask } from '../../tasks/container-commands.ts';
import type { OldTask } from '../../tasks/old-tasks.ts';
import type { SwarmState } from '../state.ts';
import { findServiceOfTask, toGraceSeconds } from './old-task-reader.ts';
import { listOldWriters, listTasksWithMounts } from './old-writers.ts';

type OldWriterDeps = LeftoverDeps & {
  clusters: Clusters;
  managers: Managers;
  state: SwarmState;
  workload: WorkloadReader;
};

const pollIntervalMs = 500;
/** A node that has returned needs a moment to learn which tasks it must stop. */
const stopMarginMs = 30_000;
const firstReadTimeoutMs = 60_000;

/** Returns false only for a cause that waiting does not end. */
const mayReadServices = ({ clusters, managers }: OldWriterDeps, clusterId: string): boolean => {
  try {
    findSuitableManagers(managers, requireCluster(clusters, clusterId), serviceReadCommands);
    return true;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return error.code !== 'NOT_ALLOWED' && error.code !== 'NO_SUITABLE_MANAGER';
  }
};

/**
 * After a restart, the services are read later than the nodes, and the empty cache would show no old writer.
 * @throws Failure CLUSTER_UNREACHABLE
 */
const awaitFirstRead = async (
  deps: OldWriterDeps,
  run: Run,
  clusterId: string,
  node: NodeObservation,
): Promise<void> => {
  const poll = async (): Promise<true | null> =>
    deps.state.readAt(clusterId).tasks !== null ||
    run.cancel.aborted ||
    !mayReadServices(deps, clusterId) ||
    null;
  if (await waitFor(run, poll, { timeoutMs: firstReadTimeoutMs })) return;
  throw new Failure(
    'CLUSTER_UNREACHABLE',
    `${node.hostname} was not activated, because Skep could not read whether an old task there still writes data`,
    'try again when a manager responds',
    { subjects: [nodeSubject(node)] },
  );
};

const readOldWriters = async (deps: OldWriterDeps, clusterId: string, nodeId: string): Promise<OldTask[]> => {
  const { state, hosts, workload } = deps;
  const mountingNames = new Set(
    state.services(clusterId).flatMap(({ name, mounts }) => (mounts.length > 0 ? name : [])),
  );
  if (mountingNames.size === 0) return [];
  const host = hosts.findByMember(nodeId);
  // The containers are read first, so that the managers list the task of each.
  const containers = (host && (await readRunningTasks(deps, host).catch(ignoreFailure)))?.tasks ?? null;
  const cached = listTasksWithMounts(state, clusterId, nodeId);
  const hasCandidates =
    containers?.some(({ serviceName }) => mountingNames.has(serviceName)) ?? cached.length > 0;
  if (!hasCandidates) return [];
  const tasks = (await workload.ofNode(clusterId, nodeId).catch(ignoreFailure)) ?? cached;
  const labels = deps.clusters.find(clusterId)?.nodes.get(nodeId)?.labels ?? {};
  return listOldWriters(state, clusterId, labels, tasks, containers);
};

const awaitOldWriters = async (
  deps: OldWriterDeps,
  run: Run,
  clusterId: string,
  id: string,
): Promise<boolean> => {
  const node = deps.clusters.find(clusterId)?.nodes.get(id);
  if (!node || node.availability === 'ACTIVE' || node.status.state === 'DOWN') return true;
  const { hostname } = node;
  await awaitFirstRead(deps, run, clusterId, node);
  if (run.cancel.aborted) return false;
  let writers = await readOldWriters(deps, clusterId, id);
  if (writers.length === 0) return true;
  const getGraceSeconds = (task: OldTask): number =>
    toGraceSeconds(findServiceOfTask(deps.state, clusterId, task));
  const timeoutMs = Math.max(...writers.map(getGraceSeconds)) * 1_000 + stopMarginMs;
  return run.step('wait for old tasks', id, async (updateStep) => {
    const poll = async (): Promise<true | null> => {
      updateStep(`${hostname} is still stopping ${describeTasks(writers.length, writers)}`);
      writers = await readOldWriters(deps, clusterId, id);
      return writers.length === 0 || run.cancel.aborted || null;
    };
    if (await waitFor(run, poll, { timeoutMs, intervalMs: pollIntervalMs })) return !run.cancel.aborted;
    throw new Failure(
      'TASKS_RUNNING',
      `${hostname} was not activated, because it has not stopped ${describeTasks(writers.length, writers)}. A new task would write to the same data`,
      remedyFromSteps([
        nextStep(
          `Run this on ${hostname}, then activate the node again`,
          writers.map((task) => formatStopTask(task.taskId, getGraceSeconds(task))).join('; '),
        ),
        nextStep(
          'If no such container runs there, activate the node on a manager',
          sh`docker node update --availability active ${id}`,
        ),
      ]),
      { subjects: [nodeSubject(node)] },
    );
  });
};

const warnOfOldWriters = (
  state: SwarmState,
  clusterId: string,
  nodes: readonly NodeObservation[],
): Warning[] =>
  nodes
    .filter(({ status }) => status.state === 'DOWN')
    .flatMap((node) => {
      const writers = listOldWriters(
        state,
        clusterId,
        node.labels,
        listTasksWithMounts(state, clusterId, node.id),
      );
      if (writers.length === 0) return [];
      return withMessage({
        code: 'TWO_WRITERS',
        target: node.id,
        title: `${node.hostname} may still run ${describeTasks(writers.length, writers)}. When it reconnects, a new task could write to the same data`,
        subjects: [nodeSubject(node)],
        nextSteps: [
          nextStep('Activate it when it is Ready. Skep then waits until its old tasks have stopped'),
        ],
      });
    });

export const createOldWriterCheck = (deps: OldWriterDeps): OldWriterCheck => ({
  waitUntilStopped: (...args) => awaitOldWriters(deps, ...args),
  listWarnings: (...args) => warnOfOldWriters(deps.state, ...args),
});
