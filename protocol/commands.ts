// Defines every command that the server sends to agents: its mode, its SKEP_AGENT_ALLOW group, its arguments,
// and which of them are secret.
import * as z from 'zod/mini';
import { findQuotedValues, redactFields, redactText } from '../shared/redact.ts';
import type { DeepReadonly } from './deep-readonly.ts';

const stringSchema = z.string();
const optionalStringSchema = z.nullish(stringSchema);
const intSchema = z.int();
const optionalIntSchema = z.nullish(intSchema);
const booleanSchema = z.boolean();
const stringListSchema = z.array(stringSchema);
const labelsSchema = z.array(z.object({ key: stringSchema, value: stringSchema }));
const roleSchema = z.enum(['worker', 'manager']);
const endpointFields = { address: stringSchema, port: intSchema, protocol: z.enum(['tcp', 'udp']) };
/** An object in the format of Docker's API. Unknown fields pass through. */
const dockerObjectSchema = z.record(stringSchema, z.unknown());
/** Skips listing the services that use each object, which requires reading all services. */
const withoutServices = z.nullish(booleanSchema);
/**
 * Maps a service id to the agent's marker for the state it last reported. The server sends the markers back
 * with its next request.
 */
const marksSchema = z.nullish(z.record(stringSchema, stringSchema));
/** The caller's permissions. */
const permissionFields = { mayPrivileged: booleanSchema, mayControlEngine: z.nullish(booleanSchema) };
/** `spec` holds additional fields of Docker's own spec. */
const createSecretOrConfigFields = {
  name: stringSchema,
  value: stringSchema,
  labels: labelsSchema,
  spec: z.nullish(dockerObjectSchema),
};
/** `value` must equal the current value, because only labels can change. */
const existingSecretOrConfigFields = { id: stringSchema, value: stringSchema, spec: dockerObjectSchema };

/** The limit for each list of ReadLocalResources. */
export const maxLocalResources = 10_000;
const resourceListSchema = stringListSchema.check(z.maxLength(maxLocalResources));

/** The limits for one burst of SendDatagrams. */
export const maxBurst = { count: 3_000, bytes: 9_000, durationMs: 200 };

/** The command groups that SKEP_AGENT_ALLOW accepts. */
export const groupNames = [
  'reads',
  'secrets',
  'membership',
  'nodes',
  'recovery',
  'spec',
  'swarm-secrets',
  'networks',
  'services',
  'probes',
  'update',
  'disk',
  'volumes',
] as const;
export type CommandGroup = (typeof groupNames)[number];

/**
 * An `effect` changes something, so it is journaled and runs at most once. It runs exclusively, except
 * alongside effects on other nodes and services. A `read` can be repeated and runs in parallel with
 * everything else.
 */
type CommandMode = 'effect' | 'read';

const defineCommand = <Args extends z.core.$ZodLooseShape>(
  does: CommandMode,
  group: CommandGroup,
  args: Args,
  secrets: readonly (keyof Args & string)[] = [],
) => ({ mode: does, group, args: z.object(args), secrets: secrets as readonly string[] });

/** The results of these commands are defined in results.ts. */
export const commands = {
  /** Listens on the endpoints in `points` for some seconds and responds to probes that carry the nonce. */
  AnswerProbes: defineCommand('read', 'probes', {
    nonce: stringSchema,
    points: z.array(z.object(endpointFields)).check(z.maxLength(100)),
    seconds: z.number(),
  }),
  /**
   * Checks through the engine whether the registry accepts this login. Fails if the registry does not
   * respond.
   */
  CheckRegistryLogin: defineCommand(
    'read',
    'services',
    { registry: stringSchema, username: stringSchema, password: stringSchema },
    ['password'],
  ),
  /**
   * Checks through the engine whether the object has this value, without changing it. `spec` is its current
   * spec.
   */
  CompareConfig: defineCommand('read', 'swarm-secrets', existingSecretOrConfigFields, ['value']),
  CompareSecret: defineCommand('read', 'swarm-secrets', existingSecretOrConfigFields, ['value']),
  /** Reads how many UDP datagrams have passed the firewall of the host that has this address. */
  CountDatagrams: defineCommand('read', 'probes', {
    address: stringSchema,
    /** Also reads the address from which the TCP connection between these ports comes. */
    connection: z.nullish(z.object({ port: intSchema, peerPort: intSchema })),
  }),
  /** The value is in base64. */
  CreateConfig: defineCommand('effect', 'swarm-secrets', createSecretOrConfigFields, ['value']),
  /** Returns at once: the swarm allocates the network’s addresses later, or never. */
  CreateNetwork: defineCommand('effect', 'networks', {
    name: stringSchema,
    attachable: booleanSchema,
    encrypted: booleanSchema,
    internal: booleanSchema,
    ipv6: booleanSchema,
    subnets: z.array(
      z.object({ subnet: stringSchema, gateway: optionalStringSchema, ipRange: optionalStringSchema }),
    ),
    labels: labelsSchema,
    /** A request in Docker's own format. If it is set, all other arguments except `name` are ignored. */
    spec: z.nullish(dockerObjectSchema),
  }),
  /** The value is in base64. */
  CreateSecret: defineCommand('effect', 'swarm-secrets', createSecretOrConfigFields, ['value']),
  /**
   * `spec` is a ServiceSpec that may refer to networks, secrets and configs by name. `mayPrivileged` allows
   * settings that give access to hosts. `mayControlEngine` also allows those that control an engine, such as
   * mounting its socket. `registryAuth` is Docker's X-Registry-Auth, for the nodes that pull the image.
   */
  CreateService: defineCommand(
    'effect',
    'services',
    {
      spec: dockerObjectSchema,
      env: z.nullish(stringListSchema),
      registryAuth: optionalStringSchema,
      ...permissionFields,
    },
    ['env', 'registryAuth'],
  ),
  /**
   * Removes the listed objects unless they are in use by then. `images` has names, or the ids of unnamed
   * images.
   */
  FreeDisk: defineCommand('effect', 'disk', {
    containers: stringListSchema,
    images: stringListSchema,
    volumes: stringListSchema,
    buildCache: z.enum(['none', 'unused', 'all']),
  }),
  /**
   * Stores a standing order, which is safe to repeat: while the host is the manager `nodeId`, its agent holds the pins
   * of Down nodes and releases them, also without the server.
   */
  HoldPins: defineCommand('effect', 'nodes', { cluster: stringSchema, nodeId: stringSchema }),
  /** Counts as already done if the host manages a one-node swarm that this command created. */
  InitSwarm: defineCommand('effect', 'membership', {
    advertiseAddr: stringSchema,
    listenAddr: stringSchema,
    dataPathAddr: optionalStringSchema,
    dataPathPort: optionalIntSchema,
    defaultAddrPool: z.nullish(stringListSchema),
    subnetSize: optionalIntSchema,
    autolock: booleanSchema,
  }),
  /**
   * Reads what decides whether these volumes can be copied from or to this host.
   * `withSizes` takes minutes if the host's volumes are large. `serviceIds` adds the anonymous volumes of the running
   * tasks of these services.
   */
  InspectVolumes: defineCommand('read', 'volumes', {
    volumes: resourceListSchema,
    withSizes: booleanSchema,
    serviceIds: z.nullish(resourceListSchema),
    images: z.nullish(resourceListSchema),
  }),
  /** `cluster` is the cluster that the token belongs to. It is used for the report. */
  JoinSwarm: defineCommand(
    'effect',
    'membership',
    {
      token: stringSchema,
      remoteAddrs: stringListSchema,
      advertiseAddr: optionalStringSchema,
      listenAddr: stringSchema,
      dataPathAddr: optionalStringSchema,
      availability: stringSchema,
      cluster: stringSchema,
    },
    ['token'],
  ),
  /**
   * A host with another node id refuses with NOT_IN_SWARM. With `stopTasks`, a host that has already left stops the
   * containers of these tasks, and a member refuses with ALREADY_IN_SWARM.
   */
  LeaveSwarm: defineCommand('effect', 'membership', {
    nodeId: stringSchema,
    force: booleanSchema,
    stopTasks: z.nullish(
      z.array(z.object({ taskId: stringSchema, graceSeconds: intSchema.check(z.gte(0)) })),
    ),
  }),
  /**
   * `known` is the `state` of an earlier result. If the agent still has that list, it sends only the changed nodes.
   * `withNodeEvents` is no command of its own, which the allow lists of existing hosts would lack. With `managersOnly`, the
   * result has all managers and no other node.
   */
  ReadCluster: defineCommand('read', 'reads', {
    known: optionalStringSchema,
    managersOnly: z.nullish(booleanSchema),
    withNodeEvents: z.nullish(booleanSchema),
  }),
  ReadConfigData: defineCommand('read', 'swarm-secrets', { id: stringSchema }),
  ReadConfigs: defineCommand('read', 'swarm-secrets', { withoutServices }),
  /**
   * Counts the host’s containers, and finds out why the `endedTasks` ended. With `sendsReport`, the agent first
   * brings its report up to date.
   */
  ReadContainers: defineCommand('read', 'reads', {
    endedTasks: z.nullish(stringListSchema),
    sendsReport: z.nullish(booleanSchema),
  }),
  /** Lists the addresses to which this host's overlay networks send their traffic. */
  ReadDataPathAddresses: defineCommand('read', 'probes', {}),
  /** Takes minutes if volumes are large. */
  ReadDisk: defineCommand('read', 'disk', {}),
  ReadImage: defineCommand('read', 'services', { image: stringSchema, registryAuth: optionalStringSchema }, [
    'registryAuth',
  ]),
  ReadJoinToken: defineCommand('read', 'secrets', { role: roleSchema }),
  /** Reports which of these volumes, bind sources, images and swarm networks (by id) the host has. */
  ReadLocalResources: defineCommand('read', 'disk', {
    volumes: resourceListSchema,
    paths: resourceListSchema,
    images: resourceListSchema,
    networks: z.nullish(resourceListSchema),
    /** The images of tasks, with or without a digest, whose pulls to report. */
    pulls: z.nullish(resourceListSchema),
  }),
  /** Estimates the sizes of the containers' logs, which can take a minute. */
  ReadLogSizes: defineCommand('read', 'disk', {}),
  /** `withOptions` adds the values of driver options, which may be secret. */
  ReadNetworks: defineCommand('read', 'networks', { withoutServices, withOptions: z.nullish(booleanSchema) }),
  ReadSecrets: defineCommand('read', 'swarm-secrets', { withoutServices }),
  /**
   * Lists all services without tasks, or with `ofService` (an id or exact name) one service with its tasks. With `known`,
   * the marks of earlier results, it lists only the services that changed. `ids` and `ofStack` filter the list.
   */
  ReadServices: defineCommand('read', 'services', {
    ofService: optionalStringSchema,
    ofStack: optionalStringSchema,
    ids: z.nullish(stringListSchema),
    known: marksSchema,
  }),
  /** Lists the tasks of these services that changed after the results whose marks are `known`. */
  ReadServiceTasks: defineCommand('read', 'services', { services: stringListSchema, known: marksSchema }),
  ReadTasks: defineCommand('read', 'reads', { node: stringSchema }),
  /**
   * Reads the gossip peers, and the tasks that the engine knows on these networks. For each network, the engine logs one
   * error per attached node.
   */
  ReadOverlayState: defineCommand('read', 'probes', { networks: resourceListSchema }),
  /** Lists what could be removed. It is fast, because it does not measure volumes. */
  ReadRemovable: defineCommand('read', 'disk', {}),
  ReadUnlockKey: defineCommand('read', 'secrets', {}),
  /** Lists the volumes and the containers that mount them. It is fast, because it does not measure them. */
  ReadVolumes: defineCommand('read', 'disk', {}),
  /** Lists services and tasks with the fields that decide placement. */
  ReadWorkload: defineCommand('read', 'reads', {}),
  /** Recreates the swarm from this manager alone, after it has lost its leader. */
  RecoverSwarm: defineCommand('effect', 'recovery', {
    nodeId: stringSchema,
    advertiseAddr: stringSchema,
    listenAddr: stringSchema,
    dataPathAddr: optionalStringSchema,
    /**
     * The CAConfig.ForceRotate of the swarm's spec. With any other value, the engine replaces the root CA.
     */
    forceRotate: optionalIntSchema,
  }),
  RemoveConfig: defineCommand('effect', 'swarm-secrets', { config: stringSchema }),
  RemoveNetwork: defineCommand('effect', 'networks', { network: stringSchema }),
  RemoveNode: defineCommand('effect', 'nodes', { node: stringSchema, force: booleanSchema }),
  RemoveSecret: defineCommand('effect', 'swarm-secrets', { secret: stringSchema }),
  RemoveService: defineCommand('effect', 'services', { service: stringSchema }),
  /**
   * Removes a plain local volume, and the stopped task containers that still refer to it. Fails with IN_USE if a
   * running container uses it, or one that belongs to no task.
   */
  RemoveVolume: defineCommand('effect', 'volumes', { volume: stringSchema }),
  /**
   * Removes the volume if `operation` created it as a copy. It leaves any other volume alone, so it is safe to repeat.
   * Fails with IN_USE if a container refers to the copy.
   */
  RemoveVolumeCopy: defineCommand('read', 'volumes', { volume: stringSchema, operation: stringSchema }),
  /**
   * Gives each volume a container that never starts, so that Docker refuses to remove it. An import does the same for
   * its copy. It is safe to repeat, and fails with NOT_FOUND if a volume does not exist.
   */
  HoldVolumes: defineCommand('read', 'volumes', { volumes: resourceListSchema, operation: stringSchema }),
  /** Removes the containers that hold volumes for `operation`. */
  ReleaseVolumes: defineCommand('read', 'volumes', { operation: stringSchema }),
  /**
   * Like UpdateService, but with a full ServiceSpec: omitted fields are removed. `spec` may use names, as in
   * CreateService.
   */
  ReplaceService: defineCommand(
    'effect',
    'services',
    {
      service: stringSchema,
      spec: dockerObjectSchema,
      env: z.nullish(stringListSchema),
      registryAuth: optionalStringSchema,
      /** If the previous spec has this image, its credentials are used instead of `registryAuth`. */
      previousAuthImage: optionalStringSchema,
      ...permissionFields,
    },
    ['env', 'registryAuth'],
  ),
  RollBackService: defineCommand('effect', 'services', { service: stringSchema, ...permissionFields }),
  RotateJoinToken: defineCommand('effect', 'secrets', { role: roleSchema }),
  /**
   * Sends `count` datagrams of `bytes` bytes, spread over `durationMs`. The agent sends only to addresses that its
   * engine has listed as members of its swarm. The host must have the address `source`. Agents up to 0.6.0 send from
   * it, and later ones let the route choose, as Docker does.
   */
  SendDatagrams: defineCommand('read', 'probes', {
    source: stringSchema,
    address: stringSchema,
    port: intSchema,
    count: intSchema,
    bytes: intSchema,
    durationMs: intSchema,
    /** The agent does not look for the address with a verbose network inspect. */
    isRoutine: z.nullish(booleanSchema),
  }),
  SendProbes: defineCommand('read', 'probes', {
    nonce: stringSchema,
    /** With `greet`, an agent is expected to respond at the endpoint. Otherwise the probe only connects. */
    probes: z
      .array(z.object({ ...endpointFields, source: optionalStringSchema, greet: booleanSchema }))
      .check(z.maxLength(2_000)),
    timeoutMs: intSchema,
    /**
     * Also connects to a TCP port from the address that the kernel chooses for datagrams to `dataPathPort`, and keeps
     * the connection open for five seconds without sending data. The host must have the address `source`.
     */
    sourceProbe: z.nullish(
      z.object({ source: stringSchema, address: stringSchema, port: intSchema, dataPathPort: intSchema }),
    ),
  }),
  UnlockSwarm: defineCommand('effect', 'membership', { unlockKey: stringSchema }, ['unlockKey']),
  UpdateConfig: defineCommand('effect', 'swarm-secrets', existingSecretOrConfigFields, ['value']),
  UpdateSecret: defineCommand('effect', 'swarm-secrets', existingSecretOrConfigFields, ['value']),
  /** Replaces the agent’s program unless it has this digest already, so it is safe to repeat. */
  UpdateAgent: defineCommand('read', 'update', { sha256: stringSchema }),
  /** Arguments that are null change nothing. The completion also has the node as it was read afterwards, in `seen`. */
  UpdateNode: defineCommand('effect', 'nodes', {
    node: stringSchema,
    role: z.nullish(roleSchema),
    availability: z.nullish(z.enum(['active', 'pause', 'drain'])),
    setLabels: labelsSchema,
    removeLabels: stringListSchema,
    /** Writes the node even if nothing changes, which shows that the managers can commit a write. */
    rewrite: z.nullish(booleanSchema),
    /** Changes nothing unless the node has this version. Agents up to 0.6.0 ignore it. */
    ifVersion: z.nullish(z.number()),
  }),
  /**
   * `change` is a patch of the ServiceSpec: a list replaces the whole list, null removes a field, and omitted
   * fields stay. Without `registryAuth`, the service keeps its credentials. `renewAuth` writes them even if
   * nothing else changes. With `before`, only the differences between `before` and `change` are applied;
   * this needs the capability `specEdits`. `setEnv` and `removeEnv` change individual
   * variables.
   */
  UpdateService: defineCommand(
    'effect',
    'services',
    {
      service: stringSchema,
      change: dockerObjectSchema,
      before: z.nullish(dockerObjectSchema),
      env: z.nullish(stringListSchema),
      setEnv: z.nullish(stringListSchema),
      removeEnv: z.nullish(stringListSchema),
      forceUpdate: booleanSchema,
      registryAuth: optionalStringSchema,
      renewAuth: z.nullish(booleanSchema),
      ...permissionFields,
    },
    ['env', 'setEnv', 'registryAuth'],
  ),
  /** Arguments that are null change nothing. */
  UpdateSwarm: defineCommand('effect', 'spec', {
    autolock: z.nullish(booleanSchema),
    certificateExpirySeconds: optionalIntSchema,
    heartbeatPeriodSeconds: optionalIntSchema,
    taskHistoryLimit: optionalIntSchema,
    snapshotInterval: optionalIntSchema,
    keepOldSnapshots: optionalIntSchema,
    /** The complete list, in Docker's format. */
    externalCas: z.nullish(z.array(dockerObjectSchema)),
    /** The minimum for CAConfig.ForceRotate. Raising that value creates a new root CA. */
    forceRotate: optionalIntSchema,
    rotateUnlockKey: booleanSchema,
  }),
} as const;

export type CommandName = keyof typeof commands;
export const commandNames = Object.keys(commands) as readonly CommandName[];
/** A command and its arguments. */
export type CommandBodyOf<Name extends CommandName> = {
  readonly kind: Name;
} & (keyof (typeof commands)[Name]['args']['shape'] extends never
  ? unknown
  : DeepReadonly<z.infer<(typeof commands)[Name]['args']>>);
export type CommandBody = { [Name in CommandName]: CommandBodyOf<Name> }[CommandName];
/** A command whose name a generic function infers, so that it can return the matching result. */
export type NamedCommand<Name extends CommandName> = CommandBody & { readonly kind: Name };

export const isCommand = (kind: string): kind is CommandName => Object.hasOwn(commands, kind);

/** Validates a command's arguments. Returns null if they are invalid or the command is unknown. */
export const parseCommand = (body: { kind: string }): CommandBody | null => {
  if (!isCommand(body.kind)) return null;
  const { data } = commands[body.kind].args.safeParse(body);
  return data === undefined ? null : ({ kind: body.kind, ...data } as CommandBody);
};

/**
 * Returns the arguments without the secret ones. Specs in them still contain the values of driver options.
 */
export const omitSecretArguments = ({ kind, ...args }: CommandBody): Record<string, unknown> =>
  Object.fromEntries(Object.entries(args).filter(([name]) => !commands[kind].secrets.includes(name)));

/** Returns the arguments as the database and the journal store them. */
export const redactArguments = (body: CommandBody): Record<string, unknown> =>
  redactFields(omitSecretArguments(body));

/** Masks the command's secret arguments and sensitive fields wherever an error message quotes them. */
export const redactCommandError = (message: string, body: CommandBody): string => {
  const secrets = Object.entries(body)
    .flatMap(([name, value]) =>
      commands[body.kind].secrets.includes(name) && value != null ? [value].flat() : [],
    )
    .map(String)
    // A message can have the value of NAME=value, the text behind base64, or the argument as it was sent.
    .flatMap((value) => [
      value.slice(value.indexOf('=') + 1),
      Buffer.from(value, 'base64').toString('utf8'),
      value,
    ])
    .filter((value) => value.length > 3);
  return redactText(message, [...secrets, ...findQuotedValues(message, omitSecretArguments(body))]);
};
