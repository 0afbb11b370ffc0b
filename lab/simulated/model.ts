// The data model of the simulation: engines, swarms and nodes. The behaviour is implemented in the other
// files of this folder.
import type { CertificateAuthority } from './certificate-authority.ts';
import type { WorldClock } from './clock.ts';
import type { Effect } from './effect.ts';
import type { EngineProfile, EngineVersion } from './engine-versions.ts';
import type { EventFeed, SwarmEvent } from './event-feed.ts';
import { formatGoTime } from './identifiers.ts';
import type { JsonObject } from './json-fields.ts';

/** A role, desired or observed. */
export type Role = 'worker' | 'manager';
/** Whether a node accepts tasks. */
export type Availability = 'active' | 'pause' | 'drain';
/** `Status.State` of a node. */
export type NodeState = 'unknown' | 'down' | 'ready';

/** `Spec` of a node. */
export type NodeSpec = {
  Name?: string;
  Labels: Record<string, string>;
  Role: Role;
  Availability: Availability;
};

/** A member of a swarm, as stored by the managers. */
export type SwarmNode = {
  readonly id: string;
  readonly createdAt: string;
  updatedAt: string;
  versionIndex: number;
  spec: NodeSpec;
  /** The leader sets this when the role change is complete (swarmkit's Node.Role). */
  observedRole: Role;
  /** Any update through the API resets the membership to `pending`, because moby does not send that field. */
  membershipPending: boolean;
  hostname: string;
  readonly address: string;
  /** The port on which the node listens as a manager. */
  readonly managerPort: string;
  readonly profile: EngineProfile;
  readonly engineLabels: Readonly<Record<string, string>>;
  /** The CA that issued the node's certificate. */
  ca: CertificateAuthority;
  state: NodeState;
  message: string;
  /** The model time of the last demotion. A promotion soon after it is slow. */
  demotedAtMs: number;
  /** The scheduled state change. */
  stateChange: { readonly to: NodeState; cancel(): void } | undefined;
  /** Cancels the timer that orphans the tasks of a Down node. */
  cancelOrphaning?: () => void;
  /** Cancels the scheduled role change. */
  cancelRoleChange: (() => void) | undefined;
};

export type Task = {
  readonly id: string;
  readonly createdAt: string;
  updatedAt: string;
  versionIndex: number;
  readonly serviceId: string;
  /** 0 for a global service. */
  readonly slot: number;
  readonly spec: JsonObject;
  /** The service's EndpointSpec and credentials when the task was created. */
  readonly endpointSpec: JsonObject;
  readonly registryAuth: string;
  nodeId: string | undefined;
  state: string;
  message: string;
  error: string;
  stateAt: string;
  /** When its container started and exited. */
  startedAt?: string;
  finishedAt?: string;
  desiredState: 'running' | 'shutdown' | 'remove';
  /**
   * Whether the task is waiting for the delay of its restart policy. The API reports this as the desired
   * state `ready`.
   */
  isDelayed: boolean;
  /** Whether the managers gave the task up because its node was Down. Nothing waits for its container. */
  isLost?: boolean;
  /** The service's `specVersion` when the task was created. */
  specVersion: number;
  /** Whether the scheduler has stopped trying to place the task. */
  isDropped: boolean;
  /** The run of its job. Undefined if the service is not a job. */
  readonly jobIteration: number | undefined;
};

export type Service = {
  readonly id: string;
  readonly createdAt: string;
  updatedAt: string;
  versionIndex: number;
  spec: JsonObject;
  previousSpec: JsonObject | undefined;
  /** Raised by every update. A rollback restores `previousSpecVersion`. The API shows neither. */
  specVersion: number;
  previousSpecVersion: number;
  /** The credentials with which nodes pull the image. `previousAuth` belongs to the previous spec. */
  registryAuth: string;
  previousAuth: string;
  updateStatus: JsonObject | undefined;
  /** Incremented by each update, which stops the monitoring of the previous one. */
  updateStep: number;
  /** True after an update has failed. The tasks are then left unchanged. */
  isPaused: boolean;
  /** The slots whose displaced tasks the update is replacing, and when it may start on the next ones. */
  readonly movingSlots: Set<number>;
  nextMoveAtMs: number;
  /** The slots of a replicated service. Undefined until it is first scheduled. */
  slots?: ReadonlySet<number>;
  /** Incremented by each write, which runs a job again. Undefined if the service is not a job. */
  jobIteration: number | undefined;
};

export type SecretOrConfig = {
  readonly id: string;
  readonly versionIndex: number;
  readonly createdAt: string;
  readonly spec: JsonObject;
};

export type SwarmNetwork = {
  readonly id: string;
  readonly name: string;
  readonly createdAt: string;
  /** The body of the create request. */
  readonly body: JsonObject;
  /** Undefined until addresses are allocated, which never happens if the subnets overlap with others. */
  subnets: readonly { readonly Subnet: string; readonly Gateway: string }[] | undefined;
};

/**
 * The state that the managers of a swarm agree on. A fork (`ForceNewCluster`) is a separate object with the
 * same id.
 */
export type Cluster = {
  readonly id: string;
  readonly createdAt: string;
  updatedAt: string;
  versionIndex: number;
  /** The last raft index that was assigned. */
  index: number;
  spec: JsonObject;
  tokenSecrets: Record<Role, string>;
  ca: CertificateAuthority;
  /** The new root during a rotation. It already signs certificates, while the old root is still trusted. */
  nextCa: CertificateAuthority | undefined;
  cancelRotation: (() => void) | undefined;
  /** Empty while autolock is off. */
  unlockKey: string;
  readonly defaultAddrPool: readonly string[];
  readonly subnetSize: number;
  readonly dataPathPort: number;
  readonly nodes: Map<string, SwarmNode>;
  readonly services: Map<string, Service>;
  readonly tasks: Map<string, Task>;
  readonly networks: Map<string, SwarmNetwork>;
  readonly secretsById: Map<string, SecretOrConfig>;
  readonly configsById: Map<string, SecretOrConfig>;
  /** Node ids of the raft members. */
  readonly members: Set<string>;
  /** Node id of the leader. */
  leader: string | undefined;
  cancelElection: (() => void) | undefined;
  /** Writes block while the second raft member catches up. */
  isCatchingUp: boolean;
  /** The latest events, which a new manager replays as the tail of the raft log. */
  readonly log: SwarmEvent[];
  /** The fork that superseded this state. */
  successor: Cluster | undefined;
};

/** An engine's local view of its swarm membership. */
export type Membership = {
  state: 'pending' | 'active' | 'locked';
  /**
   * The key that the engine was locked with. A key that was rotated while it was offline does not unlock it.
   */
  lockedWith: string;
  /** True if the engine has been unlocked but has not reached a leader since. */
  unlocking: boolean;
  readonly nodeId: string;
  cluster: Cluster;
  /** The role of the node's own certificate. */
  role: Role;
  controlAvailable: boolean;
  /** The model time at which this manager lost its leader. */
  leaderLostAtMs: number | undefined;
  /**
   * Whether this manager was the leader when leadership was lost. A former leader still serves reads for a
   * while.
   */
  wasLeader: boolean;
  /** True for a manager that returned after it was demoted and removed. It never recovers. */
  stranded: boolean;
  /**
   * True for a manager of the swarm before a `ForceNewCluster`. The new swarm accepts it as a worker and does
   * not promote it.
   */
  superseded: boolean;
  /** True for the copy of one of several managers. Raft messages go to the original, so it never has a leader. */
  isLeaderlessCopy?: boolean;
  listenAddr: string;
  /** Cluster requests fail until this model time, while a demoted leader's control socket is replaced. */
  handoverUntilMs: number;
};

/** A join that the engine is still retrying. */
type PendingJoin = { readonly remote: string; stop: () => void };

/** A number stands for that many zeros, which take no memory. */
export type FileContent = Buffer | number;

export type Volume = {
  /** The size of a volume without `files`. It is read as one file of zeros, and -1 means that it cannot be measured. */
  bytes: number;
  /** The files by path. Only a volume that has them is listed among the mounts of tasks. */
  files?: Map<string, FileContent>;
  createdAt?: string;
  driver?: string;
  options?: Record<string, string>;
  labels?: Record<string, string>;
};

export type VolumeMount = { volume: string; target: string; isReadOnly: boolean };

export type PlainContainer = {
  readonly id: string;
  readonly image: string;
  readonly labels: Record<string, string>;
  readonly mounts: readonly VolumeMount[];
  /** Undefined unless it runs. */
  readonly startedAt: string | undefined;
};

/** One machine with its engine. */
export type Engine = {
  readonly index: number;
  hostname: string;
  readonly address: string;
  readonly socketPath: string;
  id: string;
  readonly release: EngineVersion;
  readonly profile: EngineProfile;
  readonly labels: Readonly<Record<string, string>>;
  process: 'running' | 'paused' | 'stopped';
  powered: boolean;
  cable: 'in' | 'cut';
  /** The model time of the last change of `process` or `cable`. */
  changedAtMs: number;
  /** The model time from which the leader considers the engine reachable again. */
  reachableFromMs: number;
  /** The id of the default bridge network, which each start replaces. */
  bridgeId: string;
  /** Networks that the engine failed to remove. They stay until it restarts. */
  leakedNetworks: SwarmNetwork[];
  /** Incremented whenever the process stops, so that pending requests are aborted with it. */
  epoch: number;
  membership: Membership | undefined;
  /** A membership that the engine has dropped but still has on disk. It is restored on the next start. */
  droppedMembership: Membership | undefined;
  pendingJoin: PendingJoin | undefined;
  /** An injected fault: the only address through which the engine can join a raft group. */
  onlyRaftAddress: string | undefined;
  /** An injected fault: what a firewall does with connections to the engine's manager port. */
  managerPortRule: 'DROP' | 'REJECT' | undefined;
  /** An injected fault: how long the managers delay the demotions of this node. */
  demotionDelayMs: number;
  /** An injected fault: the error with which the engine rejects every new task. */
  taskError: string | undefined;
  /** Unless this is set, tasks start without a pull. */
  pulls: 'working' | 'stalled' | undefined;
  /** The error of the last attempt to start as a manager. The engine keeps retrying. */
  startError: string;
  readonly feed: EventFeed;
  /** A daemon setting that affects compatibility with swarm mode. */
  daemonSetting: 'live-restore' | 'nftables' | 'swarm-nftables' | 'userns-remap' | 'rootless' | undefined;
  /** The containers that belong to no task, by name. */
  readonly containers: Map<string, PlainContainer>;
  /** The contents of the machine's disk. */
  readonly disk: {
    /** The images by id. */
    readonly images: Map<string, { tags: string[]; digests: string[]; bytes: number }>;
    /** The volumes by name. */
    readonly volumes: Map<string, Volume>;
    /** The ids of exited containers that were removed. */
    readonly deleted: Set<string>;
    cacheBytes: number;
    /** An import fails when all volumes together would be larger. */
    capacityBytes: number;
  };
};

/** Drops the datagrams between two addresses. A missing field matches everything. */
export type DropRule = { from?: string; to?: string; port?: number; aboveBytes?: number };

/** Without `to`, it applies to every peer. */
type SourceRoute = { from: string; to?: string; source: string };

/** The network between the hosts (overlay.ts). */
export type Overlay = {
  readonly rules: Set<DropRule>;
  /** The addresses of the engines that know no task of another node. */
  readonly emptyTables: Set<string>;
  /** The addresses of the engines that have not rejoined gossip, although their ports are open. */
  readonly withoutGossip: Set<string>;
  /** The addresses of the engines that could not open the gossip port when they started. */
  readonly withoutListener: Set<string>;
  /** The addresses of the hosts that cannot count datagrams, which makes the probes to them inconclusive. */
  readonly withoutCounters: Set<string>;
  /** By address. The default is 1,500. */
  readonly mtus: Map<string, number>;
  /** The source addresses that routes choose in place of a host's own. */
  readonly routes: Set<SourceRoute>;
  /** By the receiver's address and the sender's port, the source address of a recent probe of the gossip port. */
  readonly connections: Map<string, string>;
  /** By address, the datagrams that have arrived. */
  readonly received: Map<string, number>;
  /** Each would make a real engine log errors. */
  verboseInspectCount: number;
};

/** The controls and findings of a test of outages (outages.ts). */
export type Outages = {
  /** By service name. */
  readonly stopDurationsMs: Map<string, number>;
  /** The names of the services whose containers do not stop. */
  readonly blockedStops: Set<string>;
  readonly overlaps: { cluster: Cluster; older: Task; newer: Task }[];
};

/** The complete state of the simulation. */
export type World = {
  readonly clock: WorldClock;
  readonly nano: () => bigint;
  readonly engines: Set<Engine>;
  /** The engines that have run each node. There are several after a machine was cloned. */
  readonly enginesByNodeId: Map<string, readonly Engine[]>;
  readonly clusters: Set<Cluster>;
  /** The changes that took effect, oldest first. */
  readonly effects: Effect[];
  /** Callbacks that run once at the next change of connectivity or leadership. */
  readonly waiters: Set<() => void>;
  /** The transitions that a test postpones. */
  readonly held: Set<Transition>;
  /** By service name, the errors with which its next tasks are rejected. */
  readonly rejections: Map<string, string[]>;
  /** The images with the tag `missing` that the registry has after all. */
  readonly pushedImages: Set<string>;
  /** Whether the scheduler chooses among equal nodes by address, and not by their random ids. */
  placesByAddress?: boolean;
  /** Whether a task that starts creates its named volumes. */
  createsTaskVolumes?: boolean;
  /** Whether the registries have every public image. */
  hasPublicImages?: boolean;
  overlay?: Overlay;
  /** If set, tasks stop and restart in SwarmKit's order, in which two containers of one slot can overlap. */
  outages?: Outages;
  readonly log: (message: string, fields: JsonObject) => void;
};

/**
 * Returns the engine that currently runs this node, provided that it belongs to this fork of the swarm. Of an
 * original and its copies, it returns the first one that is online.
 */
export const findNodeEngine = (world: World, cluster: Cluster, nodeId: string): Engine | undefined => {
  const engines = (world.enginesByNodeId.get(nodeId) ?? []).filter(
    ({ membership }) => membership?.nodeId === nodeId && membership.cluster === cluster,
  );
  return engines.find(({ process, cable }) => process === 'running' && cable === 'in') ?? engines[0];
};

/** Checks whether both engines are running and can exchange packets. */
export const canReach = (from: Engine, to: Engine): boolean =>
  from.process === 'running' &&
  to.process === 'running' &&
  (from === to || (from.cable === 'in' && to.cable === 'in'));

/** Marks an object as written by assigning it the next raft index and the current time. */
export const bumpVersion = (
  world: World,
  cluster: Cluster,
  item: { versionIndex: number; updatedAt: string },
): bigint => {
  const nano = world.nano();
  cluster.index += 1;
  item.versionIndex = cluster.index;
  item.updatedAt = formatGoTime(nano);
  return nano;
};

/** A change that happens after a delay, and that a test can postpone. */
export type Transition =
  | 'nodeDown'
  | 'taskShutdown'
  | 'promotion'
  | 'demotion'
  | 'workerRole'
  | 'workerCertificate'
  | 'raftCatchUp'
  | 'caRotation';
