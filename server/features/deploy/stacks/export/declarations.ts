// Collects the top-level networks, volumes, secrets and configs that the exported services use.
import type { Json } from '../../../../../shared/json.ts';
import type { ConfigSpec, NetworkSpec, VolumeOptions } from '../../../../../shared/service-spec.ts';
import { namespaceLabel, omitEmpty, omitEmptyMap } from '../../../../../stack-file/conversion.ts';
import { compact, toUserLabels } from './fields.ts';

/** `spec` is a network creation request. Without it, the network is external. */
export type ExportedNetwork = { name: string; id: string | null; spec: NetworkSpec | null };
/** `data` is in base64. Without `spec` and `data`, the config is external. */
export type ExportedConfig = {
  name: string;
  spec: ConfigSpec | null;
  data: string | null;
  /** The name of its first version, if a deployment has replaced its value since. */
  baseName?: string;
};
export type ExportedObjects = {
  name: string;
  networks: readonly ExportedNetwork[];
  configs: readonly ExportedConfig[];
};

const sectionNames = ['networks', 'volumes', 'secrets', 'configs'] as const;
type SectionName = (typeof sectionNames)[number];

const external = { external: true };

const toNetworkDeclaration = (spec: NetworkSpec): Json => {
  const { Driver } = spec.IPAM ?? {};
  const config = (spec.IPAM?.Config ?? []).map(({ Subnet }) => ({ subnet: Subnet }));
  return omitEmpty({
    driver: spec.Driver === 'overlay' ? undefined : spec.Driver,
    driver_opts: omitEmptyMap(spec.Options ?? {}),
    attachable: spec.Attachable,
    internal: spec.Internal,
    ipam: omitEmptyMap(compact({ driver: Driver === 'default' ? undefined : Driver, config })),
    labels: toUserLabels(spec.Labels),
  });
};

const toVolumeDeclaration = (options: VolumeOptions): Json => {
  // A volume that a stack declares has labels in each mount.
  if (!omitEmptyMap(options.Labels ?? {}) && options.DriverConfig == null) return external;
  const { Name, Options } = options.DriverConfig ?? {};
  const driverOptions = Options ?? (options.DriverConfig != null && !Name ? {} : undefined);
  return compact({ driver: Name, driver_opts: driverOptions, labels: toUserLabels(options.Labels) });
};

/** Each `declare` function returns the key under which a service refers to the object. */
export const createDeclarations = ({ name: stack, networks, configs }: ExportedObjects) => {
  const sections = new Map(sectionNames.map((section) => [section, new Map<string, Json>()]));
  const keys = new Map<string, string>();
  const attachments = new Map<string, string>();
  const networkByReference = new Map(
    networks.flatMap((network) => [network.name, network.id].map((reference) => [reference, network])),
  );
  const configByName = new Map(configs.map((config) => [config.name, config]));
  const isOwn = (spec?: NetworkSpec | ConfigSpec | null): spec is NonNullable<typeof spec> =>
    spec?.Labels?.[namespaceLabel] === stack;

  const declare = (section: SectionName, name: string, declaration: Json): string => {
    const identity = JSON.stringify([section, name, declaration]);
    const known = keys.get(identity);
    if (known !== undefined) return known;
    const declared = sections.get(section) as Map<string, Json>;
    const shortName = name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
    const base = shortName.replace(/[^\w.-]+/g, '-').replace(/^[^a-z0-9]+|[^a-z0-9]+$/gi, '') || 'unnamed';
    let key = base;
    for (let suffix = 2; declared.has(key); suffix += 1) key = `${base}-${suffix}`;
    const impliedName = declaration.external ? key : `${stack}_${key}`;
    declared.set(key, name === impliedName ? declaration : { name, ...declaration });
    keys.set(identity, key);
    return key;
  };

  return {
    /** @param reference the network's id or name */
    declareNetwork: (reference: string): string => {
      const { name = reference, spec } = networkByReference.get(reference) ?? {};
      return declare('networks', name, isOwn(spec) ? toNetworkDeclaration(spec) : external);
    },
    declareVolume: (name: string, options: VolumeOptions): string =>
      declare('volumes', name, toVolumeDeclaration(options)),
    /** Docker never returns the value of a secret, so the file can only refer to it. */
    declareSecret: (name: string): string => declare('secrets', name, external),
    declareConfig: (name: string): string => {
      const { spec, data, baseName = name } = configByName.get(name) ?? {};
      if (!isOwn(spec) || data == null) return declare('configs', name, external);
      const file = `configs/${name}`;
      attachments.set(file, data);
      const template_driver = spec.Templating?.Name;
      const labels = toUserLabels(spec.Labels);
      return declare('configs', baseName, compact({ file: `./${file}`, template_driver, labels }));
    },
    toSections: (): Partial<Record<SectionName, Record<string, Json>>> =>
      Object.fromEntries(
        [...sections].flatMap(([section, declared]) =>
          declared.size > 0 ? [[section, Object.fromEntries(declared)]] : [],
        ),
      ),
    listAttachments: (): { path: string; content: string }[] =>
      [...attachments].map(([path, content]) => ({ path, content })),
  };
};

export type Declarations = ReturnType<typeof createDeclarations>;
