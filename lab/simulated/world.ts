// The entry point of the simulation. It creates a world of simulated machines, adds engines and injects
// failures.
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../../shared/clock.ts';
import { createFastClock } from '../../shared/fast-clock.ts';
import type { LabHost } from '../host.ts';
import { ERROR_MESSAGES } from './api-error.ts';
import { createWorldClock } from './clock.ts';
import { generateContainerId, listContainers, stopContainer } from './containers.ts';
import { createDisk } from './disk-routes.ts';
import type { Effect } from './effect.ts';
import { type EngineVersion, getEngineProfile } from './engine-versions.ts';
import { createEventFeed } from './event-feed.ts';
import { createFaults, type FaultRule } from './faults.ts';
import { type CallRecord, createEngineServer } from './http-server.ts';
import { createNanoClock, generateId } from './identifiers.ts';
import type { JsonObject } from './json-fields.ts';
import { handleNodeOffline, handleNodeOnline, isLockedAfterRestart, lockMembership } from './machine.ts';
import { copySwarmState, eraseDisk, renameEngine } from './machine-identity.ts';
import type { Availability, Engine, NodeState, Role, Transition, World } from './model.ts';
import { isReachable } from './nodes.ts';
import { type SimulatedOutages, simulateOutages } from './outages.ts';
import { type SimulatedOverlay, simulateOverlay } from './overlay.ts';
import { type SimulatedPorts, simulatePorts } from './ports.ts';

const MAX_RECORDED_CALLS = 1_000;
/** The minimum time between the stop of an engine and its next start. Real engines take longer. */
const minDowntimeMs = 200;

/** A simulated machine: a `LabHost` that also supports fault injection. */
export type SimulatedEngine = LabHost & {
  readonly version: EngineVersion;
  /** Adds a fault rule for requests to this engine. If several rules match, the first one applies. */
  fault(rule: FaultRule): void;
  /** Removes all rules and resumes the requests that a `hold` fault has blocked. */
  clearFaults(): void;
  /** Returns how many more requests the rules with `times` will affect. */
  faultsLeft(): number;
  /** Makes the engine join a raft group only through this address, as real 20.10 engines sometimes do. */
  restrictRaftJoinTo(address: string): void;
  /** Keeps the leader from connecting to the engine when it is promoted. Without a rule, the port is open again. */
  blockManagerPort(rule: Engine['managerPortRule']): void;
  /**
   * Makes the managers accept demotions of this node but execute them `ms` later, as when the majority is at
   * risk.
   */
  delayDemotions(ms: number): void;
  /** Rejects every new task with this error, until it is called without one. */
  rejectTasks(error?: string): void;
  /** Makes new tasks pull an image that the engine lacks. They stay in `preparing` while pulls are stalled. */
  setPulls(pulls: Engine['pulls']): void;
  /** Expires the node's certificate, so that its swarm component stops and it cannot reach other nodes. */
  expireCertificate(): void;
  /** Stops the engine's swarm component with this error, as `expireCertificate` does. */
  failToStart(error: string): void;
  /** Simulates a restart with a daemon setting that affects compatibility with swarm mode. */
  setDaemonSetting(setting: Engine['daemonSetting']): void;
  /** Drops all events of the engine until it is called with `false`. */
  dropEvents(shouldDrop: boolean): void;
  /** Emits `count` events at once that carry no change. They are updates of the engine's own node. */
  emitEventStorm(count: number): void;
  /** Makes a worker keep this network of its swarm after it leaves, as real engines sometimes do. */
  leakNetwork(name: string): void;
  /** Removes those networks, as a real engine usually does some seconds after it has left. */
  removeLeakedNetworks(): void;
  /** Runs a container that belongs to no task, as `docker run` does. */
  runContainer(name: string, mount?: { volume: string; target: string }): void;
  /** Lists the running containers like GET /containers/json, but at once. */
  listContainers(): readonly JsonObject[];
  /** The contents of the machine's disk, which a test may modify. */
  readonly disk: Engine['disk'];
  /** Returns the latest 1,000 completed requests, oldest first. */
  calls(): readonly CallRecord[];
};

/** The actual state of a swarm, regardless of what any engine reports. */
type ActualCluster = {
  readonly id: string;
  /** The node id of the leader, or undefined before the first one is chosen. */
  readonly leader: string | undefined;
  readonly nodes: readonly {
    readonly id: string;
    readonly hostname: string;
    readonly role: Role;
    readonly isRaftMember: boolean;
    readonly isReachable: boolean;
    readonly availability: Availability;
    readonly state: NodeState;
    readonly labels: Readonly<Record<string, string>>;
  }[];
};

type EngineOptions = {
  readonly hostname: string;
  /** IPv4 address, unique in this world. */
  readonly address: string;
  readonly socketPath: string;
  readonly version?: EngineVersion;
  /** Engine labels (daemon.json). */
  readonly labels?: Readonly<Record<string, string>>;
};

/** A running simulation. */
export type SimulatedWorld = {
  /** Resolves when the engine's socket is listening. */
  addEngine(options: EngineOptions): Promise<SimulatedEngine>;
  engines(): readonly SimulatedEngine[];
  clusters(): readonly ActualCluster[];
  /** Returns the latest 200,000 changes that took effect, oldest first. */
  effects(): readonly Effect[];
  /** Returns the simulated date, which runs at the speed of the simulation. */
  now(): Date;
  /**
   * Postpones a transition, for a test that must act first.
   * @returns a function that releases it.
   */
  hold(transition: Transition): () => void;
  /** Makes their nodes reject the next tasks of the service with this name, one for each error. */
  rejectNextTasks(service: string, errors: readonly string[]): void;
  /** Adds an image with the tag `missing` to the registry. */
  pushImage(image: string): void;
  /** Makes the registries resolve any public image, so that a user can deploy a real stack file. */
  publishAllImages(): void;
  /** Makes the scheduler choose among equal nodes by address, so that a run can be repeated. */
  placeByAddress(): void;
  /** Makes each task that starts create its named volumes, as in Docker. Tests write their volumes themselves. */
  createTaskVolumes(): void;
  /** Lets engines gossip, and returns the network that agents need for probes. */
  simulateOverlay(): SimulatedOverlay;
  /**
   * Makes tasks stop and restart as in SwarmKit: a node stops its tasks only while it reaches the leader, and a
   * replacement does not wait for the task of a Down node. Otherwise a disconnected node stops its tasks at once.
   */
  simulateOutages(): SimulatedOutages;
  /** Returns the ports on which agents test each other before a join. */
  simulatePorts(): SimulatedPorts;
  /** Drops a task from the history, as Docker does at its retention limit. */
  forgetTask(id: string): void;
  /** Closes all sockets and stops the clock. */
  close(): Promise<void>;
};

const createEngine = (options: EngineOptions, index: number, version: EngineVersion): Engine => ({
  index,
  hostname: options.hostname,
  address: options.address,
  socketPath: options.socketPath,
  id: randomUUID(),
  release: version,
  profile: getEngineProfile(version),
  labels: options.labels ?? {},
  process: 'stopped',
  powered: true,
  cable: 'in',
  changedAtMs: 0,
  reachableFromMs: 0,
  bridgeId: generateId(),
  leakedNetworks: [],
  epoch: 0,
  membership: undefined,
  droppedMembership: undefined,
  pendingJoin: undefined,
  onlyRaftAddress: undefined,
  managerPortRule: undefined,
  demotionDelayMs: 0,
  taskError: undefined,
  pulls: undefined,
  startError: '',
  daemonSetting: undefined,
  feed: createEventFeed(),
  containers: new Map(),
  disk: createDisk(),
});

const createHost = (world: World, engine: Engine, onRemove: () => void): SimulatedEngine => {
  const faults = createFaults();
  const calls: CallRecord[] = [];
  const server = createEngineServer({
    world,
    engine,
    faults,
    onResponse: (call) => {
      calls.push(call);
      if (calls.length > MAX_RECORDED_CALLS) calls.shift();
    },
  });
  const goOffline = (change: () => void): void => {
    change();
    engine.changedAtMs = world.clock.nowMs();
    if (engine.membership) handleNodeOffline(world, engine.membership);
  };
  const stop = async (mode: 'crash' | 'clean'): Promise<void> => {
    if (engine.process === 'stopped') return;
    goOffline(() => {
      engine.process = 'stopped';
      engine.epoch += 1;
      engine.feed.clear();
      // The containers of tasks have no restart policy.
      for (const [name, { labels }] of engine.containers)
        if (Object.hasOwn(labels, 'com.docker.swarm.task.id')) stopContainer(engine, name);
      if (engine.membership && isLockedAfterRestart(engine.membership)) lockMembership(engine.membership);
      engine.membership ??= engine.droppedMembership;
      engine.droppedMembership = undefined;
    });
    await server.close(mode);
    // No engine is back at once: whoever looks meanwhile finds none.
    await delay(minDowntimeMs);
  };
  const start = async (): Promise<void> => {
    if (engine.process !== 'stopped') return;
    engine.bridgeId = generateId();
    engine.leakedNetworks = [];
    await server.listen();
    engine.process = 'running';
    engine.powered = true;
    handleNodeOnline(world, engine, 'start');
  };
  const failToStart = (error: string): void => {
    engine.startError = error;
    goOffline(() => {
      engine.cable = 'cut';
    });
  };
  return {
    index: engine.index,
    get hostname() {
      return engine.hostname;
    },
    address: engine.address,
    socketPath: engine.socketPath,
    version: engine.release,
    kill9: () => stop('crash'),
    stop: () => stop('clean'),
    powerOff: async () => {
      engine.powered = false;
      await stop('crash');
    },
    start,
    replace: async () => {
      await stop('crash');
      eraseDisk(world, engine);
      await start();
    },
    cloneFrom: async (original) => {
      await stop('clean');
      copySwarmState(world, engine, original.index);
      await start();
    },
    rename: async (hostname) => renameEngine(world, engine, hostname),
    pause: async () => {
      if (engine.process !== 'running') return;
      engine.feed.hold();
      goOffline(() => {
        engine.process = 'paused';
      });
    },
    resume: async () => {
      if (engine.process !== 'paused') return;
      engine.process = 'running';
      if (engine.cable === 'in') engine.feed.release();
      handleNodeOnline(world, engine, 'resume');
      server.thaw();
    },
    cut: async () => {
      if (engine.cable === 'cut') return;
      engine.feed.hold();
      goOffline(() => {
        engine.cable = 'cut';
      });
    },
    heal: async () => {
      if (engine.cable === 'in') return;
      engine.cable = 'in';
      if (engine.process !== 'paused') engine.feed.release();
      handleNodeOnline(world, engine, 'heal');
    },
    ready: async () => {
      if (engine.process !== 'running')
        throw new Error(`${engine.hostname} does not answer: it is ${engine.process}`);
    },
    down: async () => {
      await stop('clean');
      onRemove();
    },
    fault: faults.add,
    clearFaults: faults.clear,
    faultsLeft: faults.remaining,
    restrictRaftJoinTo: (address) => {
      engine.onlyRaftAddress = address;
    },
    blockManagerPort: (rule) => {
      engine.managerPortRule = rule;
    },
    rejectTasks: (error) => {
      engine.taskError = error;
    },
    setPulls: (pulls) => {
      engine.pulls = pulls;
    },
    delayDemotions: (ms) => {
      engine.demotionDelayMs = ms;
    },
    expireCertificate: () => failToStart(ERROR_MESSAGES.certificateExpired),
    failToStart,
    setDaemonSetting: (setting) => {
      engine.daemonSetting = setting;
    },
    dropEvents: (shouldDrop) => engine.feed.setDropping(shouldDrop),
    emitEventStorm: (count) => {
      const node = engine.membership?.cluster.nodes.get(engine.membership.nodeId);
      if (!node || engine.process !== 'running') return;
      const event = { type: 'node', action: 'update', id: node.id, attributes: { name: node.hostname } };
      for (let n = 0; n < count; n += 1) engine.feed.push({ ...event, timeNano: world.nano() });
    },
    leakNetwork: (name) => {
      const networks = [...(engine.membership?.cluster.networks.values() ?? [])];
      engine.leakedNetworks.push(...networks.filter((network) => network.name === name));
    },
    removeLeakedNetworks: () => {
      engine.leakedNetworks = [];
    },
    listContainers: () => listContainers(engine, new URLSearchParams()),
    runContainer: (name, mount) =>
      void engine.containers.set(name, {
        id: generateContainerId(),
        image: 'bb:1',
        labels: {},
        mounts: mount ? [{ ...mount, isReadOnly: false }] : [],
        startedAt: world.clock.now().toISOString(),
      }),
    disk: engine.disk,
    calls: () => calls,
  };
};

/**
 * Creates an empty simulation.
 * @param options.version the default engine version; `28.5` if omitted.
 * @param options.speed divides all model durations; the default 1 is the speed of real engines.
 * @param options.clock a clock that the simulation shares with others. It replaces `speed`.
 */
export const createWorld = ({
  version = '28.5',
  speed = 1,
  clock: baseClock = createFastClock({ speed }),
  log = () => {},
}: {
  version?: EngineVersion;
  speed?: number;
  clock?: Clock;
  log?: (message: string, fields: JsonObject) => void;
} = {}): SimulatedWorld => {
  const clock = createWorldClock(baseClock);
  const world: World = {
    clock,
    nano: createNanoClock(() => clock.now().getTime()),
    engines: new Set(),
    enginesByNodeId: new Map(),
    clusters: new Set(),
    effects: [],
    waiters: new Set(),
    held: new Set(),
    rejections: new Map(),
    pushedImages: new Set(),
    log,
  };
  const hosts = new Set<SimulatedEngine>();
  let lastIndex = 0;
  return {
    addEngine: async (options) => {
      lastIndex += 1;
      const engine = createEngine(options, lastIndex, options.version ?? version);
      world.engines.add(engine);
      const host = createHost(world, engine, () => {
        world.engines.delete(engine);
        hosts.delete(host);
      });
      hosts.add(host);
      await host.start();
      return host;
    },
    engines: () => [...hosts],
    clusters: () =>
      [...world.clusters].map((cluster) => ({
        id: cluster.id,
        leader: cluster.leader,
        nodes: [...cluster.nodes.values()].map((node) => ({
          id: node.id,
          hostname: node.hostname,
          role: node.spec.Role,
          isRaftMember: cluster.members.has(node.id),
          isReachable: isReachable(world, cluster, node.id),
          availability: node.spec.Availability,
          state: node.state,
          labels: node.spec.Labels,
        })),
      })),
    effects: () => world.effects,
    forgetTask: (id) => {
      for (const cluster of world.clusters) cluster.tasks.delete(id);
    },
    now: clock.now,
    rejectNextTasks: (service, errors) => void world.rejections.set(service, [...errors]),
    pushImage: (image) => void world.pushedImages.add(image),
    publishAllImages: () => {
      world.hasPublicImages = true;
    },
    placeByAddress: () => {
      world.placesByAddress = true;
    },
    createTaskVolumes: () => {
      world.createsTaskVolumes = true;
    },
    simulateOverlay: () => simulateOverlay(world),
    simulateOutages: () => simulateOutages(world),
    simulatePorts: () => simulatePorts(world),
    hold: (transition) => {
      world.held.add(transition);
      return () => void world.held.delete(transition);
    },
    close: async () => {
      world.clock.stop();
      await Promise.all([...hosts].map((host) => host.down()));
      world.clock.stop();
    },
  };
};
