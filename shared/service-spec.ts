// The types of Docker's ServiceSpec, with the fields that Skep reads. A value may have more fields, so copy it by
// spreading. A caller's spec has this structure only after `normalizeSpec`, which does not tell strings, numbers and
// booleans apart: check a scalar of such a spec before you call a method on it. Durations are in nanoseconds.

/** The engine omits zero values, and in a change null removes a field. */
type Struct<Fields> = { readonly [Name in keyof Fields]?: Fields[Name] | null };
type StringMap = Readonly<Record<string, string>>;
type Driver = Struct<{ Name: string; Options: StringMap }>;

export type VolumeOptions = Struct<{
  NoCopy: boolean;
  Subpath: string;
  Labels: StringMap;
  DriverConfig: Driver;
}>;

export type Mount = Struct<{
  Type: string;
  Source: string;
  Target: string;
  ReadOnly: boolean;
  BindOptions: Struct<{ Propagation: string; CreateMountpoint: boolean }>;
  VolumeOptions: VolumeOptions;
  TmpfsOptions: Struct<{ SizeBytes: number }>;
}>;

/** A reference to either a secret or a config. A config that only the engine uses has no `File`. */
export type FileReference = Struct<{
  SecretID: string;
  SecretName: string;
  ConfigID: string;
  ConfigName: string;
  File: Struct<{ Name: string; UID: string; GID: string; Mode: number }>;
}>;

export type Healthcheck = Struct<{
  Test: readonly string[];
  Interval: number;
  Timeout: number;
  StartPeriod: number;
  StartInterval: number;
  Retries: number;
}>;

export type ContainerSpec = Struct<{
  Image: string;
  Labels: StringMap;
  Command: readonly string[];
  Args: readonly string[];
  Env: readonly string[];
  Hostname: string;
  Dir: string;
  User: string;
  Init: boolean;
  StopSignal: string;
  StopGracePeriod: number;
  TTY: boolean;
  OpenStdin: boolean;
  ReadOnly: boolean;
  Privileges: Struct<{ CredentialSpec: Struct<{ Config: string; File: string; Registry: string }> }>;
  Mounts: readonly Mount[];
  Healthcheck: Healthcheck;
  Hosts: readonly string[];
  DNSConfig: Struct<{ Nameservers: readonly string[]; Search: readonly string[] }>;
  Secrets: readonly FileReference[];
  Configs: readonly FileReference[];
  Isolation: string;
  Sysctls: StringMap;
  CapabilityAdd: readonly string[];
  CapabilityDrop: readonly string[];
  Ulimits: readonly Struct<{ Name: string; Soft: number; Hard: number }>[];
}>;

export type GenericResource = Struct<{
  NamedResourceSpec: Struct<{ Kind: string; Value: string }>;
  DiscreteResourceSpec: Struct<{ Kind: string; Value: number }>;
}>;

/** Only limits have `Pids`, and only reservations have `GenericResources`. */
export type ResourceAmounts = Struct<{
  NanoCPUs: number;
  MemoryBytes: number;
  Pids: number;
  GenericResources: readonly GenericResource[];
}>;

export type RestartPolicy = Struct<{ Condition: string; Delay: number; MaxAttempts: number; Window: number }>;

type Placement = Struct<{
  Constraints: readonly string[];
  Preferences: readonly Struct<{ Spread: Struct<{ SpreadDescriptor: string }> }>[];
  MaxReplicas: number;
  Platforms: readonly Struct<{ Architecture: string; OS: string }>[];
}>;

type NetworkAttachment = Struct<{ Target: string; Aliases: readonly string[]; DriverOpts: StringMap }>;

/** The `TaskTemplate` of a service, and the `Spec` of a task. */
export type TaskSpec = Struct<{
  ContainerSpec: ContainerSpec;
  Resources: Struct<{ Limits: ResourceAmounts; Reservations: ResourceAmounts }>;
  RestartPolicy: RestartPolicy;
  Placement: Placement;
  Networks: readonly NetworkAttachment[];
  LogDriver: Driver;
  ForceUpdate: number;
}>;

export type ModeSpec = Struct<{
  Replicated: Struct<{ Replicas: number }>;
  Global: object;
  ReplicatedJob: Struct<{ MaxConcurrent: number; TotalCompletions: number }>;
  GlobalJob: object;
}>;

export type UpdateConfig = Struct<{
  Parallelism: number;
  Delay: number;
  FailureAction: string;
  Monitor: number;
  MaxFailureRatio: number;
  Order: string;
}>;

export type PortConfig = Struct<{
  TargetPort: number;
  PublishedPort: number;
  Protocol: string;
  PublishMode: string;
}>;

type EndpointSpec = Struct<{ Mode: string; Ports: readonly PortConfig[] }>;

export type ServiceSpec = Struct<{
  Name: string;
  Labels: StringMap;
  TaskTemplate: TaskSpec;
  Mode: ModeSpec;
  UpdateConfig: UpdateConfig;
  RollbackConfig: UpdateConfig;
  /** Only services created before API 1.25 have their networks here. */
  Networks: readonly NetworkAttachment[];
  EndpointSpec: EndpointSpec;
}>;

/** A service as `docker service inspect` prints it. */
export type InspectedService = Struct<{
  ID: string;
  Spec: ServiceSpec;
  Endpoint: Struct<{ Spec: EndpointSpec; Ports: readonly PortConfig[] }>;
  UpdateStatus: Struct<{ State: string; StartedAt: string; CompletedAt: string; Message: string }>;
}>;

/** The request that creates a network. */
export type NetworkSpec = Struct<{
  Name: string;
  Labels: StringMap;
  Driver: string;
  Options: StringMap;
  Attachable: boolean;
  Internal: boolean;
  IPAM: Struct<{ Driver: string; Config: readonly Struct<{ Subnet: string }>[] }>;
}>;

export type ConfigSpec = Struct<{ Name: string; Labels: StringMap; Templating: Driver }>;
