// Creates, updates and serializes the nodes of a swarm, and emits their events.
import { getListenPort } from './addresses.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime } from './identifiers.ts';
import type { JsonObject } from './json-fields.ts';
import {
  bumpVersion,
  type Cluster,
  type Engine,
  findNodeEngine,
  type NodeSpec,
  type NodeState,
  type SwarmNode,
  type World,
} from './model.ts';
import { NODE_MEMORY_BYTES } from './placement.ts';
import { reschedule } from './schedule.ts';
import { orphanTasks } from './task-status.ts';

/**
 * The model time after which the leader considers a manager unreachable. `stopped` applies to a killed
 * engine, and `unresponsive` to a frozen or disconnected one.
 */
const UNREACHABLE_MS = { stopped: 500, unresponsive: 2_400 };

/** How long a node is Down before its tasks are Orphaned (swarmkit dispatcher, `defaultNodeDownPeriod`). */
const ORPHAN_MS = 24 * 3_600_000;

/** Returns the `name` attribute of a node's events: the name in its spec, or else the hostname. */
const getEventName = (node: SwarmNode): string => node.spec.Name || node.hostname;

/** Commits a change of a node: increments its version and emits `update`. */
export const writeNode = (
  world: World,
  cluster: Cluster,
  node: SwarmNode,
  attributes: Readonly<Record<string, string>> = {},
): void => {
  const timeNano = bumpVersion(world, cluster, node);
  publishSwarmEvent(world, cluster, {
    type: 'node',
    action: 'update',
    id: node.id,
    attributes: { name: getEventName(node), ...attributes },
    timeNano,
  });
};

/** Sets `Status.State`, if it differs. */
export const setNodeState = (
  world: World,
  cluster: Cluster,
  node: SwarmNode,
  state: NodeState,
  message = '',
): void => {
  node.stateChange?.cancel();
  node.stateChange = undefined;
  node.message = message;
  if (node.state === state) return;
  const old = node.state;
  node.state = state;
  node.cancelOrphaning?.();
  if (state === 'down' && world.outages)
    node.cancelOrphaning = world.clock.after(ORPHAN_MS, () => orphanTasks(world, cluster, node));
  writeNode(world, cluster, node, { 'state.new': state, 'state.old': old });
  reschedule(world, cluster);
};

type NewNode = { id: string; address: string; spec: NodeSpec };

/** Adds the node that a certificate request creates. It has no description until an engine connects as it. */
export const createNode = (
  world: World,
  cluster: Cluster,
  engine: Engine,
  { id, address, spec }: NewNode,
): SwarmNode => {
  const nano = world.nano();
  const node: SwarmNode = {
    id,
    createdAt: formatGoTime(nano),
    updatedAt: formatGoTime(nano),
    versionIndex: ++cluster.index,
    spec,
    observedRole: spec.Role,
    membershipPending: false,
    hostname: '',
    address,
    managerPort: getListenPort(engine.membership?.listenAddr ?? ''),
    profile: engine.profile,
    engineLabels: engine.labels,
    ca: cluster.nextCa ?? cluster.ca,
    state: 'unknown',
    message: '',
    demotedAtMs: Number.NEGATIVE_INFINITY,
    stateChange: undefined,
    cancelRoleChange: undefined,
  };
  cluster.nodes.set(id, node);
  publishSwarmEvent(world, cluster, {
    type: 'node',
    action: 'create',
    id,
    attributes: { name: '' },
    timeNano: nano,
  });
  return node;
};

/** Adds a node for an engine. The events have the order of a real join, in which the name appears last. */
export const addNode = (world: World, cluster: Cluster, engine: Engine, newNode: NewNode): SwarmNode => {
  world.enginesByNodeId.set(newNode.id, [engine]);
  const node = createNode(world, cluster, engine, newNode);
  for (let update = 0; update < 3; update += 1) writeNode(world, cluster, node);
  node.hostname = engine.hostname;
  setNodeState(world, cluster, node, 'ready');
  return node;
};

/** Removes a node from the swarm's list. Its engine is not notified. */
export const removeNode = (world: World, cluster: Cluster, node: SwarmNode): void => {
  node.stateChange?.cancel();
  node.cancelRoleChange?.();
  node.cancelOrphaning?.();
  if (world.outages) orphanTasks(world, cluster, node);
  cluster.nodes.delete(node.id);
  publishSwarmEvent(world, cluster, {
    type: 'node',
    action: 'remove',
    id: node.id,
    attributes: { name: getEventName(node) },
    timeNano: world.nano(),
  });
};

/** Checks whether the leader considers this raft member reachable. */
export const isReachable = (world: World, cluster: Cluster, nodeId: string): boolean => {
  const engine = findNodeEngine(world, cluster, nodeId);
  if (!engine?.membership || engine.membership.state === 'locked') return false;
  const now = world.clock.nowMs();
  // A raft group with one member needs no network.
  if (engine.process === 'running' && cluster.members.size === 1) return cluster.members.has(nodeId);
  if (engine.process === 'running' && engine.cable === 'in') return now >= engine.reachableFromMs;
  if (now < engine.reachableFromMs) return false;
  return (
    now <
    engine.changedAtMs + (engine.process === 'stopped' ? UNREACHABLE_MS.stopped : UNREACHABLE_MS.unresponsive)
  );
};

/** Returns the address at which other managers reach this node. */
export const getManagerAddress = ({ address, managerPort }: SwarmNode): string => `${address}:${managerPort}`;

/** The leader only notices whether a manager answers at the node's address, which may be another one. */
const isListedAsReachable = (world: World, cluster: Cluster, node: SwarmNode): boolean =>
  [...cluster.members].some((id) => {
    const member = cluster.nodes.get(id);
    return member && getManagerAddress(member) === getManagerAddress(node) && isReachable(world, cluster, id);
  });

/** Serializes a node as GET /nodes/{id} returns it. */
export const toNodeJson = (world: World, cluster: Cluster, node: SwarmNode): JsonObject => ({
  ID: node.id,
  Version: { Index: node.versionIndex },
  CreatedAt: node.createdAt,
  UpdatedAt: node.updatedAt,
  Spec: {
    ...(node.spec.Name ? { Name: node.spec.Name } : {}),
    Labels: node.spec.Labels,
    Role: node.spec.Role,
    Availability: node.spec.Availability,
  },
  Description: {
    Hostname: node.hostname,
    Platform: { Architecture: 'x86_64', OS: 'linux' },
    Resources: { NanoCPUs: 2_000_000_000, MemoryBytes: NODE_MEMORY_BYTES },
    Engine: {
      EngineVersion: node.profile.version,
      ...(Object.keys(node.engineLabels).length > 0 ? { Labels: node.engineLabels } : {}),
      Plugins: [
        ...node.profile.logPlugins.map((name) => ({ Type: 'Log', Name: name })),
        ...['bridge', 'host', 'ipvlan', 'macvlan', 'null', 'overlay'].map((name) => ({
          Type: 'Network',
          Name: name,
        })),
        { Type: 'Volume', Name: 'local' },
      ],
    },
    TLSInfo: {
      TrustRoot: cluster.ca.trustRoot,
      CertIssuerSubject: node.ca.issuerSubject,
      CertIssuerPublicKey: node.ca.issuerPublicKey,
    },
  },
  ...(node.hostname === '' && { Description: { Platform: {}, Resources: {}, Engine: {}, TLSInfo: {} } }),
  Status: {
    State: node.state,
    ...(node.message ? { Message: node.message } : {}),
    ...(node.address ? { Addr: node.address } : {}),
  },
  ...(cluster.members.has(node.id)
    ? {
        ManagerStatus: {
          ...(cluster.leader === node.id ? { Leader: true } : {}),
          Reachability: isListedAsReachable(world, cluster, node) ? 'reachable' : 'unreachable',
          Addr: getManagerAddress(node),
        },
      }
    : {}),
});
