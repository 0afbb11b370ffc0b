// Restores the placement from before a drain, so that the same drain can run again.
import { callDocker } from '../../../support/docker.ts';
import { until } from '../../../support/until.ts';
import { type Deployment, formatTasks, type ImpactLab, isRunning, type Task } from './impact-lab.ts';

const isSameSlot = (a: Task, b: Task): boolean => a.ServiceID === b.ServiceID && a.Slot === b.Slot;

/** The container exits with 0, so the scheduler does not count a failure against its node. */
const stopContainer = async (lab: ImpactLab, { NodeID, Status }: Task): Promise<void> => {
  const node = lab.nodes.find(({ id }) => id === NodeID);
  if (node) await callDocker(node.host, 'POST', `/containers/${Status.ContainerStatus?.ContainerID}/stop`);
};

/** All tasks must have been running before the drain, or a waiting one could take another's place. */
export const undoDrain = async (
  lab: ImpactLab,
  { services, tasks }: Deployment,
  drainedIds: readonly string[],
): Promise<Deployment> => {
  const nodeIds = lab.nodes.map(({ id }) => id);
  for (const nodeId of drainedIds) {
    const evicted = tasks.filter(({ NodeID, Slot }) => NodeID === nodeId && Slot);
    const isReplacement = (task: Task): boolean => evicted.some((old) => isSameSlot(old, task));
    const otherIds = nodeIds.filter((id) => id !== nodeId);
    await lab.setAvailability([nodeId], 'ACTIVE');
    await lab.setAvailability(otherIds, 'PAUSE');
    const replacements = (await lab.readTasks()).filter(isRunning).filter(isReplacement);
    await Promise.all(replacements.map((task) => stopContainer(lab, task)));
    await until(
      async () => {
        const all = await lab.readTasks();
        const back = all.filter((task) => isRunning(task) && isReplacement(task) && task.NodeID === nodeId);
        if (back.length === evicted.length) return true;
        throw new Error(formatTasks(all));
      },
      'the evicted tasks are back on their node',
      120_000,
    );
  }
  await lab.setAvailability(nodeIds, 'ACTIVE');
  return { services, ...(await lab.waitForTasks(tasks.length)) };
};
