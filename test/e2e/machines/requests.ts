// The requests to Skep. Each states what it needs, why the engines justify a refusal, and what a success means.
import type { Permission } from '../../../shared/permissions.ts';
import {
  countTolerated,
  type EngineState,
  findEngine,
  listCopiedNodes,
  listManagers,
  listNodeEngines,
  listServiceEngines,
  meetsConstraints,
  type NodeSettings,
  type SwarmNode,
  takesTasks,
} from './engine-state.ts';
import {
  findLastNode,
  findNodeMachine,
  findRunningNode,
  type Machine,
  type Model,
  mayMissRaftGroup,
  recordDecommission,
  recordReplacement,
  toFutureNode,
  wouldStartEmpty,
} from './model.ts';

type Labels = Record<string, string>;

export type Request = {
  mutation: string;
  input: Record<string, unknown>;
  /** The checks that apply only during the operation, and are overridden from the start. */
  overrides?: string[];
  /** What a viewer needs in addition. Each of them is necessary. */
  permissions: Permission[];
  /** The codes of failures and guards that apply. The request must be refused if, and only if, there is one. */
  refusals: string[];
  /** A guard that may apply, for a reason that the engines do not show. It is never overridden. */
  possibleGuard?: string | false;
  /** What a success means. All that is not named here stays as it was. */
  effect: {
    joins?: { machine: Machine; settings: NodeSettings };
    leaves?: Machine[];
    /** The changed settings by node id, or null for a removed node. */
    nodes?: Record<string, Partial<NodeSettings> | null>;
    /** The node on which no container runs any more. */
    emptiedNodeId?: string;
  };
  /** Records a success in the model. */
  record?(): void;
  /** Runs after a success. */
  cleanUp?(): Promise<void>;
};

export type JoinOptions = { role: string; labels: Labels; restore: boolean };

const when = <T>(condition: unknown, ...items: T[]): T[] => (condition ? items : []);
export const toLabelInputs = (labels: Labels) =>
  Object.entries(labels).map(([key, value]) => ({ key, value }));

/** Whether another node has this node's hostname too, as its own or as the name of its host. */
const hasNamesake = (model: Model, node: SwarmNode): boolean =>
  model.state.nodes.some((other) => {
    const machine = findNodeMachine(model, other.id);
    return (
      other !== node &&
      (other.hostname === node.hostname || (machine?.name === node.hostname && !machine.isForgotten))
    );
  });

/** A copied node alternates between the hostnames of its machines. */
const hasAlternatingName = ({ state }: Model, { hostname }: SwarmNode): boolean =>
  listCopiedNodes(state).some(({ id }) =>
    listNodeEngines(state, id).some((engine) => engine.hostname === hostname),
  );

/** Names a node as a person would: by its hostname, unless that could mean another node. */
const toNodeRef = (model: Model, node: SwarmNode): string =>
  hasNamesake(model, node) || hasAlternatingName(model, node) ? node.id : node.hostname;

export const listDemotionRefusals = (state: EngineState, node: SwarmNode): string[] => {
  if (node.role !== 'MANAGER') return [];
  const others = listManagers(state).filter(({ id }) => id !== node.id);
  if (others.length === 0) return ['LAST_MANAGER'];
  if (countTolerated(others) < 0) return ['WOULD_LOSE_QUORUM'];
  return [
    ...when(countTolerated(listManagers(state)) > 0 && countTolerated(others) === 0, 'NO_FAULT_TOLERANCE'),
    ...when(node.isReachable && others.some(({ isReachable }) => !isReachable), 'UNREACHABLE_MANAGER'),
  ];
};

export const listDrainRefusals = ({ nodes }: EngineState, node: SwarmNode): string[] =>
  when(takesTasks(node) && nodes.filter(takesTasks).length === 1, 'LAST_ACTIVE_NODE');

export const listRemovalRefusals = (state: EngineState, node: SwarmNode): string[] =>
  listCopiedNodes(state).includes(node)
    ? ['NODE_COPIED']
    : [...listDemotionRefusals(state, node), ...listDrainRefusals(state, node)];

const toJoinInput = ({ name }: Machine, { role, labels, restore }: JoinOptions): Request['input'] => ({
  hosts: [{ host: name, labels: toLabelInputs(labels) }],
  role,
  restore,
});

/** Skep must refuse to activate a replacement host if a waiting service would start there without its data. */
export const listHoldRefusals = (model: Model, machine: Machine | undefined, node: SwarmNode): string[] =>
  when(machine && machine.replacedIds.length > 0 && wouldStartEmpty(model, machine, node), 'LOCAL_DATA');

/** A new manager must not get the address of a listed one. */
const listAddressRefusals = ({ state }: Model, machine: Machine | undefined): string[] =>
  when(
    machine && state.nodes.some(({ managerAddress }) => managerAddress === `${machine.host.address}:2377`),
    'MANAGER_ADDRESS_TAKEN',
  );

export const toJoinRequest = (model: Model, machine: Machine, options: JoinOptions): Request => {
  const { role, labels, restore } = options;
  const restored = restore ? findLastNode(machine) : undefined;
  const availability = restored?.availability ?? 'ACTIVE';
  const settings = { role, availability, labels: { ...restored?.labels, ...labels } };
  const holds =
    availability === 'ACTIVE' ? listHoldRefusals(model, machine, toFutureNode(machine, settings)) : [];
  return {
    mutation: 'joinHosts',
    input: toJoinInput(machine, options),
    permissions: ['host:join', ...when<Permission>(role === 'MANAGER', 'node:promote')],
    refusals: findEngine(model.state, machine.host)?.isInSwarm
      ? ['ALREADY_IN_SWARM']
      : [...holds, ...when(role === 'MANAGER', ...listAddressRefusals(model, machine))],
    effect: { joins: { machine, settings } },
    record: () => {
      machine.hasJoinedWithDocker = false;
    },
  };
};

export const toRepeatedJoinRequest = (
  model: Model,
  machine: Machine,
  node: SwarmNode,
  options: JoinOptions,
): Request => {
  const promotes = options.role === 'MANAGER' && node.role === 'WORKER';
  const setsLabels = Object.entries(options.labels).some(([key, value]) => node.labels[key] !== value);
  return {
    mutation: 'joinHosts',
    input: toJoinInput(machine, options),
    permissions: [
      'host:join',
      ...when<Permission>(promotes, 'node:promote'),
      ...when<Permission>(setsLabels, 'node:label'),
    ],
    refusals: when(promotes, ...listAddressRefusals(model, machine)),
    possibleGuard: promotes && mayMissRaftGroup(model, node) && 'JOIN_ADDRESS_GONE',
    effect: {
      nodes: {
        [node.id]: { labels: { ...node.labels, ...options.labels }, ...(promotes && { role: 'MANAGER' }) },
      },
    },
  };
};

/** A machine whose node was removed while it was off needs force. */
export const toLeaveRequest = ({ state }: Model, machine: Machine): Request => {
  const node = findRunningNode(state, machine);
  return {
    mutation: 'leaveSwarm',
    input: { hosts: [machine.name], force: !node },
    permissions: ['host:leave', ...when<Permission>(!node, 'cluster:force')],
    refusals: node && !machine.copiedNodeIds.has(node.id) ? listRemovalRefusals(state, node) : [],
    effect: { leaves: [machine], ...(node && { nodes: { [node.id]: { role: 'WORKER' } } }) },
  };
};

/** Whether a service on this node can run on no other. A decommission then stops after the drain, unless overridden. */
export const strandsService = (state: EngineState, node: SwarmNode): boolean =>
  state.services.some(
    (service) =>
      listServiceEngines(state, service.name).some(({ nodeId }) => nodeId === node.id) &&
      !state.nodes.some((other) => other !== node && takesTasks(other) && meetsConstraints(service, other)),
  );

/** @param usesHostname sends the hostname even if it fits two nodes, which a removal must refuse. */
export const toDecommissionRequest = (
  model: Model,
  node: SwarmNode,
  forget: boolean,
  usesHostname: boolean,
): Request => {
  const isAmbiguous = usesHostname && hasNamesake(model, node) && !hasAlternatingName(model, node);
  const machine = findNodeMachine(model, node.id);
  // A hostname that is not the name of its host is refused if an earlier machine had it.
  const isHostName = machine?.name === node.hostname && !machine.isForgotten;
  return {
    mutation: 'decommissionNodes',
    input: { nodes: [isAmbiguous ? node.hostname : isHostName ? toNodeRef(model, node) : node.id], forget },
    overrides: when(strandsService(model.state, node), 'WORKLOAD_INCOMPLETE'),
    permissions: [
      'node:remove',
      'node:availability',
      ...when<Permission>(node.role === 'MANAGER', 'node:demote'),
      'host:leave',
      ...when<Permission>(forget, 'host:update'),
    ],
    refusals: isAmbiguous ? ['AMBIGUOUS_REFERENCE'] : listRemovalRefusals(model.state, node),
    effect: {
      leaves: machine && listNodeEngines(model.state, node.id).length > 0 ? [machine] : [],
      nodes: { [node.id]: null },
    },
    record: () => recordDecommission(model, node.id, forget),
  };
};

export const toRoleRequest = (model: Model, node: SwarmNode, role: string): Request => ({
  mutation: role === 'MANAGER' ? 'promoteNodes' : 'demoteNodes',
  input: { nodes: [toNodeRef(model, node)] },
  permissions: [role === 'MANAGER' ? 'node:promote' : 'node:demote'],
  refusals:
    role === 'MANAGER'
      ? when(
          node.role === 'WORKER',
          ...(node.state === 'READY'
            ? listAddressRefusals(model, findNodeMachine(model, node.id))
            : ['NODE_NOT_READY']),
        )
      : listDemotionRefusals(model.state, node),
  possibleGuard: role === 'MANAGER' && mayMissRaftGroup(model, node) && 'JOIN_ADDRESS_GONE',
  effect: { nodes: { [node.id]: { role } } },
});

export const toLabelRequest = (model: Model, node: SwarmNode, labels: Labels): Request => ({
  mutation: 'updateNodeLabels',
  input: { nodes: [toNodeRef(model, node)], set: toLabelInputs(labels) },
  permissions: ['node:label'],
  refusals: [],
  effect: { nodes: { [node.id]: { labels: { ...node.labels, ...labels } } } },
});

export const toDrainRequest = (model: Model, node: SwarmNode): Request => ({
  mutation: 'drainNodes',
  input: { nodes: [toNodeRef(model, node)] },
  permissions: ['node:availability'],
  refusals: listDrainRefusals(model.state, node),
  effect: { nodes: { [node.id]: { availability: 'DRAIN' } }, emptiedNodeId: node.id },
});

export const toActivationRequest = (model: Model, node: SwarmNode): Request => ({
  mutation: 'setNodeAvailability',
  input: { nodes: [toNodeRef(model, node)], availability: 'ACTIVE' },
  permissions: ['node:availability'],
  refusals: listHoldRefusals(model, findNodeMachine(model, node.id), node),
  effect: { nodes: { [node.id]: { availability: 'ACTIVE' } } },
});

export const toReplaceRequest = (model: Model, old: Machine, machine: Machine, role: string): Request => {
  const { state } = model;
  const { labels = {}, availability = 'ACTIVE' } = findLastNode(old) ?? {};
  const oldNodes = state.nodes.filter(({ id }) => findNodeMachine(model, id) === old);
  const node = toFutureNode(machine, { role, availability, labels });
  const staysDrained = availability === 'ACTIVE' && wouldStartEmpty(model, machine, node);
  return {
    mutation: 'replaceHost',
    input: { hostId: old.name, replacementId: machine.name, role },
    permissions: [
      'host:update',
      'host:join',
      'node:availability',
      ...when<Permission>(oldNodes.length > 0, 'node:remove'),
      ...when<Permission>(
        oldNodes.some((oldNode) => oldNode.role === 'MANAGER'),
        'node:demote',
      ),
      ...when<Permission>(Object.keys(labels).length > 0, 'node:label'),
      ...when<Permission>(role === 'MANAGER', 'node:promote'),
    ],
    refusals: when(old.power === 'ON', 'HOST_CONNECTED'),
    effect: {
      joins: { machine, settings: { role, labels, availability: staysDrained ? 'DRAIN' : availability } },
      nodes: Object.fromEntries(oldNodes.map(({ id }) => [id, null])),
    },
    record: () => recordReplacement(old, machine),
  };
};
