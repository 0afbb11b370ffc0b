// The fields of Docker's ServiceSpec and of a network's create request that Skep knows, up to API 1.52 (moby api/types).
// This table is the allow list: a field that is missing here is treated as full access to the host.

/**
 * `sensitive` marks fields whose values may be secrets. The keys of a map and the names before `=` in `Env`
 * are not sensitive.
 */
export type Field = { readonly sensitive?: true } & (
  | { readonly kind: 'scalar' }
  /** `fallback` is what the engine assumes for a missing or empty value, where that decides about host access. */
  | { readonly kind: 'enum'; readonly values: readonly string[]; readonly fallback?: string }
  /** Keys that the user chooses, with string values. The engine compares these keys exactly. */
  | { readonly kind: 'map' }
  | { readonly kind: 'list'; readonly item: Field }
  | StructField
);

export type StructField = {
  readonly kind: 'struct';
  /** The members by case-folded key. */
  readonly members: ReadonlyMap<string, Member>;
};

/** `name` is the spelling in which the engine returns the field. */
export type Member = { readonly name: string; readonly field: Field };

/**
 * Folds case as the engine does when it compares text with an ASCII name. Go's encoding/json also matches the Kelvin
 * sign with k and the long s with s, and strings.ToUpper turns the dotless i into I.
 */
export function foldCase(text: string): string {
  return text
    .replace(/[\u0130\u0131]/g, 'i')
    .replaceAll('\u017f', 's')
    .toLowerCase();
}

/** The member that the engine decodes this key into, in any spelling; undefined for an unknown field. */
export function findMember(struct: StructField, key: string): Member | undefined {
  return struct.members.get(foldCase(key));
}

const scalar: Field = { kind: 'scalar' };
const map: Field = { kind: 'map' };
const list = (item: Field): Field => ({ kind: 'list', item });
const strings = list(scalar);
const oneOf = (...values: string[]): Field => ({ kind: 'enum', values });
const sensitive = (field: Field): Field => ({ ...field, sensitive: true });
const scalars = (...names: string[]): Record<string, Field> =>
  Object.fromEntries(names.map((name) => [name, scalar]));
const struct = (fields: Record<string, Field>): StructField => ({
  kind: 'struct',
  members: new Map(Object.entries(fields).map(([name, field]) => [foldCase(name), { name, field }])),
});

const driver = struct({ Name: scalar, Options: sensitive(map) });
const file = struct(scalars('Name', 'UID', 'GID', 'Mode'));
const networks = list(struct({ Target: scalar, Aliases: strings, DriverOpts: sensitive(map) }));

const mount = struct({
  Type: { kind: 'enum', values: ['bind', 'volume', 'tmpfs', 'npipe', 'cluster', 'image'], fallback: 'bind' },
  ...scalars('Source', 'Target', 'ReadOnly', 'Consistency'),
  BindOptions: struct({
    Propagation: oneOf('rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave'),
    ...scalars('NonRecursive', 'CreateMountpoint', 'ReadOnlyNonRecursive', 'ReadOnlyForceRecursive'),
  }),
  VolumeOptions: struct({ ...scalars('NoCopy', 'Subpath'), Labels: map, DriverConfig: driver }),
  ImageOptions: struct(scalars('Subpath')),
  TmpfsOptions: struct({ ...scalars('SizeBytes', 'Mode'), Options: list(strings) }),
  ClusterOptions: struct({}),
});

const privileges = struct({
  CredentialSpec: struct(scalars('Config', 'File', 'Registry')),
  SELinuxContext: struct(scalars('Disable', 'User', 'Role', 'Type', 'Level')),
  Seccomp: struct({ Mode: oneOf('default', 'unconfined', 'custom'), Profile: scalar }),
  AppArmor: struct({ Mode: oneOf('default', 'disabled') }),
  NoNewPrivileges: scalar,
});

const container = struct({
  ...scalars('Image', 'Hostname', 'Dir', 'User', 'Init', 'StopSignal', 'StopGracePeriod'),
  ...scalars('TTY', 'OpenStdin', 'ReadOnly', 'OomScoreAdj'),
  Labels: map,
  Command: strings,
  Args: strings,
  Env: sensitive(strings),
  Groups: strings,
  Privileges: privileges,
  Mounts: list(mount),
  Healthcheck: struct({
    Test: strings,
    ...scalars('Interval', 'Timeout', 'StartPeriod', 'StartInterval', 'Retries'),
  }),
  Hosts: strings,
  DNSConfig: struct({ Nameservers: strings, Search: strings, Options: strings }),
  Secrets: list(struct({ File: file, ...scalars('SecretID', 'SecretName') })),
  Configs: list(struct({ File: file, Runtime: struct({}), ...scalars('ConfigID', 'ConfigName') })),
  Isolation: oneOf('default', 'process', 'hyperv'),
  Sysctls: map,
  CapabilityAdd: strings,
  CapabilityDrop: strings,
  Ulimits: list(struct(scalars('Name', 'Soft', 'Hard'))),
});

const plugin = struct({
  ...scalars('name', 'remote', 'disabled'),
  privileges: list(struct({ ...scalars('name', 'description'), value: strings })),
  env: sensitive(strings),
});

const genericResource = struct(scalars('Kind', 'Value'));

const task = struct({
  ContainerSpec: container,
  PluginSpec: plugin,
  Resources: struct({
    Limits: struct(scalars('NanoCPUs', 'MemoryBytes', 'Pids')),
    Reservations: struct({
      ...scalars('NanoCPUs', 'MemoryBytes'),
      GenericResources: list(
        struct({ NamedResourceSpec: genericResource, DiscreteResourceSpec: genericResource }),
      ),
    }),
    ...scalars('SwapBytes', 'MemorySwappiness'),
  }),
  RestartPolicy: struct({
    Condition: oneOf('none', 'on-failure', 'any'),
    ...scalars('Delay', 'MaxAttempts', 'Window'),
  }),
  Placement: struct({
    Constraints: strings,
    Preferences: list(struct({ Spread: struct(scalars('SpreadDescriptor')) })),
    MaxReplicas: scalar,
    Platforms: list(struct(scalars('Architecture', 'OS'))),
  }),
  Networks: networks,
  LogDriver: driver,
  ForceUpdate: scalar,
  Runtime: oneOf('container', 'plugin', 'attachment'),
});

const updatePolicy = struct({
  ...scalars('Parallelism', 'Delay', 'Monitor', 'MaxFailureRatio'),
  FailureAction: oneOf('pause', 'continue', 'rollback'),
  Order: oneOf('stop-first', 'start-first'),
});

export const serviceFields: StructField = struct({
  Name: scalar,
  Labels: map,
  TaskTemplate: task,
  Mode: struct({
    Replicated: struct(scalars('Replicas')),
    Global: struct({}),
    ReplicatedJob: struct(scalars('MaxConcurrent', 'TotalCompletions')),
    GlobalJob: struct({}),
  }),
  UpdateConfig: updatePolicy,
  RollbackConfig: updatePolicy,
  // Deprecated since API 1.25, but engines before API 1.44 still attach these networks.
  Networks: networks,
  EndpointSpec: struct({
    Mode: oneOf('vip', 'dnsrr'),
    Ports: list(
      struct({
        ...scalars('Name', 'TargetPort', 'PublishedPort'),
        Protocol: oneOf('tcp', 'udp', 'sctp'),
        PublishMode: oneOf('ingress', 'host'),
      }),
    ),
  }),
});

export const networkFields: StructField = struct({
  ...scalars('Name', 'CheckDuplicate', 'Driver', 'Scope', 'EnableIPv4', 'EnableIPv6'),
  ...scalars('Internal', 'Attachable', 'Ingress', 'ConfigOnly'),
  ConfigFrom: struct(scalars('Network')),
  IPAM: struct({
    Driver: scalar,
    Options: sensitive(map),
    Config: list(struct({ ...scalars('Subnet', 'IPRange', 'Gateway'), AuxiliaryAddresses: map })),
  }),
  Options: sensitive(map),
  Labels: map,
});
