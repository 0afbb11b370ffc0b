// Reads the swarm from its engines, without Skep, and waits until it is at rest.
import type { LabHost } from '../../../lab/host.ts';
import { callDocker, listNodes } from '../../support/docker.ts';
import { until } from '../../support/until.ts';

type Json = Record<string, any>;

/** The values are those of Skep's API, such as `MANAGER` and `DRAIN`. */
export type NodeSettings = { role: string; availability: string; labels: Record<string, string> };
export type SwarmNode = NodeSettings & { id: string; hostname: string; state: string; isReachable: boolean };
type SwarmService = { name: string; version: number; constraints: string[] };
type Engine = {
  host: LabHost;
  id: string;
  hostname: string;
  isInSwarm: boolean;
  nodeId: string | null;
  isManager: boolean;
  /** The names of the services whose containers run here. */
  services: string[];
};
/** `engines` has only the machines that are on. */
export type EngineState = {
  manager: LabHost;
  engines: Engine[];
  nodes: SwarmNode[];
  services: SwarmService[];
};

const readEngine = async (host: LabHost): Promise<Engine> => {
  const { ID, Name, Swarm } = await callDocker<Json>(host, 'GET', '/info');
  const containers = await callDocker<Json[]>(host, 'GET', '/containers/json');
  return {
    host,
    id: ID,
    hostname: Name,
    isInSwarm: Swarm.LocalNodeState !== 'inactive',
    nodeId: Swarm.NodeID || null,
    isManager: Swarm.ControlAvailable,
    services: containers.flatMap(({ Labels }) => Labels['com.docker.swarm.service.name'] ?? []),
  };
};

/** @param previous tells the managers from a machine that was removed while it was off, and still thinks it is one. */
export const readEngineState = async (
  hosts: readonly LabHost[],
  previous: EngineState | null,
): Promise<EngineState> => {
  const engines = await Promise.all(hosts.map(readEngine));
  const wasManager = ({ nodeId }: Engine): boolean =>
    previous?.nodes.some(({ id, isReachable }) => id === nodeId && isReachable) ?? true;
  const manager = engines.find((engine) => engine.isManager && wasManager(engine))?.host;
  if (!manager) throw new Error('no manager is left');
  const nodes = (await listNodes(manager)).map(({ ID, Spec, Description, Status, ManagerStatus }) => ({
    id: ID,
    hostname: Description.Hostname,
    role: Spec.Role.toUpperCase(),
    availability: Spec.Availability.toUpperCase(),
    labels: Spec.Labels ?? {},
    state: Status.State.toUpperCase(),
    isReachable: ManagerStatus?.Reachability === 'reachable',
  }));
  const services = (await callDocker<Json[]>(manager, 'GET', '/services')).map(({ Spec, Version }) => ({
    name: Spec.Name,
    version: Version.Index,
    constraints: Spec.TaskTemplate.Placement?.Constraints ?? [],
  }));
  return { manager, engines, nodes, services };
};

export const findNode = ({ nodes }: EngineState, nodeId: string | null | undefined): SwarmNode | undefined =>
  nodes.find(({ id }) => id === nodeId);

export const findEngine = ({ engines }: EngineState, host: LabHost): Engine | undefined =>
  engines.find((engine) => engine.host === host);

/** Returns the engines that run a node: none, one, or an original and its copy. */
export const listNodeEngines = ({ engines }: EngineState, id: string): Engine[] =>
  engines.filter(({ nodeId }) => nodeId === id);

export const listCopiedNodes = (state: EngineState): SwarmNode[] =>
  state.nodes.filter(({ id }) => listNodeEngines(state, id).length > 1);

export const listManagers = ({ nodes }: EngineState): SwarmNode[] =>
  nodes.filter(({ role }) => role === 'MANAGER');

/** Returns how many more of these managers may fail. It is negative without a majority. */
export const countTolerated = (managers: readonly SwarmNode[]): number =>
  managers.filter(({ isReachable }) => isReachable).length - Math.floor(managers.length / 2) - 1;

export const takesTasks = ({ state, availability }: SwarmNode): boolean =>
  state === 'READY' && availability === 'ACTIVE';

export const meetsConstraints = ({ constraints }: SwarmService, node: SwarmNode): boolean =>
  constraints.every((constraint) => {
    const [key = '', operator, value] = constraint.split(/\s*(==|!=)\s*/);
    const actual =
      { 'node.id': node.id, 'node.hostname': node.hostname, 'node.role': node.role.toLowerCase() }[key] ??
      node.labels[key.replace('node.labels.', '')];
    return (actual === value) === (operator === '==');
  });

export const listServiceEngines = ({ engines }: EngineState, name: string): Engine[] =>
  engines.filter(({ services }) => services.includes(name));

const findNodeInMotion = (state: EngineState): SwarmNode | undefined =>
  state.nodes.find((node) => {
    const engines = listNodeEngines(state, node.id);
    const [engine] = engines;
    if (!engine) return node.state !== 'DOWN' || node.isReachable;
    const isManager = node.role === 'MANAGER';
    return (
      node.state !== 'READY' ||
      !engines.some(({ hostname }) => hostname === node.hostname) ||
      engine.isManager !== isManager ||
      node.isReachable !== isManager
    );
  });

/** Every service has one replica. An original and its copy take turns as the node, so their tasks never rest. */
const findServiceInMotion = (state: EngineState): SwarmService | undefined =>
  state.services.find((service) => {
    if (listCopiedNodes(state).length > 0) return false;
    const fitting = state.nodes.filter((node) => meetsConstraints(service, node));
    const [engine, second] = listServiceEngines(state, service.name);
    if (!engine) return fitting.some(takesTasks);
    return (
      second || !fitting.some(({ id, availability }) => id === engine.nodeId && availability !== 'DRAIN')
    );
  });

/** Waits until the managers have noticed all that happened, and each task that can run does. */
export const readEngineStateAtRest = (
  hosts: readonly LabHost[],
  previous: EngineState | null,
): Promise<EngineState> =>
  until(
    async () => {
      const state = await readEngineState(hosts, previous);
      const inMotion = findNodeInMotion(state) ?? findServiceInMotion(state);
      if (inMotion) throw new Error(JSON.stringify(inMotion));
      return state;
    },
    'the engines are at rest',
    90_000,
  );

export const formatEngineState = ({ engines, nodes, services }: EngineState): string[] => [
  ...engines.map(({ host: _, ...engine }) => `engine ${JSON.stringify(engine)}`),
  ...nodes.map((node) => `node ${JSON.stringify(node)}`),
  ...services.map((service) => `service ${JSON.stringify(service)}`),
];
