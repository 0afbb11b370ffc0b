// Predicts what a change of the labels, role, availability or membership of nodes does to their tasks.

import { isDeepStrictEqual } from 'node:util';
import { formatNames } from '../../../shared/format-names.ts';
import type { ActionName, MutationRequest } from '../../operations/mutation.ts';
import type { Warning } from '../../operations/operation.ts';
import type { ServiceImpact } from '../../operations/service-impact.ts';
import { listSubjects, noEffect, type TaskEffect } from '../../operations/task-effect.ts';
import { catchFailure, Failure, ignoreFailure } from '../../platform/failure.ts';
import { serviceSubject } from '../../platform/finding.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import { createConstraintMatcher } from '../tasks/constraints.ts';
import { isEligibleNode } from '../tasks/placement.ts';
import { buildClusterModel, type ClusterModel } from './impact/cluster-model.ts';
import { analyzeChange } from './impact/impact.ts';
import type { ImpactState } from './impact/state.ts';
import { warnAboutLocalData } from './impact/warnings.ts';
import { type LabelChange, withLabels } from './label-moves.ts';
import { listStrandedServices, warnAboutStranded } from './stranded-services.ts';
import type { WorkloadReader } from './workload.ts';

export type NodeEffectDeps = { workload: WorkloadReader };

/** Returns the warnings about what depends on nodes that leave the cluster. */
export type WarnAboutRemoval = (clusterId: string, nodes: readonly NodeObservation[]) => Promise<Warning[]>;

export const withRole = (node: NodeObservation, role: NodeObservation['role']): NodeObservation => ({
  ...node,
  role,
  observedRole: role,
});

/** A node that leaves the swarm loses its tasks like a drained one. */
export const asRemoved = (node: NodeObservation): NodeObservation => ({ ...node, availability: 'DRAIN' });

type NodeMutationInput = Partial<LabelChange> & { nodes?: readonly string[]; availability?: Availability };

const nodeUpdates: Partial<
  Record<ActionName, (node: NodeObservation, input: NodeMutationInput) => NodeObservation>
> = {
  promoteNodes: (node) => withRole(node, 'MANAGER'),
  demoteNodes: (node) => withRole(node, 'WORKER'),
  updateNodeLabels: (node, { set = [], remove = [] }) => withLabels(node, { set, remove }),
  setNodeAvailability: (node, { availability = node.availability }) => ({ ...node, availability }),
  drainNodes: (node) => ({ ...node, availability: 'DRAIN' }),
};

export const isNodeMutation = ({ mutation }: MutationRequest): boolean => mutation in nodeUpdates;

/** Returns the nodes that these mutations change, as they are afterwards. Other mutations are ignored. */
export const applyNodeMutations = (
  nodes: ReadonlyMap<string, NodeObservation>,
  mutations: readonly MutationRequest[],
): NodeObservation[] => {
  const changed = new Map<string, NodeObservation>();
  for (const { mutation, input } of mutations as readonly {
    mutation: ActionName;
    input: NodeMutationInput;
  }[])
    for (const id of input.nodes ?? []) {
      const [node, update] = [changed.get(id) ?? nodes.get(id), nodeUpdates[mutation]];
      if (node && update) changed.set(id, update(node, input));
    }
  return [...changed.values()];
};

/** @param services the services of which a task stops on any node. */
const warnAboutNode = (
  { services, tasks }: Pick<ImpactState, 'services' | 'tasks'>,
  after: NodeObservation,
): Warning[] => {
  const tasksOnNode = tasks.filter(({ nodeId }) => nodeId === after.id);
  const moving = services.flatMap((service) => {
    const count = tasksOnNode.filter(({ serviceId }) => serviceId === service.id).length;
    if (count === 0 || isEligibleNode(service, after)) return [];
    return [
      { serviceId: service.id, name: service.name, tasks: `${count} ${count === 1 ? 'task' : 'tasks'}` },
    ];
  });
  if (moving.length === 0) return [];
  const named = moving.map(({ name, tasks: count }) => `${name} (${count})`);
  const message = `${after.hostname} no longer matches the constraints of ${formatNames(named)}; their tasks move, or wait if no node matches`;
  const title = `${after.hostname} no longer matches the constraints of its tasks`;
  const subjects = listSubjects(moving, (service) =>
    serviceSubject(service, `has ${service.tasks} that must leave ${after.hostname}`),
  );
  return [{ code: 'TASKS_MOVE', message, target: after.id, title, subjects }];
};

/** Nodes change one at a time, so a task that fits nowhere in the end can first start on a node that changes later. */
export const findInterimMoves = async (
  model: ClusterModel,
  changed: readonly NodeObservation[],
  services: readonly ServiceImpact[],
): Promise<ServiceImpact[]> => {
  const stranded = services.filter(({ fate }) => fate === 'UNPLACEABLE');
  const homeIds = new Set(stranded.flatMap(({ localData }) => localData.map(({ nodeId }) => nodeId)));
  const moves = new Map<string, ServiceImpact>();
  for (const node of changed.filter(({ id }) => homeIds.has(id)))
    for (const service of (await analyzeChange(model, { kind: 'UPDATE_NODES', nodes: [node] }, true))
      .services)
      if (service.fate === 'LEAVES_DATA') moves.set(service.serviceId, { ...service, isCertain: false });
  return stranded.flatMap(({ serviceId }) => moves.get(serviceId) ?? []);
};

/** @param changed the nodes that change, as they are afterwards. */
export const analyzeNodeEffect = async (
  model: ClusterModel,
  changed: readonly NodeObservation[],
): Promise<TaskEffect> => {
  const analysis = await analyzeChange(model, { kind: 'UPDATE_NODES', nodes: changed });
  if (analysis.services.length === 0) return noEffect;
  const affectedIds = new Set(analysis.services.map(({ serviceId }) => serviceId));
  const services = model.state.services.filter(({ id }) => affectedIds.has(id));
  const interimMoves = await findInterimMoves(model, changed, analysis.services);
  return {
    analysis,
    warnings: [
      ...changed.flatMap((node) => warnAboutNode({ services, tasks: model.state.tasks }, node)),
      ...warnAboutLocalData({ services: [...analysis.services, ...interimMoves] }),
    ],
  };
};

/**
 * Whether each node keeps its availability, and its result of every constraint. No task can then stop or start, and the
 * list of tasks, which is many times larger than that of services, is not needed. The services are read live.
 */
const keepsPlacement = async (
  workload: WorkloadReader,
  clusterId: string,
  current: ReadonlyMap<string, NodeObservation>,
  changed: readonly NodeObservation[],
): Promise<boolean> => {
  const pairs = changed.map((after) => ({ before: current.get(after.id) ?? after, after }));
  if (pairs.some(({ before, after }) => before === after || before.availability !== after.availability))
    return false;
  const constraints = await workload.readConstraints(clusterId).catch(ignoreFailure);
  if (constraints === null) return false;
  return constraints
    .map(createConstraintMatcher)
    .every((matches) => pairs.every(({ before, after }) => matches(before) === matches(after)));
};

/**
 * A workload that cannot be read yields the warning WORKLOAD_UNKNOWN.
 * @param nodes all nodes of the cluster, as they are now.
 * @param targets the requested nodes, as they are afterwards.
 */
export const predictNodeEffect = async (
  { workload }: NodeEffectDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
): Promise<TaskEffect> => {
  const current = new Map(nodes.map((node) => [node.id, node]));
  // Swarm has already replaced the tasks of a node that is down.
  const changed = targets.filter(
    (node) => node.status.state !== 'DOWN' && !isDeepStrictEqual(node, current.get(node.id)),
  );
  const requested = { nodes: targets };
  if (changed.length === 0) return { ...noEffect, requested };
  if (await keepsPlacement(workload, clusterId, current, changed)) return { ...noEffect, requested };
  const changedIds = changed.map(({ id }) => id);
  const state = await workload.readImpactState(clusterId, nodes, changedIds).catch(catchFailure);
  if (state instanceof Failure) {
    const message = `Skep could not find out which tasks move: ${state.message}`;
    return {
      analysis: null,
      warnings: [{ code: 'WORKLOAD_UNKNOWN', dataRisk: 'UNKNOWN', message, target: null }],
      requested,
    };
  }
  const model = await buildClusterModel(state);
  const effect = await analyzeNodeEffect(model, changed);
  const startWarnings = await workload.checkWaitingTasks(clusterId, model, changed);
  const stranded = warnAboutStranded(listStrandedServices(model, changed));
  return {
    ...effect,
    warnings: [...effect.warnings, ...stranded, ...startWarnings],
    hasUnknownMounts: state.hasUnknownMounts,
    requested,
  };
};
