// Converts Docker's ContainerSpec to the keys of a service in a stack file. It reverses container-spec.ts.
import { Scalar } from 'yaml';
import type { Json } from '../../../../../shared/json.ts';
import type { ContainerSpec, Healthcheck, Mount } from '../../../../../shared/service-spec.ts';
import { omitEmpty, omitEmptyMap } from '../../../../../stack-file/conversion.ts';
import { formatGoDuration } from '../../../../../stack-file/string-formats.ts';
import type { Declarations } from './declarations.ts';
import { compact, toUserLabels } from './fields.ts';

export const toDuration = (nanoseconds: unknown): string | undefined =>
  typeof nanoseconds === 'number' ? formatGoDuration(nanoseconds) : undefined;

const toEnvironment = (variables: readonly string[]): Json =>
  Object.fromEntries(
    variables.map((variable) => {
      const index = variable.indexOf('=');
      return index === -1 ? [variable, null] : [variable.slice(0, index), variable.slice(index + 1)];
    }),
  );

const toHealthcheck = (check: Healthcheck): Json =>
  compact({
    test: check.Test,
    interval: toDuration(check.Interval || null),
    timeout: toDuration(check.Timeout || null),
    retries: check.Retries || null,
    start_period: toDuration(check.StartPeriod || null),
    start_interval: toDuration(check.StartInterval || null),
  });

/** The short form is used only where it cannot be misread: it gives colons and one-letter names other meanings. */
const toShortVolume = ({ type, source, target, read_only, ...options }: Json): string | null => {
  const sourcePattern = type === 'bind' ? /^\/[^:]*$/ : /^\w[\w.-]+$/;
  const isPlain =
    (type === 'bind' || type === 'volume') &&
    Object.keys(options).length === 0 &&
    sourcePattern.test(String(source ?? '')) &&
    /^\/[^:]+$/.test(String(target));
  return isPlain ? `${source}:${target}${read_only ? ':ro' : ''}` : null;
};

const toVolume = (mount: Mount, declarations: Declarations): Json | string => {
  const type = mount.Type || 'bind';
  const source = String(mount.Source ?? '');
  const options = mount.VolumeOptions ?? {};
  const isDeclared =
    source !== '' && (type === 'volume' || (type === 'cluster' && !source.startsWith('group:')));
  const volume = omitEmpty({
    type,
    source: isDeclared ? declarations.declareVolume(source, options) : source,
    target: mount.Target,
    read_only: mount.ReadOnly,
    volume: omitEmptyMap(omitEmpty({ nocopy: options.NoCopy, subpath: options.Subpath })),
    bind: mount.BindOptions && omitEmpty({ propagation: mount.BindOptions.Propagation }),
    tmpfs: mount.TmpfsOptions && omitEmpty({ size: mount.TmpfsOptions.SizeBytes }),
  });
  return toShortVolume(volume) ?? volume;
};

const toFileReference = (source: string, { Name, UID, GID, Mode = 0 }: Json): Json | string => {
  const options = compact({
    target: Name === source ? null : Name,
    uid: UID === '0' ? null : UID,
    gid: GID === '0' ? null : GID,
    mode: Mode === 0o444 ? null : Object.assign(new Scalar(Mode), { format: 'OCT' }),
  });
  return omitEmptyMap(options) ? { source, ...options } : source;
};

const toCredentialSpec = (container: ContainerSpec, declarations: Declarations): Json => {
  const { Config, File, Registry } = container.Privileges?.CredentialSpec ?? {};
  const used = (container.Configs ?? []).find(
    ({ ConfigID, ConfigName }) => Config && [ConfigID, ConfigName].includes(Config),
  );
  const config = used && declarations.declareConfig(String(used.ConfigName));
  return compact({ config, file: File, registry: Registry });
};

export const toContainerKeys = (container: ContainerSpec, declarations: Declarations): Json => ({
  ...omitEmpty({
    entrypoint: container.Command,
    command: container.Args,
    hostname: container.Hostname,
    user: container.User,
    working_dir: container.Dir,
    environment: omitEmptyMap(toEnvironment(container.Env ?? [])),
    labels: toUserLabels(container.Labels),
    volumes: (container.Mounts ?? []).map((mount) => toVolume(mount, declarations)),
    secrets: (container.Secrets ?? []).map((secret) =>
      toFileReference(declarations.declareSecret(String(secret.SecretName)), secret.File ?? {}),
    ),
    configs: (container.Configs ?? [])
      .filter(({ File }) => File != null)
      .map((config) =>
        toFileReference(declarations.declareConfig(String(config.ConfigName)), config.File ?? {}),
      ),
    credential_spec: omitEmptyMap(toCredentialSpec(container, declarations)),
    healthcheck: container.Healthcheck && toHealthcheck(container.Healthcheck),
    extra_hosts: (container.Hosts ?? []).map((line) => line.replace(/^(\S*) (.*)$/, '$2:$1')),
    dns: container.DNSConfig?.Nameservers ?? [],
    dns_search: container.DNSConfig?.Search ?? [],
    cap_add: container.CapabilityAdd,
    cap_drop: container.CapabilityDrop,
    sysctls: omitEmptyMap(container.Sysctls ?? {}),
    ulimits: omitEmptyMap(
      Object.fromEntries(
        (container.Ulimits ?? []).map(({ Name, Soft = 0, Hard = 0 }) => [
          Name,
          Soft === Hard ? Soft : { soft: Soft, hard: Hard },
        ]),
      ),
    ),
    isolation: container.Isolation === 'default' ? null : container.Isolation,
    read_only: container.ReadOnly,
    stdin_open: container.OpenStdin,
    tty: container.TTY,
    stop_signal: container.StopSignal,
    stop_grace_period: toDuration(container.StopGracePeriod),
  }),
  ...compact({ init: container.Init }),
});
