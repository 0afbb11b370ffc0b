// Several stack files as one, as docker merges them, losses included.
// https://github.com/docker/cli/blob/master/cli/compose/loader/merge.go
import { isObject } from '../shared/json.ts';
import type { StackFile } from './file-shape.ts';
import type { Service } from './service-shape.ts';
import type { Path } from './value.ts';

type Warn = (path: Path, message: string) => void;
type Parts = Record<string, unknown>;
type Rule = (before: unknown, after: unknown, at: Path, warn: Warn) => unknown;

const isEmpty = (value: unknown): boolean =>
  value == null ||
  value === '' ||
  value === 0 ||
  value === false ||
  (Array.isArray(value) && value.length === 0);

const later: Rule = (_, after) => after;
const laterUnlessEmpty: Rule = (before, after) => (isEmpty(after) ? before : after);
/** By name; each is replaced as a whole. */
const byName: Rule = (before, after) => ({ ...(before as Parts), ...(after as Parts) });

/** A list whose entries are the same by one of their fields, which also sorts them. */
const keyed =
  (key: string): Rule =>
  (before, after, at, warn) => {
    if (isEmpty(before)) return after;
    const all = [...(before as Parts[]), ...(after as Parts[])];
    const entries = new Map(all.map((entry) => [entry[key] ?? (key === 'published' ? 0 : ''), entry]));
    const lost = (list: unknown): number =>
      (list as Parts[]).length - new Set((list as Parts[]).map((entry) => entry[key] ?? 0)).size;
    if (lost(before) + lost(after) > 0) {
      const of = key === 'published' ? 'published port; those without one count as the same' : key;
      warn(
        at,
        `docker keeps only one entry for each ${of}, because several files have this service: ${all.length - entries.size} lost`,
      );
    }
    return [...entries]
      .sort(([a], [b]) => ((a as string) < (b as string) ? -1 : 1))
      .map(([, entry]) => entry);
  };

const logging: Rule = (before, after, at, warn) => {
  const [old, own] = [before, after] as Service['logging'][];
  if (old?.driver && own?.driver && old.driver !== own.driver) return own;
  const driver = old?.driver || own?.driver;
  if (!old?.options && own?.options)
    warn(at, 'docker drops these options, because the earlier file has none');
  return { ...(driver && { driver }), ...(old?.options && { options: { ...old.options, ...own?.options } }) };
};

const networks: Rule = (before, after, at, warn) => {
  const merged = { ...(before as NonNullable<Service['networks']>) };
  for (const [name, own] of Object.entries(after as NonNullable<Service['networks']>)) {
    const old = merged[name];
    if (!old) merged[name] = own;
    else if (own) {
      const { aliases: _, ...rest } = old;
      if (own.driver_opts)
        warn([...at, name, 'driver_opts'], 'docker drops these, because an earlier file has this network');
      merged[name] = {
        ...rest,
        ...(own.aliases && { aliases: own.aliases }),
        ...(own.ipv4_address && { ipv4_address: own.ipv4_address }),
        ...(own.ipv6_address && { ipv6_address: own.ipv6_address }),
      };
    }
  }
  return merged;
};

const environment: Rule = (before, after) =>
  byName(
    before,
    Object.fromEntries(
      Object.entries(after as Parts).filter(([key, value]) => value || !Object.hasOwn(before as Parts, key)),
    ),
    [],
    () => undefined,
  );

/** By name of the property, wherever it is; all others by their kind. */
const rules: Record<string, Rule> = {
  command: laterUnlessEmpty,
  entrypoint: laterUnlessEmpty,
  environment,
  labels: byName,
  logging,
  max_attempts: later,
  networks,
  parallelism: later,
  ports: keyed('published'),
  replicas: later,
  retries: later,
  configs: keyed('source'),
  secrets: keyed('source'),
  sysctls: byName,
  ulimits: byName,
  volumes: keyed('target'),
};

const mergeValue: Rule = (before, after, at, warn) => {
  if (before === undefined) return after;
  if (Array.isArray(before) && Array.isArray(after)) return [...before, ...after];
  if (!isObject(before) || !isObject(after)) return laterUnlessEmpty(before, after, at, warn);
  const merged: Parts = { ...before };
  for (const [key, value] of Object.entries(after)) {
    const rule = (Object.hasOwn(rules, key) ? rules[key] : undefined) ?? mergeValue;
    merged[key] = merged[key] === undefined ? value : rule(merged[key], value, [...at, key], warn);
  }
  return merged;
};

/** docker goes through these lists also where only the earlier file has them. */
const withLists = (service: Service): Service => ({
  ports: [],
  volumes: [],
  secrets: [],
  configs: [],
  ...service,
});

export const merge = (before: StackFile, after: StackFile, warn: Warn): StackFile => {
  const services = { ...before.services };
  for (const [name, service] of Object.entries(after.services ?? {})) {
    const old = services[name];
    services[name] = old
      ? (mergeValue(old, withLists(service), ['services', name], warn) as Service)
      : service;
  }
  return {
    ...before,
    services,
    networks: { ...before.networks, ...after.networks },
    volumes: { ...before.volumes, ...after.volumes },
    secrets: { ...before.secrets, ...after.secrets },
    configs: { ...before.configs, ...after.configs },
  };
};
