// Extracts a task's scheduling requirements from a ServiceSpec or a task of Docker's API. All functions are
// pure.
import { getAtPath, type Json } from '../../../shared/json.ts';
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

const asList = (value: unknown): readonly Json[] => (Array.isArray(value) ? value : []);
const asString = (value: unknown): string => (typeof value === 'string' ? value : '');
const asNumber = (value: unknown): number => (typeof value === 'number' ? value : 0);

type Port = { published: number | null; protocol: string; mode: string };

/** Returns the ports that a task occupies on its node. */
export const getHostPorts = (ports: readonly Port[]): string[] =>
  ports.flatMap(({ published, protocol, mode }) =>
    mode === 'host' && published ? [`${published}/${protocol}`] : [],
  );

const getRequiredPlugins = (template: Json): string[] => {
  const drivers = asList(getAtPath(template, 'ContainerSpec.Mounts')).map(({ Type, VolumeOptions }) =>
    Type === 'volume' ? asString(getAtPath(VolumeOptions, 'DriverConfig.Name')) : '',
  );
  const log = asString(getAtPath(template, 'LogDriver.Name'));
  return [
    ...drivers.filter((name) => name !== '' && name !== 'local').map((name) => `Volume/${name}`),
    ...(log === '' || log === 'none' ? [] : [`Log/${log}`]),
  ];
};

/**
 * @param template the `TaskTemplate` of a ServiceSpec, or the `Spec` of a task.
 * @param ports the service's ports, which tasks do not carry.
 */
export const getTaskRequirements = (template: Json, ports: readonly Port[]): TaskRequirements => {
  const reserved = getAtPath(template, 'Resources.Reservations');
  return {
    constraints: asList(getAtPath(template, 'Placement.Constraints')).map(String),
    platforms: asList(getAtPath(template, 'Placement.Platforms')).map(({ Architecture, OS }) => ({
      architecture: asString(Architecture),
      os: asString(OS),
    })),
    maxReplicas: asNumber(getAtPath(template, 'Placement.MaxReplicas')),
    nanoCpus: asNumber(getAtPath(reserved, 'NanoCPUs')),
    memoryBytes: asNumber(getAtPath(reserved, 'MemoryBytes')),
    generic: countGenericResources(getAtPath(reserved, 'GenericResources')),
    plugins: getRequiredPlugins(template),
    hostPorts: getHostPorts(ports),
  };
};
