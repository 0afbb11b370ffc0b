// The state that an impact is computed from, and its conversion from Docker's specs. All functions are pure.

import type { WorkloadService } from '../../../../protocol/results/workload.ts';
import type { RestartPolicy, ServiceSpec } from '../../../../shared/service-spec.ts';
import type { AnonymousData, ServiceImpact } from '../../../operations/service-impact.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { PlacedTask } from '../../tasks/placement.ts';
import { getTaskRequirements, type TaskRequirements } from '../../tasks/task-requirements.ts';
import { classifyMounts, disposableLabel, type HostResources, type StorageMount } from './local-data.ts';

export type ImpactService = TaskRequirements & {
  id: string;
  name: string;
  mode: ServiceImpact['mode'];
  /** The number of replicas in the spec of a replicated service. */
  slotCount?: number | undefined;
  /** Null if the spec could not be read. */
  image: string | null;
  mounts: readonly StorageMount[];
  /** The sources of its CSI mounts. Their topology and sharing limit where and when a task starts. */
  clusterVolumes: readonly string[];
  /** The value of its `disposableLabel`. */
  disposable?: string | undefined;
  hasPreferences: boolean;
  /** LIMITED: Docker stops replacing a task after a number of attempts, which it does not reveal. */
  restarts: 'ALWAYS' | 'LIMITED' | 'NEVER';
  isStartFirst: boolean;
  /** How many tasks an update replaces at a time. 0 means all. */
  parallelism: number;
};

/** A task that runs, or that Swarm is going to start. */
export type ImpactTask = PlacedTask & { slot: number | null };

/** Returns the hosts of a pin that would keep the service with its data, or null if it cannot have one. */
export type FindPinHosts = (serviceId: string) => string[] | null;

export type ImpactState = {
  nodes: readonly NodeObservation[];
  services: readonly ImpactService[];
  tasks: readonly ImpactTask[];
  /** By node id. A node is missing if its agent did not report. */
  resources: ReadonlyMap<string, HostResources>;
  /** The anonymous volumes of running tasks that may hold data, by service id. */
  anonymousData?: ReadonlyMap<string, readonly AnonymousData[]>;
  findPinHosts?: FindPinHosts;
  /** What could not be read for the whole cluster. */
  unchecked: readonly string[];
  /** The specs could not be read, so the services lack their mounts. */
  hasUnknownMounts?: boolean;
};

const toMode = (keys: readonly string[]): ImpactService['mode'] => {
  if (keys.includes('GlobalJob')) return 'GLOBAL_JOB';
  if (keys.includes('ReplicatedJob')) return 'REPLICATED_JOB';
  return keys.includes('Global') ? 'GLOBAL' : 'REPLICATED';
};

const getRestarts = (policy: RestartPolicy): ImpactService['restarts'] => {
  if (policy.Condition === 'none') return 'NEVER';
  return policy.MaxAttempts && !policy.Window ? 'LIMITED' : 'ALWAYS';
};

export const toImpactService = (id: string, spec: ServiceSpec): ImpactService => {
  const template = spec.TaskTemplate ?? {};
  const ports = (spec.EndpointSpec?.Ports ?? []).map((port) => ({
    published: Number(port.PublishedPort ?? 0),
    protocol: String(port.Protocol ?? 'tcp'),
    mode: String(port.PublishMode ?? 'ingress'),
  }));
  const mounts = template.ContainerSpec?.Mounts ?? [];
  return {
    ...getTaskRequirements(template, ports),
    id,
    name: String(spec.Name),
    mode: toMode(Object.entries(spec.Mode ?? {}).flatMap(([key, value]) => (value == null ? [] : [key]))),
    slotCount: spec.Mode?.Replicated ? Number(spec.Mode.Replicated.Replicas ?? 1) : undefined,
    image: template.ContainerSpec?.Image ?? null,
    mounts: classifyMounts(mounts, spec.Labels, template.ContainerSpec?.Image),
    clusterVolumes: mounts.flatMap(({ Type, Source }) =>
      Type?.toLowerCase() === 'cluster' && Source ? [Source] : [],
    ),
    disposable: spec.Labels?.[disposableLabel],
    hasPreferences: (template.Placement?.Preferences ?? []).length > 0,
    restarts: getRestarts(template.RestartPolicy ?? {}),
    isStartFirst: spec.UpdateConfig?.Order === 'start-first',
    parallelism: spec.UpdateConfig == null ? 1 : Number(spec.UpdateConfig?.Parallelism ?? 0),
  };
};

/** For a service of which only the placement is known, because no agent may read its spec. */
export const toPartialImpactService = ({ modes, ...service }: WorkloadService): ImpactService => ({
  ...service,
  mode: toMode(modes),
  image: null,
  mounts: [],
  clusterVolumes: [],
  hasPreferences: false,
  restarts: 'ALWAYS',
  isStartFirst: false,
  parallelism: 1,
});

/** A global service runs one task per node, so its tasks stop and start but never move. */
export const isGlobal = ({ mode }: Pick<ImpactService, 'mode'>): boolean => mode.startsWith('GLOBAL');
