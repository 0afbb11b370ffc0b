// The parts of a service in a stack file, and what becomes of each: docker's schemas 3.0 to 3.13 in one.
// https://github.com/docker/cli/blob/master/cli/compose/schema/data/config_schema_v3.13.json
import { parseDuration, parseSize, splitWords } from './form.ts';
import { type Port, parsePorts } from './port.ts';
import { scalarText } from './scalar.ts';
import {
  boolean,
  either,
  form,
  integer,
  list,
  mapping,
  number,
  type Of,
  object,
  plain,
  type Shape,
  since,
  string,
  turned,
} from './shape.ts';
import type { Value } from './value.ts';
import { type Mounted, parseVolume } from './volume.ts';

const duration = form(parseDuration);
const size = form(parseSize);
const one = turned(string, (text) => [text]);
const texts = list(string, { unique: true });
const textOrList = either(one, texts);
const command = either(form(splitWords), list(string));
export const nothing: Shape<null> = { kinds: { null: () => null } };

const scalar: Shape<string> = {
  kinds: { string: (value) => value, integer: scalarText, number: scalarText, date: scalarText },
};
/** An item without = has no value; the last of the same name wins. */
const assignments = <Missing>(missing: Missing): Shape<Record<string, string | Missing>> =>
  either(
    mapping<string | Missing>(
      either(
        scalar,
        turned(nothing, () => missing),
      ),
    ),
    turned(texts, (items) =>
      Object.fromEntries(
        items.map((item) => {
          const at = item.indexOf('=');
          return at === -1 ? [item, missing] : [item.slice(0, at), item.slice(at + 1)];
        }),
      ),
    ),
  );
export const labels = assignments('');
const environment = assignments(null);
export const options = mapping(scalar);

/** `name:address`. A mapping is sorted, a list keeps its order. */
const hosts: Shape<string[]> = turned(
  either(
    turned(mapping<string | null>(either(scalar, nothing)), (all) =>
      Object.entries(all)
        .flatMap(([name, address]) => (address === null ? [] : [`${name}:${address}`]))
        .sort(),
    ),
    turned(texts, (items) =>
      items.flatMap((item) => (/[=:]/.test(item) ? [item.replace(item.includes('=') ? '=' : ':', ':')] : [])),
    ),
  ),
  (all) => all.map((item) => (item.endsWith(']') ? item.replace(/^(.*?):\[(.+)\]$/s, '$1:$2') : item)),
);

const ports: Shape<Port[]> = {
  kinds: {
    list: (values, at, reading) => {
      const short = (value: string | number, place: typeof at): Port[] => {
        try {
          const { ports: found, address } = parsePorts(String(value));
          reading.budget.spend('ports', found.length);
          if (address !== null)
            reading.warn(
              place,
              `docker ignores the address ${address}: the port is open on all addresses of every node`,
            );
          return found;
        } catch (error) {
          reading.tell(place, (error as Error).message);
          return [];
        }
      };
      const long = object({ mode: string, target: integer, published: integer, protocol: string });
      const item: Shape<Port[]> = {
        kinds: {
          string: short,
          number: short,
          mapping: (value, place, inner) => {
            if (inner.version < 2) inner.tell(place, 'the long form needs version "3.2" or later');
            return [long.kinds.mapping?.(value, place, inner) as Port];
          },
        },
      };
      return list(item, { unique: true }).kinds.list?.(values, at, reading).flat() ?? [];
    },
  },
};

const volume: Shape<Mounted> = either(
  {
    kinds: {
      string: (value, at, { tell, warn }) => {
        try {
          const { volume: found, odd } = parseVolume(value);
          for (const message of odd) warn(at, message);
          return found;
        } catch (error) {
          tell(at, (error as Error).message);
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

const reference = either(
  turned(string, (source): Reference => ({ source })),
  object({ source: string, target: string, uid: string, gid: string, mode: number }, { extra: 'drop' }),
);
export type Reference = { source?: string; target?: string; uid?: string; gid?: string; mode?: number };

const attachment = either(
  object({
    aliases: texts,
    driver_opts: since(13, options),
    ipv4_address: string,
    ipv6_address: string,
  }),
  nothing,
);
export type Attachment = Of<typeof attachment>;

const ulimit: Shape<Ulimit> = either(
  turned(integer, (single): Ulimit => ({ single })),
  object({ hard: integer, soft: integer }, { required: ['hard', 'soft'] }),
);
type Ulimit = { single?: number; hard?: number; soft?: number };

const order = form((text) => {
  if (text !== 'start-first' && text !== 'stop-first') throw new Error('must be start-first or stop-first');
  return text;
});
const policy = object({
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
  labels,
  rollback_config: since(7, policy),
  update_config: policy,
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

export const service = object(
  {
    build: {
      kinds: { string: (context) => ({ context }), mapping: (value) => plain(value as Value) },
    } as Shape<unknown>,
    cap_add: texts,
    cap_drop: texts,
    cgroupns_mode: since(9, string),
    cgroup_parent: string,
    command,
    configs: since(3, list(reference)),
    container_name: string,
    credential_spec: since(3, object({ config: since(8, string), file: string, registry: string })),
    depends_on: texts,
    deploy: either(
      deploy,
      turned(nothing, (): Of<typeof deploy> => ({})),
    ),
    devices: texts,
    dns: textOrList,
    dns_search: textOrList,
    domainname: string,
    entrypoint: command,
    env_file: textOrList,
    environment,
    expose: list(scalar, { unique: true }),
    external_links: texts,
    extra_hosts: hosts,
    healthcheck: object({
      disable: boolean,
      interval: duration,
      retries: turned(number, Math.trunc),
      test: either(
        turned(string, (text) => ['CMD-SHELL', text]),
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
    labels,
    links: texts,
    logging: object({
      driver: string,
      options: mapping(
        either(
          scalar,
          turned(nothing, () => ''),
        ),
      ),
    }),
    mac_address: string,
    network_mode: string,
    networks: either(
      turned(
        texts,
        (names): Record<string, Attachment> => Object.fromEntries(names.map((name) => [name, null])),
      ),
      mapping(attachment, /^[\w.-]+$/),
    ),
    oom_score_adj: since(
      13,
      turned(integer, () => undefined),
    ),
    pid: either(
      string,
      turned(nothing, () => ''),
    ),
    ports,
    privileged: boolean,
    read_only: boolean,
    restart: string,
    secrets: since(1, list(reference)),
    security_opt: texts,
    shm_size: string,
    stdin_open: boolean,
    stop_grace_period: duration,
    stop_signal: string,
    sysctls: labels,
    tmpfs: textOrList,
    tty: boolean,
    ulimits: mapping(ulimit),
    user: string,
    userns_mode: string,
    volumes: list(volume),
    working_dir: string,
  },
  { extra: 7 },
);

export type Service = Of<typeof service>;
