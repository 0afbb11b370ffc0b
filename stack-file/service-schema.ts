// The schema of a service in a stack file. It combines Docker's schemas 3.0 to 3.13 and normalizes each
// field. https://github.com/docker/cli/blob/master/cli/compose/schema/data/config_schema_v3.13.json

import { type Port, parsePorts } from './port.ts';
import { formatScalar } from './scalar.ts';
import {
  boolean,
  either,
  type Infer,
  integer,
  list,
  mapping,
  number,
  object,
  parsedString,
  type Schema,
  since,
  string,
  toPlainValue,
  transform,
} from './schema.ts';
import { parseDuration, parseSize, splitShellWords } from './string-formats.ts';
import type { YamlValue } from './value.ts';
import { parseVolume, type ServiceVolume } from './volume.ts';

const duration = parsedString(parseDuration);
const size = parsedString(parseSize);
const singleString = transform(string, (text) => [text]);
const uniqueStrings = list(string, { unique: true });
const stringOrList = either(singleString, uniqueStrings);
const command = either(parsedString(splitShellWords), list(string));
export const nullSchema: Schema<null> = { kinds: { null: () => null } };

const scalar: Schema<string> = {
  kinds: {
    string: (value) => value,
    integer: formatScalar,
    number: formatScalar,
    date: (value, path, { warn }) => {
      warn(path, 'docker reads this as a date and rewrites it with a time and a zone; put it in quotes');
      return formatScalar(value);
    },
  },
};
/**
 * Accepts a mapping or a list of `key=value`. An item without = has no value, and the last item with a name
 * wins.
 */
const keyValues = <Missing>(missing: Missing): Schema<Record<string, string | Missing>> =>
  either(
    mapping<string | Missing>(
      either(
        scalar,
        transform(nullSchema, () => missing),
      ),
    ),
    transform(uniqueStrings, (items) =>
      Object.fromEntries(
        items.map((item) => {
          const separatorIndex = item.indexOf('=');
          return separatorIndex === -1
            ? [item, missing]
            : [item.slice(0, separatorIndex), item.slice(separatorIndex + 1)];
        }),
      ),
    ),
  );
export const labelsSchema = keyValues('');
const environment = keyValues(null);
export const optionsSchema = mapping(scalar);

/** Produces `name:address` entries. A mapping is sorted, while a list retains its order. */
const hosts: Schema<string[]> = transform(
  either(
    transform(mapping<string | null>(either(scalar, nullSchema)), (entries) =>
      Object.entries(entries)
        .flatMap(([name, address]) => (address === null ? [] : [`${name}:${address}`]))
        .sort(),
    ),
    transform(uniqueStrings, (items) =>
      items.flatMap((item) => (/[=:]/.test(item) ? [item.replace(item.includes('=') ? '=' : ':', ':')] : [])),
    ),
  ),
  (entries) =>
    entries.map((item) => (item.endsWith(']') ? item.replace(/^(.*?):\[(.+)\]$/s, '$1:$2') : item)),
);

const ports: Schema<Port[]> = {
  kinds: {
    list: (values, path, context) => {
      const parseShortForm = (value: string | number, itemPath: typeof path): Port[] => {
        try {
          const { ports: parsed, address } = parsePorts(String(value), (count) =>
            context.budget.spend('ports', count),
          );
          if (address !== null)
            context.warn(
              itemPath,
              `docker ignores the address ${address}: the port is open on all addresses of every node`,
            );
          return parsed;
        } catch (error) {
          context.report(itemPath, (error as Error).message);
          return [];
        }
      };
      const longForm = object({ mode: string, target: integer, published: integer, protocol: string });
      const item: Schema<Port[]> = {
        kinds: {
          string: parseShortForm,
          number: parseShortForm,
          mapping: (value, itemPath, itemContext) => {
            if (itemContext.version < 2)
              itemContext.report(itemPath, 'the long form needs version "3.2" or later');
            return [longForm.kinds.mapping?.(value, itemPath, itemContext) as Port];
          },
        },
      };
      return list(item, { unique: true }).kinds.list?.(values, path, context).flat() ?? [];
    },
  },
};

const volume: Schema<ServiceVolume> = either(
  {
    kinds: {
      string: (value, path, { report, warn }) => {
        try {
          const { volume: parsed, warnings } = parseVolume(value);
          for (const message of warnings) warn(path, message);
          return parsed;
        } catch (error) {
          report(path, (error as Error).message);
          return {};
        }
      },
    },
  },
  object(
    {
      type: string,
      source: string,
      target: string,
      read_only: boolean,
      consistency: string,
      bind: object({ propagation: string }, { extra: 'drop' }),
      volume: object({ nocopy: boolean, subpath: string }, { extra: 'drop' }),
      tmpfs: since(6, object({ size: integer }, { extra: 'drop' })),
    },
    { required: ['type'] },
  ),
);

const fileReference = either(
  transform(string, (source): FileReference => ({ source })),
  object({ source: string, target: string, uid: string, gid: string, mode: number }, { extra: 'drop' }),
);
export type FileReference = { source?: string; target?: string; uid?: string; gid?: string; mode?: number };

const attachment = either(
  object({
    aliases: uniqueStrings,
    driver_opts: since(13, optionsSchema),
    ipv4_address: string,
    ipv6_address: string,
  }),
  nullSchema,
);
export type NetworkAttachment = Infer<typeof attachment>;

const ulimit: Schema<Ulimit> = either(
  transform(integer, (single): Ulimit => ({ single })),
  object({ hard: integer, soft: integer }, { required: ['hard', 'soft'] }),
);
type Ulimit = { single?: number; hard?: number; soft?: number };

const order = parsedString((text) => {
  if (text !== 'start-first' && text !== 'stop-first') throw new Error('must be start-first or stop-first');
  return text;
});
const updateConfig = object({
  parallelism: integer,
  delay: duration,
  failure_action: string,
  monitor: duration,
  max_failure_ratio: number,
  order: since(4, order),
});

const deploy = object({
  mode: string,
  endpoint_mode: since(2, string),
  replicas: integer,
  labels: labelsSchema,
  rollback_config: since(7, updateConfig),
  update_config: updateConfig,
  resources: object({
    limits: object({ cpus: string, memory: size, pids: since(9, integer) }),
    reservations: object({
      cpus: string,
      memory: size,
      generic_resources: since(
        5,
        list(object({ discrete_resource_spec: object({ kind: string, value: number }) })),
      ),
    }),
  }),
  restart_policy: object({ condition: string, delay: duration, max_attempts: integer, window: duration }),
  placement: object({
    constraints: list(string),
    preferences: since(3, list(object({ spread: string }))),
    max_replicas_per_node: since(8, integer),
  }),
});

export const serviceSchema = object(
  {
    build: {
      kinds: { string: (context) => ({ context }), mapping: (value) => toPlainValue(value as YamlValue) },
    } as Schema<unknown>,
    cap_add: uniqueStrings,
    cap_drop: uniqueStrings,
    cgroupns_mode: since(9, string),
    cgroup_parent: string,
    command,
    configs: since(3, list(fileReference)),
    container_name: string,
    credential_spec: since(3, object({ config: since(8, string), file: string, registry: string })),
    depends_on: uniqueStrings,
    deploy: either(
      deploy,
      transform(nullSchema, (): Infer<typeof deploy> => ({})),
    ),
    devices: uniqueStrings,
    dns: stringOrList,
    dns_search: stringOrList,
    domainname: string,
    entrypoint: command,
    env_file: stringOrList,
    environment,
    expose: list(scalar, { unique: true }),
    external_links: uniqueStrings,
    extra_hosts: hosts,
    healthcheck: object({
      disable: boolean,
      interval: duration,
      retries: transform(number, Math.trunc),
      test: either(
        transform(string, (text) => ['CMD-SHELL', text]),
        list(string),
      ),
      timeout: duration,
      start_period: since(4, duration),
      start_interval: since(12, duration),
    }),
    hostname: string,
    image: string,
    init: since(7, boolean),
    ipc: string,
    isolation: since(5, string),
    labels: labelsSchema,
    links: uniqueStrings,
    logging: object({
      driver: string,
      options: mapping(
        either(
          scalar,
          transform(nullSchema, () => ''),
        ),
      ),
    }),
    mac_address: string,
    network_mode: string,
    networks: either(
      transform(
        uniqueStrings,
        (names): Record<string, NetworkAttachment> => Object.fromEntries(names.map((name) => [name, null])),
      ),
      mapping(attachment, /^[\w.-]+$/),
    ),
    oom_score_adj: since(
      13,
      transform(integer, () => undefined),
    ),
    pid: either(
      string,
      transform(nullSchema, () => ''),
    ),
    ports,
    privileged: boolean,
    read_only: boolean,
    restart: string,
    secrets: since(1, list(fileReference)),
    security_opt: uniqueStrings,
    shm_size: string,
    stdin_open: boolean,
    stop_grace_period: duration,
    stop_signal: string,
    sysctls: labelsSchema,
    tmpfs: stringOrList,
    tty: boolean,
    ulimits: mapping(ulimit),
    user: string,
    userns_mode: string,
    volumes: list(volume),
    working_dir: string,
  },
  { extra: 7 },
);

export type Service = Infer<typeof serviceSchema>;
