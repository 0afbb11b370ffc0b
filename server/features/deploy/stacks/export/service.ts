// Converts Docker's ServiceSpec to a service of a stack file. It reverses service-spec.ts. Settings in the task
// template are written even if they equal Docker's default, because Swarm replaces tasks when one disappears.
import type { Json } from '../../../../../shared/json.ts';
import { defaultUpdateConfig } from '../../../../../shared/service-defaults.ts';
import type {
  ModeSpec,
  PortConfig,
  ResourceAmounts,
  RestartPolicy,
  ServiceSpec,
  UpdateConfig,
} from '../../../../../shared/service-spec.ts';
import { toFamiliarImage } from '../../../../../stack-file/container-spec.ts';
import { imageLabel, omitEmpty, omitEmptyMap } from '../../../../../stack-file/conversion.ts';
import { toContainerKeys, toDuration } from './container.ts';
import type { Declarations } from './declarations.ts';
import { compact, formatSize, toUserLabels } from './fields.ts';

/** Returns the image as the stack's file named it, unless the service runs another one now. */
const toImage = (spec: ServiceSpec): string => {
  const running = String(spec.TaskTemplate?.ContainerSpec?.Image ?? '');
  const named = spec.Labels?.[imageLabel];
  if (typeof named !== 'string') return running;
  const forms = [running, running.replace(/@.*/, '')].map(toFamiliarImage);
  return forms.includes(toFamiliarImage(named)) ? named : running;
};

const toMode = ({ Replicated, Global, ReplicatedJob, GlobalJob }: ModeSpec): Json => {
  if (Global) return { mode: 'global' };
  if (GlobalJob) return { mode: 'global-job' };
  if (!ReplicatedJob) return { replicas: Replicated?.Replicas ?? 1 };
  const { MaxConcurrent, TotalCompletions } = ReplicatedJob;
  return { mode: 'replicated-job', replicas: TotalCompletions ?? MaxConcurrent ?? 1 };
};

const toAmounts = (amounts: ResourceAmounts): Json =>
  omitEmpty({
    cpus: amounts.NanoCPUs && String(amounts.NanoCPUs / 1e9),
    memory: amounts.MemoryBytes && formatSize(amounts.MemoryBytes),
    pids: amounts.Pids,
    generic_resources: (amounts.GenericResources ?? []).flatMap(({ DiscreteResourceSpec }) => {
      const { Kind, Value } = DiscreteResourceSpec ?? {};
      return DiscreteResourceSpec ? [{ discrete_resource_spec: { kind: Kind, value: Value ?? 0 } }] : [];
    }),
  });

const toUpdateConfig = (policy: UpdateConfig): Json | undefined => {
  if (!omitEmptyMap(policy)) return undefined;
  const unlessDefault = (key: keyof typeof defaultUpdateConfig): unknown =>
    policy[key] && policy[key] !== defaultUpdateConfig[key] ? policy[key] : undefined;
  return omitEmptyMap(
    compact({
      parallelism: policy.Parallelism ? unlessDefault('Parallelism') : 0,
      delay: toDuration(policy.Delay || null),
      order: unlessDefault('Order'),
      failure_action: unlessDefault('FailureAction'),
      monitor: toDuration(unlessDefault('Monitor')),
      max_failure_ratio: unlessDefault('MaxFailureRatio'),
    }),
  );
};

const toRestartPolicy = ({ Condition, Delay, MaxAttempts, Window }: RestartPolicy): Json =>
  compact({
    condition: Condition,
    delay: toDuration(Delay),
    max_attempts: MaxAttempts || null,
    window: toDuration(Window),
  });

const toDeploy = (spec: ServiceSpec): Json => {
  const task = spec.TaskTemplate ?? {};
  const { Limits, Reservations } = task.Resources ?? {};
  const mode = toMode(spec.Mode ?? {});
  const isJob = String(mode.mode).endsWith('-job');
  return compact({
    ...mode,
    endpoint_mode: spec.EndpointSpec?.Mode === 'dnsrr' ? 'dnsrr' : null,
    labels: toUserLabels(spec.Labels, imageLabel),
    placement: omitEmptyMap(
      omitEmpty({
        constraints: task.Placement?.Constraints ?? [],
        preferences: (task.Placement?.Preferences ?? []).map((preference) => ({
          spread: preference.Spread?.SpreadDescriptor ?? '',
        })),
        max_replicas_per_node: task.Placement?.MaxReplicas,
      }),
    ),
    resources: omitEmptyMap(
      compact({
        limits: Limits && toAmounts(Limits),
        reservations: Reservations && toAmounts(Reservations),
      }),
    ),
    restart_policy: task.RestartPolicy && toRestartPolicy(task.RestartPolicy),
    update_config: isJob ? null : toUpdateConfig(spec.UpdateConfig ?? {}),
    rollback_config: toUpdateConfig(spec.RollbackConfig ?? {}),
  });
};

const toPort = ({ TargetPort, PublishedPort, Protocol, PublishMode }: PortConfig): Json | string => {
  const protocol = Protocol === 'tcp' ? null : Protocol;
  return PublishMode === 'host' || !PublishedPort || !TargetPort
    ? omitEmpty({ target: TargetPort, published: PublishedPort, protocol, mode: PublishMode })
    : `${PublishedPort}:${TargetPort}${protocol ? `/${protocol}` : ''}`;
};

const toNetworks = (key: string, spec: ServiceSpec, declarations: Declarations): Json | string[] => {
  // Services created before API 1.25 have their networks outside the task template.
  const current = spec.TaskTemplate?.Networks ?? [];
  const attachments = (current.length > 0 ? current : (spec.Networks ?? [])).map((attachment) => {
    const aliases = attachment.Aliases ?? [];
    // A deployment appends the service's key to the aliases.
    const index = aliases.lastIndexOf(key);
    const options = compact({
      aliases: [...new Set(aliases.filter((_, other) => other !== index))],
      driver_opts: omitEmptyMap(attachment.DriverOpts ?? {}),
    });
    return [declarations.declareNetwork(String(attachment.Target)), options] as const;
  });
  return attachments.some(([, options]) => omitEmptyMap(options))
    ? Object.fromEntries(attachments)
    : attachments.map(([network]) => network);
};

/** @param key the service's name without the stack's prefix */
export const toFileService = (key: string, spec: ServiceSpec, declarations: Declarations): Json => {
  const { Name, Options } = spec.TaskTemplate?.LogDriver ?? {};
  return compact({
    image: toImage(spec),
    ...toContainerKeys(spec.TaskTemplate?.ContainerSpec ?? {}, declarations),
    ports: (spec.EndpointSpec?.Ports ?? []).map(toPort),
    networks: toNetworks(key, spec, declarations),
    logging: spec.TaskTemplate?.LogDriver && compact({ driver: Name, options: Options }),
    deploy: toDeploy(spec),
  });
};
