// Reads the swarm from its engines, without Skep, and waits until it is at rest.
import { X509Certificate } from 'node:crypto';
import type { LabHost } from '../../../lab/host.ts';
import { callDocker, listNodes } from '../../support/docker.ts';
import { engines as engineKind } from '../../support/engines.ts';
import { until } from '../../support/until.ts';

type Json = Record<string, any>;

/** The values are those of Skep's API, such as `MANAGER` and `DRAIN`. */
export type NodeSettings = { role: string; availability: string; labels: Record<string, string> };
export type SwarmNode = NodeSettings & {
  id: string;
  hostname: string;
  state: string;
  isReachable: boolean;
  managerAddress?: string;
};
type SwarmService = { name: string; version: number; constraints: string[] };
type SwarmTask = { service: string; nodeId: string; state: string; desiredState: string };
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
  tasks: SwarmTask[];
  /** The nodes that had a copy in an earlier state. */
  formerlyCopiedIds: string[];
};

/** A real engine starts several programs for each `/info`, which would take the processors from the swarm. */
export const pollPauseMs: number = engineKind.kind === 'real' ? 500 : 100;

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
  const listed = await listNodes(manager);
  // Docker lists a dead manager as reachable while another one answers at its address.
  const isAddressShared = (address: string): boolean =>
    listed.filter(({ ManagerStatus }) => ManagerStatus?.Addr === address).length > 1;
  const nodes = listed.map(({ ID, Spec, Description, Status, ManagerStatus }) => ({
    id: ID,
    hostname: Description.Hostname,
    role: Spec.Role.toUpperCase(),
    availability: Spec.Availability.toUpperCase(),
    labels: Spec.Labels ?? {},
    state: Status.State.toUpperCase(),
    isReachable:
      ManagerStatus?.Reachability === 'reachable' &&
      !(Status.State === 'down' && isAddressShared(ManagerStatus.Addr)),
    managerAddress: ManagerStatus?.Addr,
  }));
  const listedServices = await callDocker<Json[]>(manager, 'GET', '/services');
  const services = listedServices.map(({ Spec, Version }) => ({
    name: Spec.Name,
    version: Version.Index,
    constraints: Spec.TaskTemplate.Placement?.Constraints ?? [],
  }));
  const tasks = (await callDocker<Json[]>(manager, 'GET', '/tasks')).map((task) => ({
    service: listedServices.find(({ ID }) => ID === task.ServiceID)?.Spec.Name,
    nodeId: task.NodeID ?? '',
    state: task.Status.State,
    desiredState: task.DesiredState,
  }));
  const formerlyCopiedIds = previous
    ? [...new Set([...previous.formerlyCopiedIds, ...listCopiedNodes(previous).map(({ id }) => id)])]
    : [];
  return { manager, engines, nodes, services, tasks, formerlyCopiedIds };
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

const listDesiredTasks = ({ tasks }: EngineState, name: string): SwarmTask[] =>
  tasks.filter(
    ({ service, desiredState }) => service === name && ['ready', 'running'].includes(desiredState),
  );

export const countFailedTasks = ({ tasks }: EngineState, name: string): number =>
  tasks.filter(({ service, state }) => service === name && ['failed', 'rejected'].includes(state)).length;

/**
 * Returns the copied node that has the service's task, or whose hostname the service needs. An original and its copy
 * take turns as that node, so the task may start, fail or move at any time.
 */
export const findCopiedNodeOfService = (state: EngineState, name: string): SwarmNode | undefined => {
  const { constraints = [] } = state.services.find((service) => service.name === name) ?? {};
  return listCopiedNodes(state).find(
    ({ id }) =>
      listDesiredTasks(state, name).some(({ nodeId }) => nodeId === id) ||
      listNodeEngines(state, id).some(({ hostname }) => constraints.includes(`node.hostname==${hostname}`)),
  );
};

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

/** Every service has one replica. */
const findServiceInMotion = (state: EngineState): SwarmService | undefined =>
  state.services.find((service) => {
    if (findCopiedNodeOfService(state, service.name)) return false;
    const fitting = state.nodes.filter((node) => meetsConstraints(service, node));
    const [engine, second] = listServiceEngines(state, service.name);
    if (!engine) return fitting.some(takesTasks);
    const [task] = listDesiredTasks(state, service.name);
    // Docker can fail to evict a task that it placed on a node while that had the hostname of a copy.
    const mayStay = (node: SwarmNode): boolean =>
      fitting.includes(node) ||
      (state.formerlyCopiedIds.includes(node.id) &&
        state.engines.some(({ hostname }) => meetsConstraints(service, { ...node, hostname })));
    return (
      second ||
      task?.state !== 'running' ||
      task.nodeId !== engine.nodeId ||
      !state.nodes.some((node) => node.id === engine.nodeId && node.availability !== 'DRAIN' && mayStay(node))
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
      if (inMotion)
        throw new Error([`in motion: ${JSON.stringify(inMotion)}`, ...formatEngineState(state)].join('\n'));
      return state;
    },
    'the engines are at rest',
    120_000,
    pollPauseMs,
  );

/**
 * A demoted engine gives up control before it has a worker's certificate. If it or its copy starts with the old one, it
 * enters the raft group again and then stops working as a manager, which can cost the quorum (seen on 20.10).
 */
export const waitForCertificate = async (host: LabHost, { role }: SwarmNode): Promise<void> => {
  if (!host.exec) return;
  await until(
    async () => {
      const pem = await host.exec?.(['cat', '/var/lib/docker/swarm/certificates/swarm-node.crt']);
      return new X509Certificate(pem ?? '').subject.includes(`OU=swarm-${role.toLowerCase()}`);
    },
    `${host.hostname} has the certificate of its role`,
    60_000,
    pollPauseMs,
  );
};

export const formatEngineState = ({ engines, nodes, services, tasks }: EngineState): string[] => [
  ...engines.map(({ host: _, ...engine }) => `engine ${JSON.stringify(engine)}`),
  ...nodes.map((node) => `node ${JSON.stringify(node)}`),
  ...services.map((service) => `service ${JSON.stringify(service)}`),
  ...tasks.map((task) => `task ${JSON.stringify(task)}`),
];
