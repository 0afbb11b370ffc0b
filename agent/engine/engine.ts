// The parts of the Docker Engine API that the agent uses, each with its response schema and timeout.
import type { IncomingMessage } from 'node:http';
import type Docker from 'dockerode';
import type * as z from 'zod/mini';
import { hasRecoveredFromError } from '../../protocol/report.ts';
import { createDiskCalls } from './disk-calls.ts';
import type { DockerCall } from './docker-client.ts';
import { dial, encode, withBody, withoutBody, withRegistryAuth } from './docker-options.ts';
import { type CallOptions, createEngineCall } from './engine-call.ts';
import * as schemas from './engine-schemas.ts';
import type { EngineTrace } from './engine-trace.ts';
import {
  attachedServicesSchema,
  createdNetworkSchema,
  networksSchema,
  overlayPeersSchema,
} from './network-schemas.ts';
import {
  configDataSchema,
  createdSecretOrConfigSchema,
  secretsOrConfigsSchema,
  serviceReferencesSchema,
} from './secret-schemas.ts';
import { createVolumeCalls } from './volume-calls.ts';

/** How long the engine may take to respond, in milliseconds. */
export interface EngineTimeouts {
  readonly readMs: number;
  /** A manager without a leader blocks a read of the cluster for 20 s before it fails. */
  readonly clusterReadMs: number;
  readonly writeMs: number;
  /** A join that reaches no manager fails after 20 s. */
  readonly joinMs: number;
  /** Forcing a new cluster took 0.1 to 12.8 s when it was measured. */
  readonly recoverMs: number;
  /** The engine walks every volume, and deletes large images file by file. */
  readonly diskMs: number;
}

const defaultTimeouts: EngineTimeouts = {
  readMs: 5000,
  clusterReadMs: 25_000,
  writeMs: 30_000,
  joinMs: 40_000,
  recoverMs: 60_000,
  diskMs: 900_000,
};

/** Swarm events, and the container events that show a task's state. Each health check would add three exec events. */
const eventFilters: Docker.GetEventsOptions['filters'] = {
  type: ['node', 'service', 'network', 'secret', 'config', 'container'],
  event: ['create', 'update', 'remove', 'start', 'die', 'oom', 'health_status'],
};

/** The local Docker Engine. Every method rejects only with CommandFailure. */
export type Engine = ReturnType<typeof createEngine>;

/** Secrets and configs have the same API under two names. */
export type SecretOrConfigKind = 'secrets' | 'configs';

export type EngineNode = z.infer<typeof schemas.nodeSchema>;

export type EngineService = z.infer<typeof schemas.serviceSchema>;

const getSecretOrConfig = (
  docker: Docker,
  kind: SecretOrConfigKind,
  id: string,
): Docker.Secret | Docker.Config =>
  kind === 'secrets' ? docker.getSecret(encode(id)) : docker.getConfig(encode(id));

/** The engine treats any text but "", 0, no, false and none as true, so `false` omits the parameter. */
const forceQuery = (force: boolean): object => (force ? { force: '1' } : {});

/**
 * @param socketPath - the engine's unix socket
 * @param called - notified when a call has ended
 * @param deadlines - overrides of the default timeouts
 */
export function createEngine({
  socketPath,
  called,
  deadlines = {},
}: {
  socketPath: string;
  called?: EngineTrace['recordCall'];
  deadlines?: Partial<EngineTimeouts>;
}) {
  const engineCall = createEngineCall({ socketPath, onCallEnd: called });
  const { json, run, header, stream, hijack } = engineCall;
  const { readMs, clusterReadMs, writeMs, joinMs, recoverMs, diskMs } = { ...defaultTimeouts, ...deadlines };
  const localRead: CallOptions = { kind: 'read', timeoutMs: readMs };
  const clusterRead: CallOptions = { kind: 'read', timeoutMs: clusterReadMs };
  const diskList: CallOptions = { kind: 'read', timeoutMs: readMs * 6 };
  const diskRead: CallOptions = { kind: 'read', timeoutMs: diskMs };
  const write: CallOptions = { kind: 'write', timeoutMs: writeMs };
  const serviceWrite: CallOptions = { ...write, useEngineVersion: true };
  const diskWrite: CallOptions = { kind: 'write', timeoutMs: diskMs };
  const registryCall = { timeoutMs: readMs * 2, contactsRegistry: true };

  const ping = (timeoutMs: number) => run((docker) => docker.ping(), { kind: 'read', timeoutMs });
  const listServices = <T>(schema: z.ZodMiniType<T>, options?: Docker.ServiceListOptions) =>
    json((docker) => docker.listServices(options), schema, clusterRead);
  const listTasks = <T>(schema: z.ZodMiniType<T>, filters: Record<string, readonly string[]>) =>
    json((docker) => docker.listTasks({ filters }), schema, clusterRead);
  const inspectContainer = <T>(id: string, schema: z.ZodMiniType<T>) =>
    json((docker) => docker.getContainer(encode(id)).inspect(), schema, localRead);

  let wasMember = false;
  /**
   * An engine that shuts down closes its socket and then stops its node. Until it exits, 20.10 still responds on open
   * connections, and says that it is in no swarm. Only a new connection tells that from a leave.
   */
  const readInfo = async (): Promise<schemas.EngineInfo> => {
    let info = await json((docker) => docker.info(), schemas.infoSchema, clusterRead);
    if (wasMember && info.Swarm.LocalNodeState === 'inactive')
      info = await json((docker) => docker.info(), schemas.infoSchema, {
        ...localRead,
        useNewConnection: true,
      });
    const { LocalNodeState: state, NodeID, ControlAvailable, Error: error } = info.Swarm;
    wasMember = state !== 'inactive';
    return state === 'error' && hasRecoveredFromError(NodeID, ControlAvailable, error)
      ? { ...info, Swarm: { ...info.Swarm, LocalNodeState: 'active' } }
      : info;
  };

  return {
    /**
     * Works in any swarm state, but a manager without a leader first waits 20 s for one (moby daemon/cluster/swarm.go,
     * Info). A ping in the meantime shows whether the engine is alive.
     */
    info: () =>
      new Promise<schemas.EngineInfo>((resolve, reject) => {
        const pingTimer = setTimeout(() => ping(readMs / 2).catch(reject), readMs / 2);
        readInfo()
          .finally(() => clearTimeout(pingTimer))
          .then(resolve, reject);
      }),
    version: () => json((docker) => docker.version(), schemas.versionSchema, localRead),
    ping: () => ping(readMs),
    /** Such as `active/worker` or `inactive`. Engines before 23.0 do not report it. */
    swarmState: () => header((docker) => docker.ping(), 'swarm', localRead),
    /** One JSON object per line, in arbitrary chunks, until `signal` aborts or the engine stops. */
    swarmEvents: (signal: AbortSignal): Promise<IncomingMessage> =>
      stream((docker) => docker.getEvents({ filters: eventFilters }), readMs, signal),
    /** Like `swarmEvents`, but the buffered events of all types. The stream ends unless `until` is in the future. */
    pastEvents: (until: Date, signal: AbortSignal): Promise<IncomingMessage> =>
      stream((docker) => docker.getEvents({ since: 1, until: until.getTime() / 1_000 }), readMs, signal),

    swarm: () => json((docker) => docker.swarmInspect(), schemas.swarmSchema, clusterRead),
    /** Returns the id of the new node. */
    initSwarm: (body: object) =>
      json((docker) => docker.swarmInit(withBody(body)), schemas.initSchema, write),
    /** Forces a new cluster with this node as its only manager. Returns the node id, which does not change. */
    recoverSwarm: (body: object) =>
      json((docker) => docker.swarmInit(withBody({ ...body, ForceNewCluster: true })), schemas.initSchema, {
        kind: 'write',
        timeoutMs: recoverMs,
      }),
    joinSwarm: (body: object) =>
      run((docker) => docker.swarmJoin(withBody(body)), { kind: 'join', timeoutMs: joinMs }),
    leaveSwarm: (force: boolean) => run((docker) => docker.swarmLeave(withoutBody(forceQuery(force))), write),
    updateSwarm: (version: number, spec: object, rotate: Record<string, string>) =>
      run((docker) => docker.swarmUpdate(withBody(spec, { version, ...rotate })), write),
    unlockKey: () => {
      // dockerode has no method for this endpoint.
      const call: DockerCall = (docker) => dial(docker, { method: 'GET', path: '/swarm/unlockkey' });
      return json(call, schemas.unlockKeySchema, clusterRead);
    },
    unlockSwarm: (unlockKey: string) => {
      const body = { UnlockKey: unlockKey };
      // dockerode has no method for this endpoint.
      return run((docker) => dial(docker, { method: 'POST', path: '/swarm/unlock', body }), write);
    },

    nodes: () => json((docker) => docker.listNodes(), schemas.nodesSchema, clusterRead),
    managers: () =>
      json(
        (docker) => docker.listNodes({ filters: JSON.stringify({ role: ['manager'] }) }),
        schemas.nodesSchema,
        clusterRead,
      ),
    node: (id: string) =>
      json((docker) => docker.getNode(encode(id)).inspect(), schemas.nodeSchema, clusterRead),
    /** Replaces the whole spec, so omitted fields are removed. */
    updateNode: (id: string, version: number, spec: object) =>
      run((docker) => docker.getNode(encode(id)).update(withBody<object>(spec, { version })), write),
    removeNode: (id: string, force: boolean) =>
      run((docker) => docker.getNode(encode(id)).remove(forceQuery(force)), write),

    nodeTasks: (node: string) => listTasks(schemas.tasksSchema, { node: [node] }),
    /** The tasks of all nodes whose desired state is running. */
    runningTasks: () => listTasks(schemas.workloadTasksSchema, { 'desired-state': ['running'] }),
    /** @param isUpToDate - only the tasks that match the service's current spec */
    serviceTasks: (services: readonly string[], isUpToDate: boolean) =>
      listTasks(schemas.serviceTasksSchema, {
        service: services,
        ...(isUpToDate && { '_up-to-date': ['true'] }),
      }),

    services: () => listServices(schemas.servicesSchema),
    attachedServices: () => listServices(attachedServicesSchema),
    serviceReferences: () => listServices(serviceReferencesSchema),
    /**
     * Includes the running and desired task counts.
     *
     * @param filters - id prefixes, a name prefix or labels; null lists all services
     */
    serviceList: (filters: { id: readonly string[] } | { name: [string] } | { label: string[] } | null) =>
      listServices(schemas.serviceListSchema, {
        status: true,
        ...(filters && { filters: JSON.stringify(filters) }),
      }),
    service: (id: string) =>
      json((docker) => docker.getService(encode(id)).inspect(), schemas.serviceSchema, {
        ...clusterRead,
        useEngineVersion: true,
      }),
    createService: (spec: object, registryAuth?: string | null) => {
      // Docker.createService discards the warnings in the response.
      const call: DockerCall = (docker) =>
        dial(docker, { method: 'POST', path: '/services/create', body: spec, registryAuth });
      return json(call, schemas.createdServiceSchema, serviceWrite);
    },
    /** Replaces the whole spec, so omitted fields are removed. With `rollback` the engine uses the previous spec. */
    updateService: (
      id: string,
      version: number,
      spec: object,
      query: { rollback?: 'previous'; registryAuthFrom?: 'previous-spec' } = {},
      registryAuth?: string | null,
    ) => {
      // The options are built for each attempt, because docker-modem deletes `authconfig` from them.
      const call: DockerCall = (docker) =>
        docker
          .getService(encode(id))
          .update({ ...withBody<object>(spec, { version, ...query }), ...withRegistryAuth(registryAuth) });
      return json(call, schemas.updatedServiceSchema, serviceWrite);
    },
    removeService: (id: string) => run((docker) => docker.getService(encode(id)).remove(), write),

    /** All managers list the same networks, but one that is active on this node has the local engine's details. */
    swarmNetworks: () =>
      json((docker) => docker.listNetworks({ filters: { scope: ['swarm'] } }), networksSchema, clusterRead),
    /** The networks that the engine creates itself, such as `bridge` and `host`. */
    builtinNetworks: () =>
      json((docker) => docker.listNetworks({ filters: { type: ['builtin'] } }), networksSchema, clusterRead),
    /** Finds a network by id, name or id prefix, as a service spec can refer to one. */
    network: (ref: string) =>
      json((docker) => docker.getNetwork(encode(ref)).inspect(), schemas.networkSchema, clusterRead),
    /** With the full id of a network that is active on this node, the engine does not query the managers. */
    overlayPeers: (id: string, isVerbose: boolean) => {
      // Network.inspect of dockerode's typings takes no options.
      const request = {
        method: 'GET',
        path: `/networks/${encode(id)}`,
        query: { verbose: isVerbose },
      } as const;
      return json((docker) => dial(docker, request), overlayPeersSchema, localRead);
    },
    /** Returns before the swarm allocates the network's addresses, which can still fail. */
    createNetwork: (body: object) =>
      json(
        async (docker) => ({ Id: (await docker.createNetwork(withBody(body))).id }),
        createdNetworkSchema,
        write,
      ),
    removeNetwork: (id: string) => run((docker) => docker.getNetwork(encode(id)).remove(), write),

    /** Lists secrets or configs. The engine includes the data of configs, and the schema removes it. */
    listSecretsOrConfigs: (kind: SecretOrConfigKind) =>
      json(
        (docker) => (kind === 'secrets' ? docker.listSecrets() : docker.listConfigs()),
        secretsOrConfigsSchema,
        clusterRead,
      ),
    /** Finds a secret or config by id, name or id prefix, without its data. */
    inspectSecretOrConfig: (kind: 'Secret' | 'Config', ref: string) =>
      json(
        (docker) => getSecretOrConfig(docker, kind === 'Secret' ? 'secrets' : 'configs', ref).inspect(),
        schemas.secretOrConfigNameSchema,
        clusterRead,
      ),
    readConfigData: (id: string) =>
      json((docker) => docker.getConfig(encode(id)).inspect(), configDataSchema, clusterRead),
    createSecretOrConfig: (kind: SecretOrConfigKind, body: object) => {
      const create = (docker: Docker): Promise<Docker.Secret | Docker.Config> =>
        kind === 'secrets' ? docker.createSecret(withBody(body)) : docker.createConfig(withBody(body));
      return json(async (docker) => ({ ID: (await create(docker)).id }), createdSecretOrConfigSchema, write);
    },
    /** Replaces the labels. The engine rejects different data. */
    updateSecretOrConfig: (kind: SecretOrConfigKind, id: string, version: number, spec: object) =>
      run((docker) => getSecretOrConfig(docker, kind, id).update(withBody<object>(spec, { version })), write),
    removeSecretOrConfig: (kind: SecretOrConfigKind, id: string) =>
      run((docker) => getSecretOrConfig(docker, kind, id).remove(), write),

    /** The engine fetches the manifest from the image's registry. */
    distribution: (image: string, registryAuth: string | null | undefined) => {
      const name = image.split('/').map(encode).join('/');
      // dockerode's typings omit `authconfig.base64`.
      const options = withRegistryAuth(registryAuth) as Docker.ImageDistributionOptions;
      return json((docker) => docker.getImage(name).distribution(options), schemas.distributionSchema, {
        kind: 'read',
        ...registryCall,
      });
    },
    /** @throws CommandFailure also when the registry rejects the credentials */
    logIn: (login: { username: string; password: string; serveraddress: string }) =>
      run((docker) => docker.checkAuth(withBody(login)), { kind: 'write', ...registryCall }),

    /** The running containers of this engine. */
    containers: () => json((docker) => docker.listContainers(), schemas.containersSchema, localRead),
    /** The containers of a task on this engine, including stopped ones. */
    containersOfTask: (task: string) => {
      const filters = { label: [`com.docker.swarm.task.id=${task}`] };
      return json(
        (docker) => docker.listContainers({ all: true, filters }),
        schemas.containersSchema,
        localRead,
      );
    },
    /** The containers of one service or, with null, of all services on this engine, including stopped ones. */
    containersOfService: (name: string | null) => {
      const filters = { label: [`com.docker.swarm.service.name${name === null ? '' : `=${name}`}`] };
      return json(
        (docker) => docker.listContainers({ all: true, filters }),
        schemas.containerMountsSchema,
        diskList,
      );
    },
    /** Sends the container's stop signal, and kills it after the grace period. Fails if it is not running. */
    stopContainer: (id: string, graceSeconds: number) =>
      run((docker) => docker.getContainer(encode(id)).stop(withoutBody({ t: graceSeconds })), {
        kind: 'write',
        timeoutMs: writeMs + graceSeconds * 1_000,
      }),
    container: (id: string) => inspectContainer(id, schemas.containerSchema),
    containerDetails: (id: string) => inspectContainer(id, schemas.containerDetailsSchema),
    containerLogConfig: (id: string) => inspectContainer(id, schemas.containerLogConfigSchema),
    /** The log with timestamps. It ends when `signal` aborts, at its last line, or with `follow` when the container stops. */
    logs: (id: string, options: Record<string, string>, signal: AbortSignal): Promise<IncomingMessage> => {
      const path = `/containers/${encode(id)}/logs`;
      const query = { stdout: '1', stderr: '1', timestamps: '1', ...options };
      // Container.logs buffers the whole log in memory unless it follows.
      return stream(
        (docker) => dial(docker, { method: 'GET', path, query, isStream: true }),
        clusterReadMs,
        signal,
      );
    },

    /** Prepares a program to run in a container; `attach` starts it. */
    createExec: (container: string, body: object) => {
      const create = (docker: Docker): Promise<Docker.Exec> =>
        docker.getContainer(encode(container)).exec(withBody<Docker.ExecCreateOptions>(body));
      return json(async (docker) => ({ Id: (await create(docker)).id }), schemas.createdExecSchema, write);
    },
    attach: (exec: string, hasTerminal: boolean) =>
      hijack((docker) =>
        docker
          .getExec(encode(exec))
          .start({ hijack: true, ...withBody<object>({ Detach: false, Tty: hasTerminal }) }),
      ),
    exec: (id: string) =>
      json((docker) => docker.getExec(encode(id)).inspect(), schemas.execSchema, localRead),
    resizeExec: (id: string, columns: number, rows: number) =>
      run((docker) => docker.getExec(encode(id)).resize(withoutBody({ w: columns, h: rows })), write),

    ...createVolumeCalls(engineCall, { localRead, write, diskRead }),
    ...createDiskCalls(engineCall, { diskList, diskRead, diskWrite }),
  };
}
