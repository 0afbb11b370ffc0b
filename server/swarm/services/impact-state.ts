// Builds the input of an impact analysis from the cached services and tasks, without reading an engine.
import type { Json } from '../../../shared/json.ts';
import type { ServiceSpec, TaskSpec } from '../../../shared/service-spec.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { Cluster } from '../clusters/cluster.ts';
import {
  type ImpactService,
  type ImpactState,
  type ImpactTask,
  toImpactService,
} from '../nodes/impact/state.ts';
import { hasNotEnded, type Task } from '../tasks/tasks.ts';
import { toSpecChange } from './options.ts';
import type { SwarmState } from './state.ts';
import type { Service } from './swarm-service.ts';
import { toPlacedTask } from './task-explainer.ts';

const converted = new WeakMap<Service, { template: Json | undefined; service: ImpactService }>();

/**
 * A cached service lacks volume options, platforms and generic resources, so its newest task supplies them.
 * Tasks keep their old placement when it changes, so that comes from the service.
 */
export const toCachedImpactService = (service: Service, tasks: readonly Task[]): ImpactService => {
  const template: TaskSpec | undefined = tasks.reduce<Task | undefined>(
    (newest, task) => (newest && newest.createdAt >= task.createdAt ? newest : task),
    undefined,
  )?.spec;
  const cached = converted.get(service);
  if (cached && cached.template === template) return cached.service;
  const { id, name, mode, labels, ports, constraints, maxReplicasPerNode, preferences, updateConfig } =
    service;
  const { Labels, EndpointSpec, UpdateConfig }: ServiceSpec = toSpecChange({ labels, ports, updateConfig });
  const Placement = {
    Platforms: template?.Placement?.Platforms,
    Constraints: constraints,
    MaxReplicas: maxReplicasPerNode,
    Preferences: preferences.map((SpreadDescriptor) => ({ Spread: { SpreadDescriptor } })),
  };
  const spec = { Name: name, Labels, EndpointSpec, UpdateConfig, TaskTemplate: { ...template, Placement } };
  const result = { ...toImpactService(id, spec), mode };
  converted.set(service, { template, service: result });
  return result;
};

export const toImpactTasks = (tasks: readonly Task[]): ImpactTask[] =>
  tasks.filter(hasNotEnded).map(toPlacedTask);

/** The result has no host resources. */
export const getCachedImpactState = async (state: SwarmState, cluster: Cluster): Promise<ImpactState> => {
  const tasks: ImpactTask[] = [];
  const services = await mapInSlices(state.services(cluster.id), (service) => {
    const serviceTasks = state.tasks(cluster.id, service.id);
    for (const task of toImpactTasks(serviceTasks)) tasks.push(task);
    return toCachedImpactService(service, serviceTasks);
  });
  return { nodes: [...cluster.nodes.values()], services, tasks, resources: new Map(), unchecked: [] };
};
