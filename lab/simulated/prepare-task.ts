// What a node does before it starts the container of a task.

import { getContainerId, parseVolumeMounts } from './containers.ts';
import { createVolume } from './create-routes.ts';
import { getObject, getString } from './json-fields.ts';
import { type Cluster, findNodeEngine, type SwarmNode, type Task, type World } from './model.ts';
import { canPull } from './registry.ts';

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

export const createTaskVolumes = (world: World, cluster: Cluster, task: Task, node: SwarmNode): void => {
  const engine = findNodeEngine(world, cluster, node.id);
  for (const { volume } of parseVolumeMounts(getObject(task.spec, 'ContainerSpec')))
    if (engine && (volume === '' || world.createsTaskVolumes))
      createVolume(world, engine, { Name: volume || getContainerId(task) });
};
