// Merges stack files as Docker does, including the cases where it loses data.
// https://github.com/docker/cli/blob/master/cli/compose/loader/merge.go
import { isObject } from '../shared/json.ts';
import type { StackFile } from './file-schema.ts';
import type { Service } from './service-schema.ts';
import type { Path } from './value.ts';

type Warn = (path: Path, message: string) => void;
type Fields = Record<string, unknown>;
type MergeRule = (base: unknown, override: unknown, path: Path, warn: Warn) => unknown;

const isEmpty = (value: unknown): boolean =>
  value == null ||
  value === '' ||
  value === 0 ||
  value === false ||
  (Array.isArray(value) && value.length === 0);

const replaceValue: MergeRule = (_, override) => override;
const replaceUnlessEmpty: MergeRule = (base, override) => (isEmpty(override) ? base : override);
/** Merges two mappings by key. Each entry is replaced as a whole. */
const mergeByName: MergeRule = (base, override) => ({ ...(base as Fields), ...(override as Fields) });

/** Merges lists whose entries are identified by one field, and sorts them by it. */
const mergeByKey =
  (key: string): MergeRule =>
  (base, override, path, warn) => {
    if (isEmpty(base)) return override;
    const all = [...(base as Fields[]), ...(override as Fields[])];
    const entries = new Map(all.map((entry) => [entry[key] ?? (key === 'published' ? 0 : ''), entry]));
    const countDuplicates = (list: unknown): number =>
      (list as Fields[]).length - new Set((list as Fields[]).map((entry) => entry[key] ?? 0)).size;
    if (countDuplicates(base) + countDuplicates(override) > 0) {
      const keyLabel = key === 'published' ? 'published port; those without one count as the same' : key;
      warn(
        path,
        `docker keeps only one entry for each ${keyLabel}, because several files have this service: ${all.length - entries.size} lost`,
      );
    }
    return [...entries]
      .sort(([a], [b]) => ((a as string) < (b as string) ? -1 : 1))
      .map(([, entry]) => entry);
  };

const mergeLogging: MergeRule = (base, override, path, warn) => {
  const [previous, next] = [base, override] as Service['logging'][];
  if (previous?.driver && next?.driver && previous.driver !== next.driver) return next;
  const driver = previous?.driver || next?.driver;
  if (!previous?.options && next?.options)
    warn(path, 'docker drops these options, because the earlier file has none');
  return {
    ...(driver && { driver }),
    ...(previous?.options && { options: { ...previous.options, ...next?.options } }),
  };
};

const mergeNetworks: MergeRule = (base, override, path, warn) => {
  const merged = { ...(base as NonNullable<Service['networks']>) };
  for (const [name, next] of Object.entries(override as NonNullable<Service['networks']>)) {
    const previous = merged[name];
    if (!previous) merged[name] = next;
    else if (next) {
      const { aliases: _, ...rest } = previous;
      if (next.driver_opts)
        warn([...path, name, 'driver_opts'], 'docker drops these, because an earlier file has this network');
      merged[name] = {
        ...rest,
        ...(next.aliases && { aliases: next.aliases }),
        ...(next.ipv4_address && { ipv4_address: next.ipv4_address }),
        ...(next.ipv6_address && { ipv6_address: next.ipv6_address }),
      };
    }
  }
  return merged;
};

const mergeEnvironment: MergeRule = (base, override) =>
  mergeByName(
    base,
    Object.fromEntries(
      Object.entries(override as Fields).filter(
        ([key, value]) => value || !Object.hasOwn(base as Fields, key),
      ),
    ),
    [],
    () => undefined,
  );

/** The rules by property name, at any depth. Other properties are merged by their type. */
const mergeRules: Record<string, MergeRule> = {
  command: replaceUnlessEmpty,
  entrypoint: replaceUnlessEmpty,
  environment: mergeEnvironment,
  labels: mergeByName,
  logging: mergeLogging,
  max_attempts: replaceValue,
  networks: mergeNetworks,
  parallelism: replaceValue,
  ports: mergeByKey('published'),
  replicas: replaceValue,
  retries: replaceValue,
  configs: mergeByKey('source'),
  secrets: mergeByKey('source'),
  sysctls: mergeByName,
  ulimits: mergeByName,
  volumes: mergeByKey('target'),
};

const mergeValue: MergeRule = (base, override, path, warn) => {
  if (base === undefined) return override;
  if (Array.isArray(base) && Array.isArray(override)) return [...base, ...override];
  if (!isObject(base) || !isObject(override)) return replaceUnlessEmpty(base, override, path, warn);
  const merged: Fields = { ...base };
  for (const [key, value] of Object.entries(override)) {
    const rule = (Object.hasOwn(mergeRules, key) ? mergeRules[key] : undefined) ?? mergeValue;
    merged[key] = merged[key] === undefined ? value : rule(merged[key], value, [...path, key], warn);
  }
  return merged;
};

/** Docker also deduplicates and sorts these lists when only the earlier file has them. */
const withEmptyLists = (service: Service): Service => ({
  ports: [],
  volumes: [],
  secrets: [],
  configs: [],
  ...service,
});

export const mergeStackFiles = (base: StackFile, override: StackFile, warn: Warn): StackFile => {
  const services = { ...base.services };
  for (const [name, service] of Object.entries(override.services ?? {})) {
    const previous = services[name];
    services[name] = previous
      ? (mergeValue(previous, withEmptyLists(service), ['services', name], warn) as Service)
      : service;
  }
  return {
    ...base,
    services,
    networks: { ...base.networks, ...override.networks },
    volumes: { ...base.volumes, ...override.volumes },
    secrets: { ...base.secrets, ...override.secrets },
    configs: { ...base.configs, ...override.configs },
  };
};
