// Rewrites the output of `docker compose config` into the stack file format, which Docker itself does not do.
// https://github.com/compose-spec/compose-spec/blob/main/spec.md
import { formatScalar } from './scalar.ts';
import { parseSize } from './string-formats.ts';
import type { Path, YamlValue } from './value.ts';

type Mapping = Map<string, YamlValue>;
type Warn = (path: Path, message: string) => void;

/** Calls `visit` for each mapping at the pattern, in which * stands for every key or index. */
const visitMappings = (
  root: Mapping,
  pattern: string,
  visit: (mapping: Mapping, path: Path) => void,
): void => {
  const descend = (value: YamlValue | undefined, [segment, ...rest]: string[], path: Path): void => {
    if (segment === undefined) {
      if (value instanceof Map) visit(value, path);
    } else if (segment !== '*') {
      if (value instanceof Map) descend(value.get(segment), rest, [...path, segment]);
    } else if (value instanceof Map || Array.isArray(value))
      for (const [key, item] of value.entries()) descend(item, rest, [...path, key]);
  };
  descend(root, pattern === '' ? [] : pattern.split('.'), []);
};

const ignored = (keys: string, advice = ''): Record<string, string> =>
  Object.fromEntries(keys.split(/\s+/).map((key) => [key, advice]));

/**
 * The keys that only Compose knows, with advice. Keys whose loss would lose data, such as `volumes_from`, are not
 * listed and stay errors.
 */
const composeOnlyKeys: Record<string, Record<string, string>> = {
  '': {
    name: 'the stack gets the name that you deploy it with, and each name: below stays as it is',
    models: '',
  },
  'services.*': {
    ...ignored(`annotations attach blkio_config cgroup cpu_count cpu_percent cpu_period cpu_rt_period
      cpu_rt_runtime develop device_cgroup_rules dns_opt group_add label_file mem_swappiness models
      oom_kill_disable platform post_start pre_stop pull_policy pull_refresh_after runtime storage_opt
      use_api_socket uts`),
    ...ignored('cpus cpu_quota cpu_shares cpuset', 'use deploy.resources.limits.cpus'),
    ...ignored('mem_limit memswap_limit', 'use deploy.resources.limits.memory'),
    mem_reservation: 'use deploy.resources.reservations.memory',
    pids_limit: 'use deploy.resources.limits.pids',
    gpus: 'use deploy.resources.reservations.generic_resources',
    scale: 'use deploy.replicas',
    profiles: 'the service is always deployed',
  },
  'services.*.ports.*': {
    ...ignored('name app_protocol'),
    host_ip: 'the port is open on all addresses',
  },
  'services.*.networks.*': ignored('priority gw_priority link_local_ips mac_address interface_name'),
  'services.*.volumes.*': ignored('image'),
  'services.*.volumes.*.bind': {
    ...ignored('selinux recursive'),
    create_host_path: 'create the folder on every node that can run the service',
  },
  'services.*.volumes.*.tmpfs': ignored('mode'),
  'services.*.deploy.resources.limits': ignored('devices'),
  'services.*.deploy.resources.reservations': { pids: '', devices: 'use generic_resources' },
  'networks.*': ignored('enable_ipv4 enable_ipv6'),
  'networks.*.ipam': ignored('options'),
  'networks.*.ipam.config.*': ignored('gateway ip_range aux_addresses'),
};

/**
 * Removes the keys that Swarm has no use for, with a warning for each. Only a Compose project has a top-level
 * `name`; in any other file these keys are errors, as with Docker.
 */
export const removeComposeOnlyKeys = (root: Mapping, warn: Warn): void => {
  if (typeof root.get('name') !== 'string') return;
  for (const [pattern, adviceByKey] of Object.entries(composeOnlyKeys))
    visitMappings(root, pattern, (mapping, path) => {
      for (const key of [...mapping.keys()]) {
        if (!Object.hasOwn(adviceByKey, key)) continue;
        mapping.delete(key);
        warn([...path, key], ['is ignored in a swarm', adviceByKey[key]].filter(Boolean).join('; '));
      }
    });
};

/** Each function returns a value that it does not recognize unchanged, so that the schema reports it. */
type Convert = (value: YamlValue) => YamlValue;

const fromDigits: Convert = (value) =>
  typeof value === 'string' && /^\d{1,5}$/.test(value) ? BigInt(value) : value;
const fromOctal: Convert = (value) =>
  typeof value === 'string' && /^(?:0o)?[0-7]{1,6}$/.test(value)
    ? BigInt(`0o${value.replace('0o', '')}`)
    : value;
const fromSize: Convert = (value) => {
  try {
    return typeof value === 'string' ? BigInt(parseSize(value)) : value;
  } catch {
    return value;
  }
};
const fromNumber: Convert = (value) =>
  typeof value === 'number' || typeof value === 'bigint' ? formatScalar(value) : value;
const fromNull: Convert = (value) => value ?? [];

/** Only the short form of a stack file can publish a range of ports. */
const toPortRange: Convert = (port) => {
  if (!(port instanceof Map)) return port;
  const { published, target, protocol = 'tcp', mode = 'ingress', ...others } = Object.fromEntries(port);
  const isRange = typeof published === 'string' && /^\d+-\d+$/.test(published);
  return isRange && mode === 'ingress' && typeof target === 'bigint' && Object.keys(others).length === 0
    ? `${published}:${target}/${String(protocol)}`
    : port;
};
const mapItems =
  (convert: Convert): Convert =>
  (value) => {
    // The list changes in place, because its lines are recorded by identity.
    if (Array.isArray(value)) for (const [index, item] of value.entries()) value[index] = convert(item);
    return value;
  };

const composeValues: Record<string, Record<string, Convert>> = {
  'services.*': {
    command: fromNull,
    entrypoint: fromNull,
    depends_on: (value) => (value instanceof Map ? [...value.keys()] : value),
    devices: mapItems((device) =>
      device instanceof Map ? `${device.get('source')}:${device.get('target')}` : device,
    ),
    ports: mapItems(toPortRange),
  },
  'services.*.ports.*': { published: fromDigits },
  'services.*.secrets.*': { mode: fromOctal },
  'services.*.configs.*': { mode: fromOctal },
  'services.*.volumes.*.tmpfs': { size: fromSize },
  'services.*.deploy.resources.*': { cpus: fromNumber },
};

/** Converts the values that Compose writes in another form than a stack file. Their meaning stays the same. */
export const convertComposeValues = (root: Mapping): void => {
  for (const [pattern, converters] of Object.entries(composeValues))
    visitMappings(root, pattern, (mapping) => {
      for (const [key, convert] of Object.entries(converters)) {
        const value = mapping.get(key);
        if (value !== undefined) mapping.set(key, convert(value));
      }
    });
};
