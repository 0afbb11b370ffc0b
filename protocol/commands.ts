// Every command that a server gives to its agents: what it does, who may allow it, its arguments, and which are secret.
import * as z from 'zod/mini';
import { quotedValues, redactFields, redactText } from '../shared/redact.ts';
import type { Fixed } from './fixed.ts';

const text = z.string();
const optionalText = z.nullish(text);
const count = z.int();
const optionalCount = z.nullish(count);
const yes = z.boolean();
const texts = z.array(text);
const labels = z.array(z.object({ key: text, value: text }));
const role = z.enum(['worker', 'manager']);
const point = { address: text, port: count, protocol: z.enum(['tcp', 'udp']) };
/** Of Docker’s API, in its words: whatever is in it, known here or not. */
const docker = z.record(text, z.unknown());
/** Their users are not asked for: that is a read of all services. */
const withoutServices = z.nullish(yes);
/** By the id of a service: what an agent said of the state that it told, for the next question. */
const marks = z.nullish(z.record(text, text));
/** Of the caller. */
const rights = { mayPrivileged: yes, mayControlEngine: z.nullish(yes) };
/** `spec`: fields of Docker's own specification beside these. */
const kept = { name: text, value: text, labels, spec: z.nullish(docker) };
/** The value has to be the one that it has: only labels can change. */
const keptAgain = { id: text, value: text, spec: docker };

/** What agents can be allowed by one name (SKEP_AGENT_ALLOW). */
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
] as const;
export type Group = (typeof groupNames)[number];

/**
 * `effect`: changes something, so it is journaled, runs at most once, and alone but for effects on other nodes and
 * services. `read`: may be asked again, runs beside everything else.
 */
type Does = 'effect' | 'read';

const command = <Args extends z.core.$ZodLooseShape>(
  does: Does,
  group: Group,
  args: Args,
  secrets: readonly (keyof Args & string)[] = [],
) => ({ does, group, args: z.object(args), secrets: secrets as readonly string[] });

/** Their results are in results.ts. */
export const commands = {
  /** Listens at the points for some seconds and answers probes that carry the nonce. */
  AnswerProbes: command('read', 'probes', {
    nonce: text,
    points: z.array(z.object(point)).check(z.maxLength(100)),
    seconds: z.number(),
  }),
  /** Asks the engine whether the registry accepts this login. Fails if the registry does not respond. */
  CheckRegistryLogin: command('read', 'services', { registry: text, username: text, password: text }, [
    'password',
  ]),
  /** Asks the engine whether the object has this value, and changes nothing. `spec` is its current spec. */
  CompareConfig: command('read', 'swarm-secrets', keptAgain, ['value']),
  CompareSecret: command('read', 'swarm-secrets', keptAgain, ['value']),
  /** The value is in base64. */
  CreateConfig: command('effect', 'swarm-secrets', kept, ['value']),
  /** Returns at once: the swarm allocates the network’s addresses later, or never. */
  CreateNetwork: command('effect', 'networks', {
    name: text,
    attachable: yes,
    encrypted: yes,
    internal: yes,
    ipv6: yes,
    subnets: z.array(z.object({ subnet: text, gateway: optionalText, ipRange: optionalText })),
    labels,
    /** Docker's own request: then all else but the name is ignored. */
    spec: z.nullish(docker),
  }),
  /** The value is in base64. */
  CreateSecret: command('effect', 'swarm-secrets', kept, ['value']),
  /**
   * `spec`: a ServiceSpec, in which networks, secrets and configs may stand by name. `mayPrivileged`: the
   * caller may use what reaches into hosts. `mayControlEngine`: also what controls an engine, such as its socket.
   * `registryAuth`: Docker's X-Registry-Auth, for the nodes that pull the image.
   */
  CreateService: command(
    'effect',
    'services',
    { spec: docker, env: z.nullish(texts), registryAuth: optionalText, ...rights },
    ['env', 'registryAuth'],
  ),
  /** Removes what is named, unless it is in use by then. `images` has names, or the ids of images without one. */
  FreeDisk: command('effect', 'disk', {
    containers: texts,
    images: texts,
    volumes: texts,
    buildCache: z.enum(['none', 'unused', 'all']),
  }),
  /** Done already if the host is the manager of a one-node swarm that this command made. */
  InitSwarm: command('effect', 'membership', {
    advertiseAddr: text,
    listenAddr: text,
    dataPathAddr: optionalText,
    dataPathPort: optionalCount,
    defaultAddrPool: z.nullish(texts),
    subnetSize: optionalCount,
    autolock: yes,
  }),
  /** `cluster`: the token’s, for the report. */
  JoinSwarm: command(
    'effect',
    'membership',
    {
      token: text,
      remoteAddrs: texts,
      advertiseAddr: optionalText,
      listenAddr: text,
      dataPathAddr: optionalText,
      availability: text,
      cluster: text,
    },
    ['token'],
  ),
  /** A host with another node id refuses with NOT_IN_SWARM. */
  LeaveSwarm: command('effect', 'membership', { nodeId: text, force: yes }),
  /** `known` is the `state` of an earlier result. If the agent still has that list, it sends only the changed nodes. */
  ReadCluster: command('read', 'reads', { known: optionalText }),
  ReadConfigs: command('read', 'swarm-secrets', { withoutServices }),
  /** Counts the host’s containers, and finds out why the `endedTasks` ended. */
  ReadContainers: command('read', 'reads', { endedTasks: z.nullish(texts) }),
  /** Takes minutes if volumes are large. */
  ReadDisk: command('read', 'disk', {}),
  ReadImage: command('read', 'services', { image: text, registryAuth: optionalText }, ['registryAuth']),
  ReadJoinToken: command('read', 'secrets', { role }),
  ReadNetworks: command('read', 'networks', { withoutServices }),
  ReadSecrets: command('read', 'swarm-secrets', { withoutServices }),
  /**
   * Lists all services without tasks, or with `ofService` (an id or exact name) one service with its tasks. With `known`,
   * the marks of earlier results, it lists only the services that changed. `ids` and `ofStack` filter the list.
   */
  ReadServices: command('read', 'services', {
    ofService: optionalText,
    ofStack: optionalText,
    ids: z.nullish(texts),
    known: marks,
  }),
  /** Lists the tasks of these services that changed after the results whose marks are `known`. */
  ReadServiceTasks: command('read', 'services', { services: texts, known: marks }),
  ReadTasks: command('read', 'reads', { node: text }),
  /** Lists what could be removed. It is fast, because it does not measure volumes. */
  ReadRemovable: command('read', 'disk', {}),
  ReadUnlockKey: command('read', 'secrets', {}),
  /** Lists services and tasks with the fields that decide placement. */
  ReadWorkload: command('read', 'reads', {}),
  /** Begins the swarm anew with this manager alone, which has no leader. */
  RecoverSwarm: command('effect', 'recovery', {
    nodeId: text,
    advertiseAddr: text,
    listenAddr: text,
    dataPathAddr: optionalText,
    /** CAConfig.ForceRotate of the swarm’s spec: with another value the engine replaces the root CA. */
    forceRotate: optionalCount,
  }),
  RemoveConfig: command('effect', 'swarm-secrets', { config: text }),
  RemoveNetwork: command('effect', 'networks', { network: text }),
  RemoveNode: command('effect', 'nodes', { node: text, force: yes }),
  RemoveSecret: command('effect', 'swarm-secrets', { secret: text }),
  RemoveService: command('effect', 'services', { service: text }),
  /** As UpdateService, with the whole ServiceSpec: what it leaves out goes. `spec` may have names, as for CreateService. */
  ReplaceService: command(
    'effect',
    'services',
    { service: text, spec: docker, env: z.nullish(texts), registryAuth: optionalText, ...rights },
    ['env', 'registryAuth'],
  ),
  RollBackService: command('effect', 'services', { service: text, ...rights }),
  RotateJoinToken: command('effect', 'secrets', { role }),
  SendProbes: command('read', 'probes', {
    nonce: text,
    /** `greet`: an agent answers there; otherwise it only connects. */
    probes: z.array(z.object({ ...point, source: optionalText, greet: yes })).check(z.maxLength(2_000)),
    timeoutMs: count,
  }),
  UnlockSwarm: command('effect', 'membership', { unlockKey: text }, ['unlockKey']),
  UpdateConfig: command('effect', 'swarm-secrets', keptAgain, ['value']),
  UpdateSecret: command('effect', 'swarm-secrets', keptAgain, ['value']),
  /** Replaces the agent’s program unless it has this digest already, so it is safe to repeat. */
  UpdateAgent: command('read', 'update', { sha256: text }),
  /** Arguments that are null change nothing. The completion also has the node as it was read afterwards, in `seen`. */
  UpdateNode: command('effect', 'nodes', {
    node: text,
    role: z.nullish(role),
    availability: z.nullish(z.enum(['active', 'pause', 'drain'])),
    setLabels: labels,
    removeLabels: texts,
  }),
  /**
   * `change`: what is to be other in the ServiceSpec, and nothing else: a list
   * replaces the whole, null takes away, all else stays. `registryAuth`: left out, the service keeps what it has.
   * `renewAuth`: written even if nothing else changes. With `before`, only what differs between the two is changed; the
   * agents that know it know CheckRegistryLogin. `setEnv`, `removeEnv`: single variables.
   */
  UpdateService: command(
    'effect',
    'services',
    {
      service: text,
      change: docker,
      before: z.nullish(docker),
      env: z.nullish(texts),
      setEnv: z.nullish(texts),
      removeEnv: z.nullish(texts),
      forceUpdate: yes,
      registryAuth: optionalText,
      renewAuth: z.nullish(yes),
      ...rights,
    },
    ['env', 'setEnv', 'registryAuth'],
  ),
  /** Arguments that are null change nothing. */
  UpdateSwarm: command('effect', 'spec', {
    autolock: z.nullish(yes),
    certificateExpirySeconds: optionalCount,
    heartbeatPeriodSeconds: optionalCount,
    taskHistoryLimit: optionalCount,
    snapshotInterval: optionalCount,
    keepOldSnapshots: optionalCount,
    /** All of them, as Docker has them. */
    externalCas: z.nullish(z.array(docker)),
    /** The least that CAConfig.ForceRotate is to be: a higher value makes a new root CA. */
    forceRotate: optionalCount,
    rotateUnlockKey: yes,
  }),
} as const;

export type CommandName = keyof typeof commands;
export const commandNames = Object.keys(commands) as readonly CommandName[];
/** A command and its arguments. */
export type BodyOf<Name extends CommandName> = {
  readonly kind: Name;
} & (keyof (typeof commands)[Name]['args']['shape'] extends never
  ? unknown
  : Fixed<z.infer<(typeof commands)[Name]['args']>>);
export type CommandBody = { [Name in CommandName]: BodyOf<Name> }[CommandName];
/** A command whose name a generic function infers, so that it can return the matching result. */
export type NamedCommand<Name extends CommandName> = CommandBody & { readonly kind: Name };

export const isCommand = (kind: string): kind is CommandName => Object.hasOwn(commands, kind);

/** The arguments as they are to be; null: they are not, or the command is unknown. */
export const readCommand = (body: { kind: string }): CommandBody | null => {
  if (!isCommand(body.kind)) return null;
  const { data } = commands[body.kind].args.safeParse(body);
  return data === undefined ? null : ({ kind: body.kind, ...data } as CommandBody);
};

/** The arguments without the secret ones. Specs in them still have the values of driver options. */
export const openArguments = ({ kind, ...args }: CommandBody): Record<string, unknown> =>
  Object.fromEntries(Object.entries(args).filter(([name]) => !commands[kind].secrets.includes(name)));

/** The arguments as the database and the journal store them. */
export const redactArguments = (body: CommandBody): Record<string, unknown> =>
  redactFields(openArguments(body));

/** An error message without what it repeats of the command's secret arguments and sensitive fields. */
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
  return redactText(message, [...secrets, ...quotedValues(message, openArguments(body))]);
};
