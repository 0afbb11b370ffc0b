// Converts a service to Docker's ServiceSpec, with networks, secrets and configs referenced by name.
// https://github.com/docker/cli/blob/master/cli/compose/convert/service.go
import { toContainerSpec } from './container-spec.ts';
import {
  type ConversionContext,
  imageLabel,
  isPredefinedNetwork,
  type Json,
  omitEmpty,
  omitEmptyMap,
  toScopedName,
  withNamespace,
} from './conversion.ts';
import { checkName, checkService } from './engine-rules.ts';
import type { Network, StackFile } from './file-schema.ts';
import type { Service } from './service-schema.ts';
import { parseCpus } from './string-formats.ts';
import { compareUtf8, type Path } from './value.ts';

type Deploy = NonNullable<Service['deploy']>;

const convertMode = ({ mode = '', replicas }: Deploy, path: Path, { report }: ConversionContext): Json => {
  if (replicas !== undefined && mode.startsWith('global'))
    report([...path, 'replicas'], `does not fit the mode ${mode}`);
  if (replicas !== undefined && replicas < 0) report([...path, 'replicas'], 'must not be negative');
  switch (mode) {
    case '':
    case 'replicated':
      return { Replicated: replicas === undefined ? {} : { Replicas: replicas } };
    case 'global':
      return { Global: {} };
    case 'replicated-job':
      return {
        ReplicatedJob: replicas === undefined ? {} : { MaxConcurrent: replicas, TotalCompletions: replicas },
      };
    case 'global-job':
      return { GlobalJob: {} };
    default:
      report([...path, 'mode'], `${mode} is unknown; use replicated, global, replicated-job or global-job`);
      return {};
  }
};

const convertRestartPolicy = (
  { restart = '', deploy }: Service,
  path: Path,
  { report }: ConversionContext,
): Json | undefined => {
  const policy = deploy?.restart_policy;
  if (policy)
    return {
      ...omitEmpty({ Condition: policy.condition }),
      ...(policy.delay !== undefined && { Delay: policy.delay }),
      ...(policy.max_attempts !== undefined && { MaxAttempts: policy.max_attempts }),
      ...(policy.window !== undefined && { Window: policy.window }),
    };
  const [, name = '', attempts] = /^([^:]*)(?::(\d+))?$/.exec(restart) ?? [restart, restart];
  const conditions: Record<string, string | null> = {
    '': null,
    no: null,
    always: 'any',
    'unless-stopped': 'any',
    'on-failure': 'on-failure',
  };
  const condition = Object.hasOwn(conditions, name) ? conditions[name] : undefined;
  if (condition === undefined)
    report([...path, 'restart'], `${restart} is unknown; use no, always, on-failure or unless-stopped`);
  if (!condition) return undefined;
  return omitEmpty({
    Condition: condition,
    MaxAttempts: name === 'on-failure' ? Number(attempts ?? 0) : undefined,
  });
};

const minNanoCpus = 1e6;

const convertAmounts = (
  amounts: { cpus?: string; memory?: number; pids?: number } | undefined,
  path: Path,
  { report }: ConversionContext,
): Json | undefined => {
  if (!amounts) return undefined;
  let NanoCPUs = 0;
  try {
    NanoCPUs = amounts.cpus ? parseCpus(amounts.cpus) : 0;
    if (NanoCPUs !== 0 && NanoCPUs < minNanoCpus) throw new Error('must be at least 0.001');
  } catch (error) {
    report([...path, 'cpus'], (error as Error).message);
  }
  return omitEmpty({ NanoCPUs, MemoryBytes: amounts.memory, Pids: amounts.pids });
};

const convertResources = ({ resources }: Deploy, path: Path, context: ConversionContext): Json => {
  const { limits, reservations } = resources ?? {};
  const generic = reservations?.generic_resources?.map(({ discrete_resource_spec: spec }) =>
    spec ? { DiscreteResourceSpec: omitEmpty({ Kind: spec.kind, Value: spec.value }) } : {},
  );
  const reserved = convertAmounts(reservations, [...path, 'reservations'], context);
  return omitEmpty({
    Limits: convertAmounts(limits, [...path, 'limits'], context),
    Reservations: reserved && { ...reserved, ...omitEmpty({ GenericResources: generic }) },
  });
};

const convertUpdateConfig = (policy: Deploy['update_config']): Json | undefined =>
  policy && {
    Parallelism: policy.parallelism ?? 1,
    ...omitEmpty({
      Delay: policy.delay,
      FailureAction: policy.failure_action,
      Monitor: policy.monitor,
    }),
    MaxFailureRatio: policy.max_failure_ratio ?? 0,
    Order: policy.order ?? '',
  };

/** Returns the keys of the networks that a service is attached to. */
export const getNetworkKeys = ({ networks }: Service): string[] => {
  const names = Object.keys(networks ?? {});
  return names.length > 0 ? names : ['default'];
};

const convertAttachments = (
  context: ConversionContext,
  [name, service]: [string, Service],
  declared: Record<string, Network>,
  path: Path,
): Json[] =>
  getNetworkKeys(service)
    .map((key) => {
      const network = Object.hasOwn(declared, key) ? declared[key] : undefined;
      if (!network && key !== 'default')
        context.report(
          [...path, 'networks'],
          `undefined network ${JSON.stringify(key)}; declare it under networks: at the top`,
        );
      const { aliases = [], driver_opts } = service.networks?.[key] ?? {};
      const Target = toScopedName(context, key, network);
      return omitEmpty({
        Target,
        Aliases: isPredefinedNetwork(Target) ? aliases : [...aliases, name],
        DriverOpts: omitEmptyMap(driver_opts),
      });
    })
    .sort((a, b) => compareUtf8(String(a.Target), String(b.Target)));

const convertEndpoint = ({ ports = [], deploy }: Service, path: Path, { warn }: ConversionContext): Json => {
  ports.forEach(({ mode, protocol }, index) => {
    if (protocol && !/^(tcp|udp|sctp)$/.test(protocol))
      warn([...path, 'ports', index], `docker takes the protocol ${protocol} for tcp`);
    if (mode && !/^(ingress|host)$/.test(mode))
      warn([...path, 'ports', index], `docker takes the mode ${mode} for ingress`);
  });
  return omitEmpty({
    Mode: deploy?.endpoint_mode?.toLowerCase(),
    Ports: ports
      .map(({ protocol, target, published, mode }) =>
        omitEmpty({ Protocol: protocol, TargetPort: target, PublishedPort: published, PublishMode: mode }),
      )
      .sort((a, b) => Number(a.PublishedPort ?? 0) - Number(b.PublishedPort ?? 0)),
  });
};

export const toServiceSpec = (
  context: ConversionContext,
  name: string,
  service: Service,
  file: StackFile,
): Json => {
  const path = ['services', name];
  const { image, deploy = {}, logging } = service;
  if (!image) context.report(path, 'needs an image; a swarm does not build images');
  checkName(context, 'service', { key: name }, path);
  checkService(service, path, context);
  const { placement = {} } = deploy;
  return {
    Name: toScopedName(context, name),
    Labels: { ...withNamespace(context, deploy.labels), [imageLabel]: image ?? '' },
    TaskTemplate: omitEmpty({
      ContainerSpec: toContainerSpec(context, service, file, path),
      Resources: convertResources(deploy, [...path, 'deploy', 'resources'], context),
      RestartPolicy: convertRestartPolicy(service, path, context),
      Placement: omitEmpty({
        Constraints: placement.constraints,
        Preferences: placement.preferences?.map(({ spread = '' }) => ({
          Spread: { SpreadDescriptor: spread },
        })),
        MaxReplicas: placement.max_replicas_per_node,
      }),
      Networks: convertAttachments(context, [name, service], file.networks ?? {}, path),
      LogDriver: logging && omitEmpty({ Name: logging.driver, Options: omitEmptyMap(logging.options) }),
    }),
    Mode: convertMode(deploy, [...path, 'deploy'], context),
    ...omitEmpty({
      UpdateConfig: convertUpdateConfig(deploy.update_config),
      RollbackConfig: convertUpdateConfig(deploy.rollback_config),
    }),
    EndpointSpec: convertEndpoint(service, path, context),
  };
};
