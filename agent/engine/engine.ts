// The parts of the Docker Engine API that the agent uses, typed, each with its deadline.
import type { IncomingMessage } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import type * as z from 'zod/mini';
import { attachExec } from './attach.ts';
import * as disk from './disk-shapes.ts';
import { createEngineCall, type EngineRequest } from './engine-call.ts';
import * as shapes from './engine-shapes.ts';
import type { EngineTrace } from './engine-trace.ts';
import { attachedServicesShape, createdNetworkShape, networksShape } from './network-shapes.ts';
import { createdKeptShape, keptShape, usingServicesShape } from './secret-shapes.ts';
import { urlPart } from './url-part.ts';

/** How long the engine may take to answer, in milliseconds. */
export interface EngineDeadlines {
  readonly readMs: number;
  /** A manager without a leader holds a read of the cluster for 20 s before it says so. */
  readonly clusterReadMs: number;
  readonly writeMs: number;
  /** A join that reaches nobody answers after 20 s. */
  readonly joinMs: number;
  /** A new beginning answers after 0.1 to 12.8 s (measured). */
  readonly recoverMs: number;
  /** Each volume is walked, and large images are deleted file by file. */
  readonly diskMs: number;
}

const defaultDeadlines: EngineDeadlines = {
  readMs: 5000,
  clusterReadMs: 25_000,
  writeMs: 30_000,
  joinMs: 40_000,
  recoverMs: 60_000,
  diskMs: 900_000,
};

/**
 * What a swarm tells of itself, and the containers of this host. Of these only what says how tasks are: each health check
 * makes three events more.
 */
const watchedEvents = {
  type: ['node', 'service', 'network', 'secret', 'config', 'container'],
  event: ['create', 'update', 'remove', 'start', 'die', 'oom', 'health_status'],
};

/** What few calls have beside their path and body. */
type Special = Partial<Omit<EngineRequest, 'method' | 'path' | 'body'>>;

const filteredBy = (filters: Record<string, readonly string[]>) => ({ filters: JSON.stringify(filters) });

/** The local Docker Engine. Every method rejects with CommandFailure alone. */
export type Engine = ReturnType<typeof createEngine>;

/** Secrets and configs: the same calls under two names. */
export type Kept = 'secrets' | 'configs';

/** A node as the engine has it. */
export type EngineNode = z.infer<typeof shapes.nodeShape>;

/** A service as the engine has it. */
export type EngineService = z.infer<typeof shapes.serviceShape>;

/**
 * @param socketPath - the engine's unix socket
 * @param called - hears of each call when it has ended
 */
export function createEngine({
  socketPath,
  called,
  deadlines = {},
}: {
  socketPath: string;
  called?: EngineTrace['called'];
  /** What differs from the defaults. */
  deadlines?: Partial<EngineDeadlines>;
}) {
  const call = createEngineCall({ socketPath, called });
  const { readMs, clusterReadMs, writeMs, joinMs, recoverMs, diskMs } = { ...defaultDeadlines, ...deadlines };
  const read = <T>(
    path: string,
    shape: z.ZodMiniType<T>,
    timeoutMs: number,
    query?: Record<string, string>,
    more?: Special,
  ) => call.json({ method: 'GET', path, query, timeoutMs, ...more }, shape);
  /** A write that answers something. */
  const make = <T>(path: string, shape: z.ZodMiniType<T>, body?: object, more?: Special) =>
    call.json({ method: 'POST', path, body, timeoutMs: writeMs, ...more }, shape);
  const remove = (path: string, more?: Special) =>
    call.done({ method: 'DELETE', path, timeoutMs: writeMs, ...more });
  const ping = (timeoutMs = readMs) => call.done({ method: 'GET', path: '/_ping', timeoutMs });
  const post = (path: string, query?: Record<string, string>, body?: object) =>
    call.done({ method: 'POST', path, query, body, timeoutMs: writeMs });

  return {
    /**
     * Answers in any state of the swarm; without a leader a manager first waits 20 s for one (moby
     * daemon/cluster/swarm.go, Info). Whether the engine lives, `_ping` tells meanwhile.
     */
    info: async () => {
      const info = read('/info', shapes.infoShape, clusterReadMs);
      const isAnswered = new AbortController();
      const isAlive = delay(readMs / 2, undefined, { signal: isAnswered.signal }).then(
        () => ping(readMs / 2),
        () => {},
      );
      try {
        return await Promise.race([info, isAlive.then(() => info)]);
      } finally {
        isAnswered.abort();
      }
    },
    version: () => read('/version', shapes.versionShape, readMs),
    ping: () => ping(),
    swarm: () => read('/swarm', shapes.swarmShape, clusterReadMs),
    nodes: () => read('/nodes', shapes.nodesShape, clusterReadMs),
    node: (id: string) => read(`/nodes/${urlPart(id)}`, shapes.nodeShape, clusterReadMs),
    tasksOf: (node: string) => read('/tasks', shapes.tasksShape, clusterReadMs, filteredBy({ node: [node] })),
    /** Tasks that are meant to run, of all nodes. */
    runningTasks: () =>
      read('/tasks', shapes.workloadTasksShape, clusterReadMs, filteredBy({ 'desired-state': ['running'] })),
    services: () => read('/services', shapes.servicesShape, clusterReadMs),
    /** Of all managers alike; a network that runs on this node too is told as its engine has it. */
    swarmNetworks: () => read('/networks', networksShape, clusterReadMs, filteredBy({ scope: ['swarm'] })),
    attachedServices: () => read('/services', attachedServicesShape, clusterReadMs),
    /** Answers at once; its addresses are given out a moment later, or never. */
    createNetwork: (body: object) => make('/networks/create', createdNetworkShape, body),
    removeNetwork: (id: string) => remove(`/networks/${urlPart(id)}`),
    /** Without their values: of configs the engine tells them, and the shape leaves them behind. */
    kept: (kind: Kept) => read(`/${kind}`, keptShape, clusterReadMs),
    usingServices: () => read('/services', usingServicesShape, clusterReadMs),
    createKept: (kind: Kept, body: object) => make(`/${kind}/create`, createdKeptShape, body),
    /** Replaces labels; another value is refused. */
    updateKept: (kind: Kept, id: string, version: number, spec: object) =>
      post(`/${kind}/${urlPart(id)}/update`, { version: String(version) }, spec),
    removeKept: (kind: Kept, id: string) => remove(`/${kind}/${urlPart(id)}`),
    /**
     * With how many tasks each has, and should have.
     *
     * @param filters - those whose id or name begins like this, or with this label; without it all
     */
    serviceList: (filters: { id: readonly string[] } | { name: [string] } | { label: string[] } | null) =>
      read('/services', shapes.serviceListShape, clusterReadMs, {
        status: 'true',
        ...(filters && { filters: JSON.stringify(filters) }),
      }),
    service: (id: string) =>
      read(`/services/${urlPart(id)}`, shapes.serviceShape, clusterReadMs, undefined, { isWhole: true }),
    /** @param isUpToDate - only those that are as the present spec has them */
    serviceTasks: (services: readonly string[], isUpToDate: boolean) =>
      read(
        '/tasks',
        shapes.serviceTasksShape,
        clusterReadMs,
        filteredBy({ service: services, ...(isUpToDate && { '_up-to-date': ['true'] }) }),
      ),
    createService: (spec: object, registryAuth?: string | null) =>
      make('/services/create', shapes.serviceMadeShape, spec, { registryAuth, isWhole: true }),
    /** Replaces the whole spec: what is left out is gone. With `isRollback` the engine takes the spec before this one. */
    updateService: (
      id: string,
      version: number,
      spec: object,
      query: { rollback?: 'previous'; registryAuthFrom?: 'previous-spec' } = {},
      registryAuth?: string | null,
    ) =>
      make(`/services/${urlPart(id)}/update`, shapes.serviceWrittenShape, spec, {
        query: { version: String(version), ...query },
        registryAuth,
        isWhole: true,
      }),
    /** The engine asks the image's registry. */
    distribution: (image: string, registryAuth: string | null | undefined) =>
      read(
        `/distribution/${image.split('/').map(urlPart).join('/')}/json`,
        shapes.distributionShape,
        readMs * 2,
        undefined,
        { registryAuth, asksRegistry: true },
      ),
    /** @throws CommandFailure also when the registry refuses */
    logIn: (login: { username: string; password: string; serveraddress: string }) =>
      call.done({ method: 'POST', path: '/auth', body: login, timeoutMs: readMs * 2, asksRegistry: true }),
    removeService: (id: string) => remove(`/services/${urlPart(id)}`),
    /** A secret or config by id, name or prefix; never what is in it. */
    fileObject: (kind: 'Secret' | 'Config', ref: string) =>
      read(`/${kind.toLowerCase()}s/${urlPart(ref)}`, shapes.fileObjectShape, clusterReadMs),
    /** A network by id, name or prefix, as a service names one. */
    network: (ref: string) => read(`/networks/${urlPart(ref)}`, shapes.networkShape, clusterReadMs),
    /** Running containers of this engine alone. */
    containers: () => read('/containers/json', shapes.containersShape, readMs),
    /** Those that a task of a service had on this engine, running or not. */
    containersOfTask: (task: string) =>
      read('/containers/json', shapes.containersShape, readMs, {
        all: 'true',
        ...filteredBy({ label: [`com.docker.swarm.task.id=${task}`] }),
      }),
    container: (id: string) => read(`/containers/${urlPart(id)}/json`, shapes.containerShape, readMs),
    /** Walks each volume and container: seconds to minutes. */
    diskUsage: () => read('/system/df', disk.diskShape, diskMs),
    /** Without a walk; engines before API 1.42 would make one. */
    buildCache: () => read('/system/df', disk.diskShape, diskMs, { type: 'build-cache' }),
    images: () => read('/images/json', disk.imagesShape, readMs * 6, { 'shared-size': 'true' }),
    allContainers: () => read('/containers/json', disk.allContainersShape, readMs * 6, { all: 'true' }),
    unusedVolumes: () => read('/volumes', disk.volumesShape, readMs * 6, filteredBy({ dangling: ['true'] })),
    /** Never one that runs or is in use: the engine refuses that. */
    removeFromDisk: (kind: 'containers' | 'images' | 'volumes', ref: string) =>
      remove(`/${kind}/${urlPart(ref)}`, { timeoutMs: diskMs }),
    pruneBuildCache: (all: boolean) =>
      make('/build/prune', disk.prunedShape, undefined, { query: { all: String(all) }, timeoutMs: diskMs }),
    wholeContainer: (id: string) =>
      read(`/containers/${urlPart(id)}/json`, shapes.wholeContainerShape, readMs),
    /** Makes a program ready to run in a container; `attach` starts it. */
    createExec: (container: string, body: object) =>
      make(`/containers/${urlPart(container)}/exec`, shapes.madeExecShape, body),
    attach: (exec: string, hasTerminal: boolean) => attachExec(socketPath, exec, hasTerminal),
    exec: (id: string) => read(`/exec/${urlPart(id)}/json`, shapes.execShape, readMs),
    resizeExec: (id: string, columns: number, rows: number) =>
      post(`/exec/${urlPart(id)}/resize`, { w: String(columns), h: String(rows) }),
    loggedContainer: (id: string) =>
      read(`/containers/${urlPart(id)}/json`, shapes.loggedContainerShape, readMs),
    /** Its log, each piece with its time: until its end, until `signal` aborts, or with `follow` until the container ends. */
    logs: (id: string, query: Record<string, string>, signal: AbortSignal): Promise<IncomingMessage> =>
      call.stream(
        {
          method: 'GET',
          path: `/containers/${urlPart(id)}/logs`,
          query: { stdout: '1', stderr: '1', timestamps: '1', ...query },
          timeoutMs: clusterReadMs,
        },
        signal,
      ),
    unlockKey: () => read('/swarm/unlockkey', shapes.unlockKeyShape, clusterReadMs),
    /** Answers the id of the new node. */
    initSwarm: (body: object) => make('/swarm/init', shapes.initShape, body),
    /** Begins the swarm anew with this manager alone. Answers its node id, which stays. */
    recoverSwarm: (body: object) =>
      make('/swarm/init', shapes.initShape, { ...body, ForceNewCluster: true }, { timeoutMs: recoverMs }),
    joinSwarm: (body: object) =>
      call.done({ method: 'POST', path: '/swarm/join', body, timeoutMs: joinMs, isJoin: true }),
    // Any text but "", 0, no, false and none counts as true: without force the parameter is left out.
    leaveSwarm: (force: boolean) => post('/swarm/leave', force ? { force: '1' } : undefined),
    unlockSwarm: (unlockKey: string) => post('/swarm/unlock', undefined, { UnlockKey: unlockKey }),
    updateSwarm: (version: number, spec: object, rotate: Record<string, string>) =>
      post('/swarm/update', { version: String(version), ...rotate }, spec),
    /** Replaces the whole spec: what is left out is gone. */
    updateNode: (id: string, version: number, spec: object) =>
      post(`/nodes/${urlPart(id)}/update`, { version: String(version) }, spec),
    removeNode: (id: string, force: boolean) =>
      remove(`/nodes/${urlPart(id)}`, force ? { query: { force: '1' } } : {}),
    /** One JSON object a line, cut anywhere: until `signal` aborts or the engine goes. */
    swarmEvents: (signal: AbortSignal): Promise<IncomingMessage> =>
      call.stream(
        { method: 'GET', path: '/events', query: filteredBy(watchedEvents), timeoutMs: readMs },
        signal,
      ),
  };
}
