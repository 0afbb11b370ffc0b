import type { TaskSpec } from '../../../shared/service-spec.ts';
import { countGenericResources, type GenericResources } from '../clusters/observe/generic-resources.ts';

export type TaskRequirements = {
  constraints: readonly string[];
  platforms: readonly { architecture: string; os: string }[];
  /** The limit per node. 0 means unlimited. */
  maxReplicas: number;
  /** Reservations, never limits. */
  nanoCpus: number;
  memoryBytes: number;
  generic?: GenericResources;
  /** The drivers that a node must have, such as `Volume/rexray` or `Log/fluentd`. */
  plugins?: readonly string[];
  /** The ports that are published on the node itself, such as `8080/tcp`. */
  hostPorts?: readonly string[];
};

const asString = (value: unknown): string => (typeof value === 'string' ? value : '');
const asNumber = (value: unknown): number => (typeof value === 'number' ? value : 0);

type Port = { published: number | null; protocol: string; mode: string };

/** Returns the ports that a task occupies on its node. */
export const getHostPorts = (ports: readonly Port[]): string[] =>
  ports.flatMap(({ published, protocol, mode }) =>
    mode === 'host' && published ? [`${published}/${protocol}`] : [],
  );

const getRequiredPlugins = (template: TaskSpec): string[] => {
  const drivers = (template.ContainerSpec?.Mounts ?? []).map(({ Type, VolumeOptions }) =>
    Type === 'volume' ? asString(VolumeOptions?.DriverConfig?.Name) : '',
  );
  const log = asString(template.LogDriver?.Name);
  return [
    ...drivers.filter((name) => name !== '' && name !== 'local').map((name) => `Volume/${name}`),
    ...(log === '' || log === 'none' ? [] : [`Log/${log}`]),
  ];
};

/**
 * @param template the `TaskTemplate` of a ServiceSpec, or the `Spec` of a task.
 * @param ports the service's ports, which tasks do not carry.
 */
export const getTaskRequirements = (template: TaskSpec, ports: readonly Port[]): TaskRequirements => {
  const reserved = template.Resources?.Reservations;
  return {
    constraints: (template.Placement?.Constraints ?? []).map(String),
    platforms: (template.Placement?.Platforms ?? []).map(({ Architecture, OS }) => ({
      architecture: asString(Architecture),
      os: asString(OS),
    })),
    maxReplicas: asNumber(template.Placement?.MaxReplicas),
    nanoCpus: asNumber(reserved?.NanoCPUs),
    memoryBytes: asNumber(reserved?.MemoryBytes),
    generic: countGenericResources(reserved?.GenericResources),
    plugins: getRequiredPlugins(template),
    hostPorts: getHostPorts(ports),
  };
};
