// Compares the tasks that an engine knows on its overlay networks with those that run. An engine that lacks one can
// neither resolve its name nor send it requests. Each read makes the engine log errors, so it must not be routine.
import type { Commands } from '../../hosts/agents/commands.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { SwarmState } from '../services/state.ts';
import { isRunning, type Task } from '../tasks/tasks.ts';
import { type AttachedNetwork, isOnNetwork } from './attachments.ts';
import type { OverlayMember } from './members.ts';

export type MissingTaskDeps = { commands: Pick<Commands, 'read'>; state: SwarmState };

const timeoutMs = 10_000;
const maxNetworks = 50;

/** Returns the running tasks of other nodes that the viewer's engine lacks, or null if it does not respond. */
export const readMissingTasks = async (
  { commands, state }: MissingTaskDeps,
  cluster: Cluster,
  attached: readonly AttachedNetwork[],
  viewer: OverlayMember,
): Promise<Task[] | null> => {
  const isExpected = (task: Task, { network }: AttachedNetwork): boolean => {
    if (!isRunning(task) || task.nodeId === viewer.node.id) return false;
    // A task does not say whether it has the published ports of its service, or those before an update.
    const update = state.service(cluster.id, task.serviceId ?? '')?.updateStatus;
    if (network.ingress && update && !update.state.endsWith('completed')) return false;
    return cluster.nodes.get(task.nodeId ?? '')?.status.state === 'READY';
  };
  const expected = attached
    .filter((entry) => isOnNetwork(entry, viewer.node.id))
    .map((entry) => ({ id: entry.network.id, tasks: entry.tasks.filter((task) => isExpected(task, entry)) }))
    .filter(({ tasks }) => tasks.length > 0)
    .slice(0, maxNetworks);
  if (expected.length === 0) return [];
  const body = { kind: 'ReadOverlayState', networks: expected.map(({ id }) => id) } as const;
  const response = await commands.read(viewer.host.id, body, timeoutMs).catch(catchFailure);
  if (response instanceof Failure) return null;
  return expected.flatMap(({ tasks }, index) => {
    const listed = response.taskIds[index];
    const knownIds = new Set(listed);
    return listed ? tasks.filter(({ id }) => !knownIds.has(id)) : [];
  });
};
