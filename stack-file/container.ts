// What runs in a task of a service, as Docker's ContainerSpec.
// https://github.com/docker/cli/blob/master/cli/compose/convert/service.go
import { type Converting, filled, filledMap, type Json, nameOf, withNamespace } from './converting.ts';
import type { StackFile, Stored } from './file-shape.ts';
import { mountOf } from './mounts.ts';
import type { Reference, Service } from './service-shape.ts';
import { byBytes, type Path } from './value.ts';

/** Docker's short form, with a tag: `docker.io/library/nginx` is `nginx:latest`. */
export const familiarImage = (image: string): string => {
  const short = image.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\/(?=[^/]+$)/, '');
  return /[@:]/.test(short.slice(short.lastIndexOf('/') + 1)) ? short : `${short}:latest`;
};

/** What is added is not dropped, and ALL is all. https://github.com/docker/cli/blob/master/opts/capabilities.go */
const capabilities = ({ cap_add = [], cap_drop = [] }: Service): { added: string[]; dropped: string[] } => {
  const normal = (names: readonly string[]): string[] => {
    const all = names.map((name) => name.trim().toUpperCase()).filter((name) => name !== '');
    if (all.includes('ALL')) return ['ALL'];
    const full = all.map((name) => (name === 'RESET' || name.startsWith('CAP_') ? name : `CAP_${name}`));
    return [...new Set(full)].sort();
  };
  const added = normal(cap_add);
  const dropped = normal(cap_drop);
  const isAdded = new Set(added);
  return {
    added: added.filter((name) => name !== 'RESET'),
    dropped: dropped.filter((name) => name !== 'RESET' && !isAdded.has(name)),
  };
};

const healthcheckOf = ({ healthcheck }: Service, at: Path, { tell }: Converting): Json | undefined => {
  if (!healthcheck) return undefined;
  const { disable, test, interval, timeout, retries, start_period, start_interval } = healthcheck;
  if (disable && test?.length) tell([...at, 'healthcheck'], 'has both test and disable; use one');
  if (disable) return { Test: ['NONE'] };
  return filled({
    Test: test,
    Interval: interval,
    Timeout: timeout,
    StartPeriod: start_period,
    StartInterval: start_interval,
    Retries: retries,
  });
};

/** Octal modes that were written, or came from a variable, as decimal numbers. */
const looksOctal = new Set([400, 440, 444, 600, 640, 644, 660, 666, 700, 755, 770, 777]);

const fileOf = (
  converting: Converting,
  kind: 'Secret' | 'Config',
  { source = '', target, uid, gid, mode = 0o444 }: Reference,
  declared: Record<string, Stored>,
  at: Path,
): Json => {
  const object = Object.hasOwn(declared, source) ? declared[source] : undefined;
  const key = kind.toLowerCase();
  if (!object)
    converting.tell(at, `undefined ${key} ${JSON.stringify(source)}; declare it under ${key}s: at the top`);
  if (looksOctal.has(mode))
    converting.warn(at, `the mode ${mode} is decimal, so it is 0${mode.toString(8)}; write 0${mode}`);
  return {
    File: { Name: target || source, UID: uid || '0', GID: gid || '0', Mode: mode },
    [`${kind}Name`]: nameOf(converting, source, object),
  };
};

const filesOf = (
  converting: Converting,
  kind: 'Secret' | 'Config',
  references: readonly Reference[] = [],
  declared: Record<string, Stored> = {},
  at: Path,
): Json[] => {
  const files = references.map((each, index) => fileOf(converting, kind, each, declared, [...at, index]));
  const targets = files.map(({ File }) => (File as { Name: string }).Name);
  const seen = new Set<string>();
  targets.forEach((target, index) => {
    if (seen.has(target))
      converting.tell([...at, index], `two ${kind.toLowerCase()}s have the target ${target}`);
    seen.add(target);
  });
  return files;
};

const byName = (kind: 'Secret' | 'Config') => (a: Json, b: Json) =>
  byBytes(String(a[`${kind}Name`]), String(b[`${kind}Name`]));

/** In the place of the config's id stands its name: the agent looks it up. */
const credentialsOf = (
  converting: Converting,
  { credential_spec: spec = {} }: Service,
  configs: Record<string, Stored>,
  at: Path,
) => {
  const { config, file, registry } = spec;
  const given = [config, file, registry].filter((each) => each);
  if (given.length > 1) converting.tell(at, 'has more than one of config, file and registry');
  if (!config)
    return { spec: given.length > 0 ? filled({ File: file, Registry: registry }) : null, configs: [] };
  if (!Object.hasOwn(configs, config)) converting.tell(at, `undefined config ${JSON.stringify(config)}`);
  const ConfigName = nameOf(converting, config, configs[config]);
  return { spec: { Config: ConfigName }, configs: [{ ConfigName, Runtime: {} }] };
};

export const containerOf = (converting: Converting, service: Service, file: StackFile, at: Path): Json => {
  const { added, dropped } = capabilities(service);
  const credentials = credentialsOf(converting, service, file.configs ?? {}, [...at, 'credential_spec']);
  const { dns = [], dns_search = [], environment = {}, ulimits = {} } = service;
  const secrets = filesOf(converting, 'Secret', service.secrets, file.secrets, [...at, 'secrets']);
  const configs = filesOf(converting, 'Config', service.configs, file.configs, [...at, 'configs']);
  const parts = filled({
    Image: familiarImage(service.image ?? ''),
    Labels: withNamespace(converting, service.labels),
    Command: service.entrypoint,
    Args: service.command,
    Hostname: service.hostname,
    Env: Object.entries(environment)
      .map(([name, value]) => (value === null ? name : `${name}=${value}`))
      .sort(byBytes),
    Dir: service.working_dir,
    User: service.user,
    Privileges: { CredentialSpec: credentials.spec, SELinuxContext: null },
    StopSignal: service.stop_signal,
    TTY: service.tty,
    OpenStdin: service.stdin_open,
    ReadOnly: service.read_only,
    Mounts: service.volumes?.map((each, index) =>
      mountOf(converting, each, file.volumes ?? {}, [...at, 'volumes', index]),
    ),
    Healthcheck: healthcheckOf(service, at, converting),
    Hosts: service.extra_hosts?.map((item) => item.replace(/^([^:]*):(.*)$/, '$2 $1')),
    DNSConfig:
      dns.length + dns_search.length > 0 ? filled({ Nameservers: dns, Search: dns_search }) : undefined,
    Secrets: secrets.sort(byName('Secret')),
    Configs: [...configs, ...credentials.configs].sort(byName('Config')),
    Isolation: service.isolation,
    Sysctls: filledMap(service.sysctls),
    CapabilityAdd: added,
    CapabilityDrop: dropped,
    Ulimits: Object.entries(ulimits)
      .sort(([a], [b]) => byBytes(a, b))
      .map(([Name, { single, hard, soft }]) => ({ Name, Hard: single ?? hard, Soft: single ?? soft })),
  });
  return {
    ...parts,
    ...(service.stop_grace_period !== undefined && { StopGracePeriod: service.stop_grace_period }),
    ...(service.init !== undefined && { Init: service.init }),
  };
};
