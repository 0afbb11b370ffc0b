// Converts Docker's ServiceSpec to a service of a stack file. It reverses service-spec.ts. Settings in the task
// template are written even if they equal Docker's default, because Swarm replaces tasks when one disappears.
import { getListAt, getObjectAt, type Json } from '../../../../shared/json.ts';
import { defaultUpdateConfig } from '../../../../shared/service-defaults.ts';
import { toFamiliarImage } from '../../../../stack-file/container-spec.ts';
import { imageLabel, omitEmpty, omitEmptyMap } from '../../../../stack-file/conversion.ts';
import { toContainerKeys, toDuration } from './container.ts';
import type { Declarations } from './declarations.ts';
import { compact, formatSize, toUserLabels } from './fields.ts';

/** Returns the image as the stack's file named it, unless the service runs another one now. */
const toImage = (spec: Json): string => {
  const running = String(getObjectAt(spec, 'TaskTemplate.ContainerSpec').Image ?? '');
  const named = getObjectAt(spec, 'Labels')[imageLabel];
  if (typeof named !== 'string') return running;
  const forms = [running, running.replace(/@.*/, '')].map(toFamiliarImage);
  return forms.includes(toFamiliarImage(named)) ? named : running;
};

const toMode = ({ Replicated, Global, ReplicatedJob, GlobalJob }: Json): Json => {
  if (Global) return { mode: 'global' };
  if (GlobalJob) return { mode: 'global-job' };
  if (!ReplicatedJob) return { replicas: Object(Replicated).Replicas ?? 1 };
  const { MaxConcurrent, TotalCompletions } = Object(ReplicatedJob);
  return { mode: 'replicated-job', replicas: TotalCompletions ?? MaxConcurrent ?? 1 };
};

const toAmounts = (amounts: Json): Json =>
  omitEmpty({
    cpus: amounts.NanoCPUs && String(Number(amounts.NanoCPUs) / 1e9),
    memory: amounts.MemoryBytes && formatSize(Number(amounts.MemoryBytes)),
    pids: amounts.Pids,
    generic_resources: getListAt(amounts, 'GenericResources').flatMap(({ DiscreteResourceSpec }) => {
      const { Kind, Value } = Object(DiscreteResourceSpec);
      return DiscreteResourceSpec ? [{ discrete_resource_spec: { kind: Kind, value: Value ?? 0 } }] : [];
    }),
  });

const toUpdateConfig = (policy: Json): Json | undefined => {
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

const toRestartPolicy = ({ Condition, Delay, MaxAttempts, Window }: Json): Json =>
  compact({
    condition: Condition,
    delay: toDuration(Delay),
    max_attempts: MaxAttempts || null,
    window: toDuration(Window),
  });

const toDeploy = (spec: Json): Json => {
  const task = getObjectAt(spec, 'TaskTemplate');
  const { Limits, Reservations } = getObjectAt(task, 'Resources');
  const mode = toMode(getObjectAt(spec, 'Mode'));
  const isJob = String(mode.mode).endsWith('-job');
  return compact({
    ...mode,
    endpoint_mode: getObjectAt(spec, 'EndpointSpec').Mode === 'dnsrr' ? 'dnsrr' : null,
    labels: toUserLabels(spec.Labels, imageLabel),
    placement: omitEmptyMap(
      omitEmpty({
        constraints: getListAt(task, 'Placement.Constraints'),
        preferences: getListAt(task, 'Placement.Preferences').map((preference) => ({
          spread: getObjectAt(preference, 'Spread').SpreadDescriptor ?? '',
        })),
        max_replicas_per_node: getObjectAt(task, 'Placement').MaxReplicas,
      }),
    ),
    resources: omitEmptyMap(
      compact({
        limits: Limits && toAmounts(Object(Limits)),
        reservations: Reservations && toAmounts(Object(Reservations)),
      }),
    ),
    restart_policy: task.RestartPolicy && toRestartPolicy(Object(task.RestartPolicy)),
    update_config: isJob ? null : toUpdateConfig(getObjectAt(spec, 'UpdateConfig')),
    rollback_config: toUpdateConfig(getObjectAt(spec, 'RollbackConfig')),
  });
};

const toPort = ({ TargetPort, PublishedPort, Protocol, PublishMode }: Json): Json | string => {
  const protocol = Protocol === 'tcp' ? null : Protocol;
  return PublishMode === 'host' || !PublishedPort || !TargetPort
    ? omitEmpty({ target: TargetPort, published: PublishedPort, protocol, mode: PublishMode })
    : `${PublishedPort}:${TargetPort}${protocol ? `/${protocol}` : ''}`;
};

const toNetworks = (key: string, spec: Json, declarations: Declarations): Json | string[] => {
  // Services created before API 1.25 have their networks outside the task template.
  const current = getListAt(spec, 'TaskTemplate.Networks');
  const attachments = (current.length > 0 ? current : getListAt(spec, 'Networks')).map((attachment) => {
    const aliases = getListAt<string>(attachment, 'Aliases');
    // A deployment appends the service's key to the aliases.
    const index = aliases.lastIndexOf(key);
    const options = compact({
      aliases: [...new Set(aliases.filter((_, other) => other !== index))],
      driver_opts: omitEmptyMap(getObjectAt(attachment, 'DriverOpts')),
    });
    return [declarations.declareNetwork(String(attachment.Target)), options] as const;
  });
  return attachments.some(([, options]) => omitEmptyMap(options))
    ? Object.fromEntries(attachments)
    : attachments.map(([network]) => network);
};

/** @param key the service's name without the stack's prefix */
export const toFileService = (key: string, spec: Json, declarations: Declarations): Json => {
  const { Name, Options } = getObjectAt(spec, 'TaskTemplate.LogDriver');
  return compact({
    image: toImage(spec),
    ...toContainerKeys(getObjectAt(spec, 'TaskTemplate.ContainerSpec'), declarations),
    ports: getListAt(spec, 'EndpointSpec.Ports').map(toPort),
    networks: toNetworks(key, spec, declarations),
    logging: getObjectAt(spec, 'TaskTemplate').LogDriver && compact({ driver: Name, options: Options }),
    deploy: toDeploy(spec),
  });
};
