// What the scheduler looks at of a task, taken from a ServiceSpec or from a task of Docker's API. Pure.
import { getAtPath, type Json } from '../../../shared/json.ts';
import { countGenericResources, type GenericResources } from '../clusters/observe/generic-resources.ts';

export type Needs = {
  constraints: readonly string[];
  platforms: readonly { architecture: string; os: string }[];
  /** Of one node; 0: any number. */
  maxReplicas: number;
  /** Reservations, never limits. */
  nanoCpus: number;
  memoryBytes: number;
  generic?: GenericResources;
  /** `Volume/rexray`, `Log/fluentd`: drivers that a node must have. */
  plugins?: readonly string[];
  /** `8080/tcp`: published on the node itself. */
  hostPorts?: readonly string[];
};

const list = (value: unknown): readonly Json[] => (Array.isArray(value) ? value : []);
const text = (value: unknown): string => (typeof value === 'string' ? value : '');
const number = (value: unknown): number => (typeof value === 'number' ? value : 0);

type Port = { published: number | null; protocol: string; mode: string };

/** Those that a task takes on its node itself. */
export const hostPortsOf = (ports: readonly Port[]): string[] =>
  ports.flatMap(({ published, protocol, mode }) =>
    mode === 'host' && published ? [`${published}/${protocol}`] : [],
  );

const pluginsOf = (template: Json): string[] => {
  const drivers = list(getAtPath(template, 'ContainerSpec.Mounts')).map(({ Type, VolumeOptions }) =>
    Type === 'volume' ? text(getAtPath(VolumeOptions, 'DriverConfig.Name')) : '',
  );
  const log = text(getAtPath(template, 'LogDriver.Name'));
  return [
    ...drivers.filter((name) => name !== '' && name !== 'local').map((name) => `Volume/${name}`),
    ...(log === '' || log === 'none' ? [] : [`Log/${log}`]),
  ];
};

/**
 * @param template `TaskTemplate` of a ServiceSpec, or `Spec` of a task
 * @param ports of the service: tasks do not have them
 */
export const needsOf = (template: Json, ports: readonly Port[]): Needs => {
  const reserved = getAtPath(template, 'Resources.Reservations');
  return {
    constraints: list(getAtPath(template, 'Placement.Constraints')).map(String),
    platforms: list(getAtPath(template, 'Placement.Platforms')).map(({ Architecture, OS }) => ({
      architecture: text(Architecture),
      os: text(OS),
    })),
    maxReplicas: number(getAtPath(template, 'Placement.MaxReplicas')),
    nanoCpus: number(getAtPath(reserved, 'NanoCPUs')),
    memoryBytes: number(getAtPath(reserved, 'MemoryBytes')),
    generic: countGenericResources(getAtPath(reserved, 'GenericResources')),
    plugins: pluginsOf(template),
    hostPorts: hostPortsOf(ports),
  };
};
