// What a node does before it starts the container of a task.

import { getContainerId, parseVolumeMounts } from './containers.ts';
import { createVolume } from './create-routes.ts';
import { toImageId } from './disk-routes.ts';
import { getObject, getString } from './json-fields.ts';
import { type Cluster, findNodeEngine, type SwarmNode, type Task, type World } from './model.ts';
import { canPull } from './registry.ts';
import { runWhen } from './task-reports.ts';
import { setTaskState } from './task-status.ts';

/** Returns the error with which the node rejects the task, and uses up one planned rejection. */
export const findRejection = (
  world: World,
  cluster: Cluster,
  task: Task,
  node: SwarmNode,
): string | undefined => {
  const image = getString(getObject(task.spec, 'ContainerSpec'), 'Image');
  const service = cluster.services.get(task.serviceId);
  if (!canPull(image, service?.registryAuth ?? '')) return `No such image: ${image}`;
  return (
    findNodeEngine(world, cluster, node.id)?.taskError ??
    world.rejections.get(getString(service?.spec ?? {}, 'Name'))?.shift()
  );
};

/** Returns false if the task needs no pull. Otherwise `onPulled` runs after the pull, unless the task has ended. */
export const startPull = (
  world: World,
  cluster: Cluster,
  task: Task,
  node: SwarmNode,
  onPulled: () => void,
): boolean => {
  const image = getString(getObject(task.spec, 'ContainerSpec'), 'Image');
  const engine = findNodeEngine(world, cluster, node.id);
  if (!engine?.pulls || engine.disk.images.has(toImageId(image))) return false;
  setTaskState(world, cluster, task, 'preparing', 'preparing');
  const isWaiting = (): boolean => task.state === 'preparing' && task.desiredState === 'running';
  const finish = (): void => {
    if (!isWaiting()) return;
    const [tags, digests] = image.includes('@') ? [[], [image]] : [[image], []];
    engine.disk.images.set(toImageId(image), { tags, digests, bytes: 1_200_000 });
    engine.feed.push({ type: 'image', action: 'pull', id: image, attributes: {}, timeNano: world.nano() });
    onPulled();
  };
  world.clock.after(0, () => runWhen(world, () => engine.pulls !== 'stalled' || !isWaiting(), finish));
  return true;
};

export const createTaskVolumes = (world: World, cluster: Cluster, task: Task, node: SwarmNode): void => {
  const engine = findNodeEngine(world, cluster, node.id);
  for (const { volume } of parseVolumeMounts(getObject(task.spec, 'ContainerSpec')))
    if (engine && (volume === '' || world.createsTaskVolumes))
      createVolume(world, engine, { Name: volume || getContainerId(task) });
};
