// Reads from the engines where the services may run and have run. It never asks Skep.
import { callDocker } from '../../../support/docker.ts';
import type { EngineTask } from '../../../support/services.ts';
import type { Member } from '../../../support/system.ts';
import { getHostname } from '../model.ts';
import type { DataService, Round } from './round.ts';

export type EngineNode = {
  ID: string;
  UpdatedAt: string;
  Version: { Index: number };
  Description: { Hostname: string };
  Spec: { Role: string; Availability: string; Labels?: Record<string, string> };
  Status: { State: string };
};

type TaskSpec = {
  ForceUpdate?: number;
  ContainerSpec: { Mounts: { Source: string }[] };
  Placement: { Constraints: string[] };
};
type Task = EngineTask & { CreatedAt: string; Spec: TaskSpec };
type Service = { ID: string; Spec: { TaskTemplate: TaskSpec; Mode: { Replicated?: { Replicas: number } } } };

export type EngineState = { nodes: EngineNode[]; services: Service[]; tasks: Task[] };

/** The nodes are read last, so that they are at least as new as the tasks. */
export const readEngineState = async ({ lab: { manager } }: Round): Promise<EngineState> => ({
  tasks: await callDocker<Task[]>(manager, 'GET', '/tasks'),
  services: await callDocker<Service[]>(manager, 'GET', '/services'),
  nodes: await callDocker<EngineNode[]>(manager, 'GET', '/nodes'),
});

export const getNode = ({ nodes }: EngineState, member: Member): EngineNode => {
  const node = nodes.find(({ Description }) => Description.Hostname === getHostname(member));
  if (!node) throw new Error(`${getHostname(member)} is no node`);
  return node;
};

export const getSpec = ({ services }: EngineState, { id, name }: DataService): Service['Spec'] => {
  const service = services.find(({ ID }) => ID === id);
  if (!service) throw new Error(`${name} does not exist`);
  return service.Spec;
};

const meetsConstraints = (state: EngineState, service: DataService, { Spec }: EngineNode): boolean =>
  getSpec(state, service).TaskTemplate.Placement.Constraints.every((constraint) => {
    const [key = '', value] = constraint.split('==').map((part) => part.trim());
    return (key === 'node.role' ? Spec.Role : Spec.Labels?.[key.replace('node.labels.', '')]) === value;
  });

/** Whether the node may keep a task of the service. It may be Down or paused. */
export const isEligible = (state: EngineState, service: DataService, node: EngineNode): boolean =>
  node.Spec.Availability !== 'drain' && meetsConstraints(state, service, node);

export const listRunningTasks = ({ tasks, nodes }: EngineState, { id }: DataService): Task[] =>
  tasks.filter(
    ({ ServiceID, NodeID, Status }) =>
      ServiceID === id &&
      Status.State === 'running' &&
      nodes.some((node) => node.ID === NodeID && node.Status.State === 'ready'),
  );

/** Whether Swarm has nothing left to start or stop. A periodic service always has. */
export const isSettled = (state: EngineState, service: DataService): boolean => {
  if (service.kind === 'periodic') return true;
  const running = listRunningTasks(state, service);
  const eligible = state.nodes.filter((node) => isEligible(state, service, node));
  const open = eligible.filter(
    ({ Spec, Status }) => Spec.Availability === 'active' && Status.State === 'ready',
  );
  // Swarm does not enforce constraints on a paused node.
  const paused = state.nodes.filter(({ Spec }) => Spec.Availability === 'pause');
  const { Mode, TaskTemplate } = getSpec(state, service);
  const isCurrent = ({ DesiredState, NodeID, Spec }: Task): boolean =>
    DesiredState === 'running' &&
    [...eligible, ...paused].some(({ ID }) => ID === NodeID) &&
    // Swarm does not update the task of a global service on a paused node.
    (service.kind === 'global' || (Spec.ForceUpdate ?? 0) === (TaskTemplate.ForceUpdate ?? 0));
  if (!running.every(isCurrent)) return false;
  if (!Mode.Replicated) return open.every(({ ID }) => running.some(({ NodeID }) => NodeID === ID));
  return running.length === Mode.Replicated.Replicas || (running.length === 0 && open.length === 0);
};

/**
 * Describes each task that Swarm has assigned to a node without the service's rows, or given another volume. A global
 * service may gain a node, unless its constraints ruled out every node with its rows when the task was created.
 */
export const listTasksWithoutData = (round: Round, state: EngineState, service: DataService): string[] => {
  const { name, id, kind } = service;
  const homes = [...service.workersWithRows].map((worker) => getNode(state, worker));
  const isAddition = ({ CreatedAt }: Task): boolean =>
    kind === 'global' &&
    homes.some(
      (home) => meetsConstraints(state, service, home) || Date.parse(home.UpdatedAt) > Date.parse(CreatedAt),
    );
  return state.tasks.flatMap((task) => {
    const node = state.nodes.find(({ ID }) => ID === task.NodeID);
    if (task.ServiceID !== id || !node || round.checkedTaskIds.has(task.ID)) return [];
    const source = task.Spec.ContainerSpec.Mounts[0]?.Source;
    if (source === name && (homes.includes(node) || isAddition(task))) return [];
    return `${name} got a task on ${node.Description.Hostname}, where the volume ${source} lacks its rows`;
  });
};
