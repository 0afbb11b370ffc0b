// Converts a service to Docker's ContainerSpec.
// https://github.com/docker/cli/blob/master/cli/compose/convert/service.go
import {
  type ConversionContext,
  type Json,
  omitEmpty,
  omitEmptyMap,
  toScopedName,
  withNamespace,
} from './conversion.ts';
import type { SecretOrConfig, StackFile } from './file-schema.ts';
import { toMount } from './mounts.ts';
import type { FileReference, Service } from './service-schema.ts';
import { compareUtf8, type Path } from './value.ts';

/** Returns Docker's short form with a tag: `docker.io/library/nginx` becomes `nginx:latest`. */
export const toFamiliarImage = (image: string): string => {
  const short = image.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\/(?=[^/]+$)/, '');
  return /[@:]/.test(short.slice(short.lastIndexOf('/') + 1)) ? short : `${short}:latest`;
};

/**
 * An added capability is never dropped, and ALL replaces the rest of its list.
 * https://github.com/docker/cli/blob/master/opts/capabilities.go
 */
const convertCapabilities = ({
  cap_add = [],
  cap_drop = [],
}: Service): { added: string[]; dropped: string[] } => {
  const normalize = (names: readonly string[]): string[] => {
    const upperCased = names.map((name) => name.trim().toUpperCase()).filter((name) => name !== '');
    if (upperCased.includes('ALL')) return ['ALL'];
    const prefixed = upperCased.map((name) =>
      name === 'RESET' || name.startsWith('CAP_') ? name : `CAP_${name}`,
    );
    return [...new Set(prefixed)].sort();
  };
  const added = normalize(cap_add);
  const dropped = normalize(cap_drop);
  const addedNames = new Set(added);
  return {
    added: added.filter((name) => name !== 'RESET'),
    dropped: dropped.filter((name) => name !== 'RESET' && !addedNames.has(name)),
  };
};

const convertHealthcheck = (
  { healthcheck }: Service,
  path: Path,
  { report }: ConversionContext,
): Json | undefined => {
  if (!healthcheck) return undefined;
  const { disable, test, interval, timeout, retries, start_period, start_interval } = healthcheck;
  if (disable && test?.length) report([...path, 'healthcheck'], 'has both test and disable; use one');
  if (disable) return { Test: ['NONE'] };
  return omitEmpty({
    Test: test,
    Interval: interval,
    Timeout: timeout,
    StartPeriod: start_period,
    StartInterval: start_interval,
    Retries: retries,
  });
};

/**
 * Common octal modes that end up as decimal numbers when they lack the leading zero or come from a variable.
 */
const likelyOctalModes = new Set([400, 440, 444, 600, 640, 644, 660, 666, 700, 755, 770, 777]);

const convertFileReference = (
  context: ConversionContext,
  kind: 'Secret' | 'Config',
  { source = '', target, uid, gid, mode = 0o444 }: FileReference,
  declared: Record<string, SecretOrConfig>,
  path: Path,
): Json => {
  const object = Object.hasOwn(declared, source) ? declared[source] : undefined;
  const key = kind.toLowerCase();
  if (!object)
    context.report(path, `undefined ${key} ${JSON.stringify(source)}; declare it under ${key}s: at the top`);
  if (likelyOctalModes.has(mode))
    context.warn(path, `the mode ${mode} is decimal, so it is 0${mode.toString(8)}; write 0${mode}`);
  return {
    File: { Name: target || source, UID: uid || '0', GID: gid || '0', Mode: mode },
    [`${kind}Name`]: toScopedName(context, source, object),
  };
};

const convertFileReferences = (
  context: ConversionContext,
  kind: 'Secret' | 'Config',
  references: readonly FileReference[] = [],
  declared: Record<string, SecretOrConfig> = {},
  path: Path,
): Json[] => {
  const files = references.map((item, index) =>
    convertFileReference(context, kind, item, declared, [...path, index]),
  );
  const targets = files.map(({ File }) => (File as { Name: string }).Name);
  const usedTargets = new Set<string>();
  targets.forEach((target, index) => {
    if (usedTargets.has(target))
      context.report([...path, index], `two ${kind.toLowerCase()}s have the target ${target}`);
    usedTargets.add(target);
  });
  return files;
};

const byName = (kind: 'Secret' | 'Config') => (a: Json, b: Json) =>
  compareUtf8(String(a[`${kind}Name`]), String(b[`${kind}Name`]));

/** The config's name is used in place of its id. The agent resolves it. */
const convertCredentialSpec = (
  context: ConversionContext,
  { credential_spec: spec = {} }: Service,
  configs: Record<string, SecretOrConfig>,
  path: Path,
) => {
  const { config, file, registry } = spec;
  const sources = [config, file, registry].filter((item) => item);
  if (sources.length > 1) context.report(path, 'has more than one of config, file and registry');
  if (!config)
    return { spec: sources.length > 0 ? omitEmpty({ File: file, Registry: registry }) : null, configs: [] };
  if (!Object.hasOwn(configs, config)) context.report(path, `undefined config ${JSON.stringify(config)}`);
  const ConfigName = toScopedName(context, config, configs[config]);
  return { spec: { Config: ConfigName }, configs: [{ ConfigName, Runtime: {} }] };
};

export const toContainerSpec = (
  context: ConversionContext,
  service: Service,
  file: StackFile,
  path: Path,
): Json => {
  const { added, dropped } = convertCapabilities(service);
  const credentials = convertCredentialSpec(context, service, file.configs ?? {}, [
    ...path,
    'credential_spec',
  ]);
  const { dns = [], dns_search = [], environment = {}, ulimits = {} } = service;
  const secrets = convertFileReferences(context, 'Secret', service.secrets, file.secrets, [
    ...path,
    'secrets',
  ]);
  const configs = convertFileReferences(context, 'Config', service.configs, file.configs, [
    ...path,
    'configs',
  ]);
  const fields = omitEmpty({
    Image: toFamiliarImage(service.image ?? ''),
    Labels: withNamespace(context, service.labels),
    Command: service.entrypoint,
    Args: service.command,
    Hostname: service.hostname,
    Env: Object.entries(environment)
      .map(([name, value]) => (value === null ? name : `${name}=${value}`))
      .sort(compareUtf8),
    Dir: service.working_dir,
    User: service.user,
    Privileges: { CredentialSpec: credentials.spec, SELinuxContext: null },
    StopSignal: service.stop_signal,
    TTY: service.tty,
    OpenStdin: service.stdin_open,
    ReadOnly: service.read_only,
    Mounts: service.volumes?.map((item, index) =>
      toMount(context, item, file.volumes ?? {}, [...path, 'volumes', index]),
    ),
    Healthcheck: convertHealthcheck(service, path, context),
    Hosts: service.extra_hosts?.map((item) => item.replace(/^([^:]*):(.*)$/, '$2 $1')),
    DNSConfig:
      dns.length + dns_search.length > 0 ? omitEmpty({ Nameservers: dns, Search: dns_search }) : undefined,
    Secrets: secrets.sort(byName('Secret')),
    Configs: [...configs, ...credentials.configs].sort(byName('Config')),
    Isolation: service.isolation,
    Sysctls: omitEmptyMap(service.sysctls),
    CapabilityAdd: added,
    CapabilityDrop: dropped,
    Ulimits: Object.entries(ulimits)
      .sort(([a], [b]) => compareUtf8(a, b))
      .map(([Name, { single, hard, soft }]) => ({ Name, Hard: single ?? hard, Soft: single ?? soft })),
  });
  return {
    ...fields,
    ...(service.stop_grace_period !== undefined && { StopGracePeriod: service.stop_grace_period }),
    ...(service.init !== undefined && { Init: service.init }),
  };
};
