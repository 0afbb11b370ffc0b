// What the test knows without Skep: which machines there were, which nodes they have been, and where the data is.
import type { LabHost } from '../../../lab/host.ts';
import type { Member } from '../../support/system.ts';
import type { StartedAgent } from './agents.ts';
import {
  type EngineState,
  findCopiedNodeOfService,
  findEngine,
  findNode,
  listCopiedNodes,
  listManagers,
  listServiceEngines,
  meetsConstraints,
  type NodeSettings,
  type SwarmNode,
} from './engine-state.ts';
import type { BlindMoment, NodeChange, PowerFailure } from './past.ts';

/** An install command that joins its hosts. An ephemeral one removes them after a minute. */
export type InstallCommand = Pick<NodeSettings, 'labels' | 'availability'> & {
  id: string;
  name: string | null;
  secret: string;
  isEphemeral: boolean;
  isRevoked: boolean;
};

/** Only a machine that booted with such an install command has these. */
type InstallCommandHost = {
  installCommand?: InstallCommand;
  installedAgent?: StartedAgent;
  /** The node that the install command made last. */
  autoJoinedNodeId?: string | undefined;
  /** Set while the install command keeps that node drained: for these waiting services, or else for its hostname. */
  hold?: { services: string[] } | undefined;
  /** Set while the host is removed and may return. */
  removal?: { isDrained: boolean; isTakenOut: boolean } | undefined;
  hasReturnedDrained?: boolean;
};

/** One installation of a machine, which is one host in Skep. A blank disk begins another one. */
export type Machine = Member &
  InstallCommandHost & {
    /** The host's name in Skep. */
    name: string;
    hostname: string;
    /** A machine that is `CUT` off runs, but is unreachable. `ERASED` is final. */
    power: 'ON' | 'OFF' | 'CUT' | 'ERASED';
    wasManagerWhenOff: boolean;
    /** Whether a service has ever run on it, and so has left a volume. */
    hasData: boolean;
    /** The nodes that it has been, newest first, each as it was last at rest. */
    nodes: SwarmNode[];
    /** The nodes among those that it ran only as a copy. */
    copiedNodeIds: Set<string>;
    /** The node ids of the managers at the time when it joined. */
    joinManagerIds: string[];
    /** Whether it joined with docker, so that Skep does not know through which manager. */
    hasJoinedWithDocker: boolean;
    /** The machines that have run at the same time with the same hostname. */
    namesakes: Set<Machine>;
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
  installCommands: InstallCommand[];
  /** The engines when they were last at rest. */
  state: EngineState;
  /** The machine that has the data of each service. */
  homes: Map<string, Machine>;
  /** The earlier homes of each service, of which a user has accepted a copy. */
  staleHomes: Map<string, Machine[]>;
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
  wasManagerWhenOff: false,
  hasData: false,
  nodes: [],
  copiedNodeIds: new Set(),
  joinManagerIds: [],
  hasJoinedWithDocker: false,
  namesakes: new Set(),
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

export const toFutureNode = ({ hostname }: Machine, settings: NodeSettings): SwarmNode => ({
  id: '',
  hostname,
  state: 'READY',
  isReachable: false,
  ...settings,
});

/** Returns the services that wait for a node and would start on this one, away from their data. */
export const listEmptyStarts = ({ state, homes }: Model, machine: Machine, node: SwarmNode): string[] =>
  state.services
    .filter(
      (service) =>
        (homes.get(service.name) ?? machine) !== machine &&
        !findCopiedNodeOfService(state, service.name) &&
        meetsConstraints(service, node) &&
        !state.engines.some(({ services }) => services.includes(service.name)),
    )
    .map(({ name }) => name);

export const wouldStartEmpty = (model: Model, machine: Machine, node: SwarmNode): boolean =>
  listEmptyStarts(model, machine, node).length > 0;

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

/** A hold ends when the node is no longer drained, or a user has taken the host out or made it a replacement. */
const isStillHeld = (state: EngineState, machine: Machine): boolean =>
  findNode(state, machine.autoJoinedNodeId)?.availability === 'DRAIN' &&
  machine.replacedIds.length === 0 &&
  (machine.power !== 'ON' || findRunningNode(state, machine)?.id === machine.autoJoinedNodeId);

/** Advances the model to a new state of the engines. */
export const recordState = (model: Model, state: EngineState): void => {
  for (const { id, state: nodeState } of state.nodes)
    if (nodeState === 'DOWN' && findNode(model.state, id)?.state !== 'DOWN')
      model.outageCounts.set(id, (model.outageCounts.get(id) ?? 0) + 1);
  const managerIds = listManagers(model.state).map(({ id }) => id);
  model.state = state;
  for (const machine of model.machines) {
    machine.nodes = machine.nodes.map((node) => findNode(state, node.id) ?? node);
    if (machine.hold && !isStillHeld(state, machine)) machine.hold = undefined;
    const node = findRunningNode(state, machine);
    if (!node || node.id === machine.nodes[0]?.id) continue;
    machine.nodes = [node, ...machine.nodes.filter(({ id }) => id !== node.id)];
    machine.isRetired = false;
    machine.joinManagerIds = managerIds;
  }
  for (const machine of listRunning(model))
    for (const other of listRunning(model))
      if (other !== machine && other.hostname === machine.hostname) machine.namesakes.add(other);
  for (const { name } of state.services) {
    for (const machine of listServiceMachines(model, name)) machine.hasData = true;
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
