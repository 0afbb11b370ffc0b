// What the test knows without Skep: which machines there were, which nodes they have been, and where the data is.
import type { LabHost } from '../../../lab/host.ts';
import type { Member } from '../../support/system.ts';
import {
  type EngineState,
  findCopiedNodeOfService,
  findEngine,
  findNode,
  listCopiedNodes,
  listManagers,
  listServiceEngines,
  meetsConstraints,
  type SwarmNode,
} from './engine-state.ts';
import type { BlindMoment, NodeChange, PowerFailure } from './past.ts';

/** One installation of a machine, which is one host in Skep. A blank disk begins another one. */
export type Machine = Member & {
  /** The host's name in Skep. */
  name: string;
  hostname: string;
  /** `ERASED` is final. */
  power: 'ON' | 'OFF' | 'ERASED';
  /** The nodes that it has been, newest first, each as it was last at rest. */
  nodes: SwarmNode[];
  /** The nodes among those that it ran only as a copy. */
  copiedNodeIds: Set<string>;
  /** The node ids of the managers at the time when it joined. */
  joinManagerIds: string[];
  /** Whether it joined with docker, so that Skep does not know through which manager. */
  hasJoinedWithDocker: boolean;
  isRetired: boolean;
  isForgotten: boolean;
  /** The ids of the hosts that it replaced, newest first. */
  replacedIds: string[];
};

type ChangeList = {
  /** Oldest first. */
  changes: NodeChange[];
  /** The engines after the last of these changes. */
  state: EngineState;
  /** The node that each machine's engine was when it last ran. */
  nodeIds: Map<Machine, string>;
};

export type Model = {
  machines: Machine[];
  /** The engines when they were last at rest. */
  state: EngineState;
  /** The machine that has the data of each service. */
  homes: Map<string, Machine>;
  /** The machine on which each service ran last. */
  lastMachines: Map<string, Machine>;
  /** How often each node has gone Down. */
  outageCounts: Map<string, number>;
  changeList: ChangeList;
  powerFailures: PowerFailure[];
  blindMoments: BlindMoment[];
};

export const toMachine = (member: Member, name: string): Machine => ({
  ...member,
  name,
  hostname: member.host.hostname,
  power: 'ON',
  nodes: [],
  copiedNodeIds: new Set(),
  joinManagerIds: [],
  hasJoinedWithDocker: false,
  isRetired: false,
  isForgotten: false,
  replacedIds: [],
});

export const listRunningHosts = ({ machines }: Pick<Model, 'machines'>): LabHost[] =>
  machines.filter(({ power }) => power === 'ON').map(({ host }) => host);

/** Returns the machines that Skep should list. */
export const listKnownMachines = ({ machines }: Model): Machine[] =>
  machines.filter(({ isForgotten }) => !isForgotten);

export const findMachine = (model: Model, reference: string | undefined): Machine | undefined =>
  listKnownMachines(model).find(({ name, hostId }) => reference === name || reference === hostId);

/** Returns the machine that is or was this node, and not its copy. */
export const findNodeMachine = ({ machines }: Model, nodeId: string): Machine | undefined =>
  machines.find(
    ({ nodes, copiedNodeIds }) => nodes.some(({ id }) => id === nodeId) && !copiedNodeIds.has(nodeId),
  );

/** Returns the node that the machine runs now, if the swarm lists it. */
export const findRunningNode = (state: EngineState, machine: Machine): SwarmNode | undefined =>
  machine.power === 'ON' ? findNode(state, findEngine(state, machine.host)?.nodeId) : undefined;

/** Returns the machine's last own node. A node that it ran as a copy belongs to the original. */
export const findLastNode = ({ nodes, copiedNodeIds }: Machine): SwarmNode | undefined =>
  nodes.find(({ id }) => !copiedNodeIds.has(id));

/** Node ids are random, so the order comes from the machines. A copied node is only the target of removals. */
export const listNodes = (model: Model): SwarmNode[] =>
  model.machines.flatMap((machine) =>
    machine.nodes.filter(
      (node) =>
        model.state.nodes.includes(node) &&
        findNodeMachine(model, node.id) === machine &&
        !listCopiedNodes(model.state).includes(node),
    ),
  );

export const listRunning = (model: Model): Machine[] =>
  listKnownMachines(model).filter(({ power }) => power === 'ON');

export const listMembers = (model: Model): { machine: Machine; node: SwarmNode }[] =>
  listRunning(model).flatMap((machine) => {
    const node = findRunningNode(model.state, machine);
    return node && listNodes(model).includes(node) ? [{ machine, node }] : [];
  });

export const listCopies = ({ machines, state }: Model): Machine[] =>
  machines.filter((machine) => machine.copiedNodeIds.has(findRunningNode(state, machine)?.id ?? ''));

export const listServiceMachines = ({ machines, state }: Model, service: string): Machine[] =>
  machines.filter(
    ({ power, host }) =>
      power === 'ON' && listServiceEngines(state, service).some((engine) => engine.host === host),
  );

/** Returns the machines on which a service runs without its data, except while a copy runs every task twice. */
export const listMachinesWithoutData = (model: Model, service: string): Machine[] =>
  listCopiedNodes(model.state).length > 0
    ? []
    : listServiceMachines(model, service).filter((machine) => machine !== model.homes.get(service));

/** Whether a service that waits for a node would start on this one, away from its data. */
export const wouldStartEmpty = ({ state, homes }: Model, machine: Machine, node: SwarmNode): boolean =>
  state.services.some(
    (service) =>
      (homes.get(service.name) ?? machine) !== machine &&
      !findCopiedNodeOfService(state, service.name) &&
      meetsConstraints(service, node) &&
      !state.engines.some(({ services }) => services.includes(service.name)),
  );

/** Whether the machine still runs a node that was removed while it was off. */
export const isOrphan = ({ state }: Model, machine: Machine): boolean =>
  machine.power === 'ON' &&
  findEngine(state, machine.host)?.isInSwarm === true &&
  !findRunningNode(state, machine);

/** A promoted engine looks for the raft group only where it joined, and does not tell which manager that was. */
export const mayMissRaftGroup = (model: Model, { id, role }: SwarmNode): boolean =>
  role === 'WORKER' &&
  (findNodeMachine(model, id)?.joinManagerIds ?? []).some(
    (managerId) => !findNode(model.state, managerId)?.isReachable,
  );

/** Skep cannot foresee such a promotion's failure, after which only a restart of the engine brings the node back. */
export const mayMissRaftGroupUnnoticed = (model: Model, node: SwarmNode): boolean =>
  mayMissRaftGroup(model, node) && findNodeMachine(model, node.id)?.hasJoinedWithDocker === true;

/** Advances the model to a new state of the engines. */
export const recordState = (model: Model, state: EngineState): void => {
  for (const { id, state: nodeState } of state.nodes)
    if (nodeState === 'DOWN' && findNode(model.state, id)?.state !== 'DOWN')
      model.outageCounts.set(id, (model.outageCounts.get(id) ?? 0) + 1);
  const managerIds = listManagers(model.state).map(({ id }) => id);
  model.state = state;
  for (const machine of model.machines) {
    machine.nodes = machine.nodes.map((node) => findNode(state, node.id) ?? node);
    const node = findRunningNode(state, machine);
    if (!node || node.id === machine.nodes[0]?.id) continue;
    machine.nodes = [node, ...machine.nodes.filter(({ id }) => id !== node.id)];
    machine.isRetired = false;
    machine.joinManagerIds = managerIds;
  }
  for (const { name } of state.services) {
    const copied = findCopiedNodeOfService(state, name);
    const machine = copied ? findNodeMachine(model, copied.id) : listServiceMachines(model, name)[0];
    if (machine) model.lastMachines.set(name, machine);
    if (machine && !model.homes.has(name)) model.homes.set(name, machine);
  }
};

/** The decommission of a node that a machine has left behind says nothing about the machine. */
export const recordDecommission = (model: Model, nodeId: string, forget: boolean): void => {
  const machine = findNodeMachine(model, nodeId);
  if (!machine || findLastNode(machine)?.id !== nodeId || listCopies(model).includes(machine)) return;
  machine.isRetired = true;
  machine.isForgotten ||= forget;
};

export const recordReplacement = (old: Machine, replacement: Machine): void => {
  old.isForgotten = true;
  replacement.name = old.name;
  replacement.replacedIds = [old.hostId, ...old.replacedIds, ...replacement.replacedIds];
};
