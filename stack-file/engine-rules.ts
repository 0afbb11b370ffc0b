// Reports what the engine would reject, with line numbers and before anything changes. The Docker CLI finds
// these errors only halfway through a deployment.
// https://github.com/moby/swarmkit/blob/master/manager/controlapi/service.go
import type { ConversionContext, Json } from './conversion.ts';
import { findImageError } from './image-reference.ts';
import type { Service } from './service-schema.ts';
import type { Path } from './value.ts';

const maxNameLength = { service: 63, network: 63, secret: 64, config: 64 };

/** The managers enforce these undocumented limits: less than 500 KiB and 1,000 KiB. */
export const maxDataBytes = { secrets: 511_999, configs: 1_023_999 };

/** @param key the key in the file. It is prefixed with the stack name unless `explicitName` is set. */
export const checkName = (
  { stack, report }: ConversionContext,
  kind: keyof typeof maxNameLength,
  { key, explicitName }: { key: string; explicitName?: string | undefined },
  path: Path,
): void => {
  const maxLength = maxNameLength[kind];
  const name = explicitName || `${stack}_${key}`;
  const allowsDots = maxLength === 64;
  const namePattern = allowsDots ? /^[a-z0-9](?:[\w.-]*[a-z0-9])?$/i : /^[a-z0-9](?:[\w-]*[a-z0-9])?$/i;
  // The stack name is validated separately.
  if (!namePattern.test(explicitName || `s_${key}`))
    report(
      path,
      `${name} cannot be the name of a ${kind}; use letters and digits, with ${allowsDots ? '-, _ and .' : '- and _'} between them`,
    );
  else if (name.length > maxLength) report(path, `the name ${name} is longer than ${maxLength} characters`);
};

const checkOneOf = (
  value: string | undefined,
  allowed: readonly string[],
  path: Path,
  { report }: ConversionContext,
): void => {
  if (value && !allowed.includes(value)) report(path, `${value} is unknown; use ${allowed.join(', ')}`);
};

const minMemoryBytes = 4 * 1_024 ** 2;

const minHealthcheckNs = 1e6;

const checkHealth = ({ healthcheck }: Service, path: Path, { report }: ConversionContext): void => {
  if (!healthcheck) return;
  const [kind] = healthcheck.test ?? [];
  // Docker accepts such a check, never runs it, and still waits for its result.
  if (kind !== undefined && !['CMD', 'CMD-SHELL', 'NONE'].includes(kind))
    report(
      [...path, 'test'],
      'a list must begin with CMD or CMD-SHELL; without it tasks stay in the state starting',
    );
  for (const key of ['interval', 'timeout', 'start_period', 'start_interval'] as const) {
    const nanoseconds = healthcheck[key];
    if (nanoseconds && nanoseconds < minHealthcheckNs) report([...path, key], 'must be at least 1ms');
  }
};

export const checkService = (service: Service, path: Path, context: ConversionContext): void => {
  const { report } = context;
  const { image, deploy = {} } = service;
  checkHealth(service, [...path, 'healthcheck'], context);
  const imageError = image && findImageError(image);
  if (imageError) report([...path, 'image'], `${JSON.stringify(image)} is not a valid image: ${imageError}`);
  service.volumes?.forEach(({ target }, index) => {
    if (target && !/^(?:[/\\]|\p{L}:)/u.test(target))
      report(
        [...path, 'volumes', index],
        `the target ${target} must be an absolute path, such as /${target}`,
      );
  });
  const deployPath = [...path, 'deploy'];
  const { endpoint_mode, restart_policy, placement, resources } = deploy;
  checkOneOf(endpoint_mode?.toLowerCase(), ['vip', 'dnsrr'], [...deployPath, 'endpoint_mode'], context);
  const conditionPath = [...deployPath, 'restart_policy', 'condition'];
  checkOneOf(restart_policy?.condition, ['any', 'on-failure', 'none'], conditionPath, context);
  for (const key of ['update_config', 'rollback_config'] as const) {
    const { failure_action, max_failure_ratio = 0 } = deploy[key] ?? {};
    if (key === 'update_config' && deploy[key] && deploy.mode?.endsWith('-job'))
      report([...deployPath, key], `does not fit the mode ${deploy.mode}`);
    const actionPath = [...deployPath, key, 'failure_action'];
    checkOneOf(failure_action, ['pause', 'continue', 'rollback'], actionPath, context);
    if (max_failure_ratio < 0 || max_failure_ratio > 1)
      report([...deployPath, key, 'max_failure_ratio'], 'must be between 0 and 1, such as 0.2');
  }
  placement?.constraints?.forEach((constraint, index) => {
    if (!/^\s*[a-z_][\w.-]+\s*[!=]=\s*\S/i.test(constraint))
      report(
        [...deployPath, 'placement', 'constraints', index],
        `${JSON.stringify(constraint)} is no constraint such as node.role == manager`,
      );
  });
  for (const key of ['limits', 'reservations'] as const) {
    const memory = resources?.[key]?.memory;
    if (memory && memory < minMemoryBytes)
      report(
        [...deployPath, 'resources', key, 'memory'],
        'must be at least 4M; without a unit it counts bytes',
      );
  }
};

type Port = { Protocol?: string; PublishedPort?: number; PublishMode?: string };

/** Two services may publish the same port in host mode, because they can run on different nodes. */
export const checkPorts = (
  services: readonly { key: string; spec: Json }[],
  { report }: ConversionContext,
): void => {
  const publishers = new Map<string, { key: string; mode: string }>();
  for (const { key, spec } of services)
    for (const port of Object(spec.EndpointSpec).Ports ?? ([] as Port[])) {
      const { Protocol = 'tcp', PublishedPort, PublishMode = 'ingress' }: Port = port;
      if (!PublishedPort) continue;
      const name = `${PublishedPort}/${Protocol}`;
      const publisher = publishers.get(name);
      if (publisher && publisher.key !== key && (publisher.mode === 'ingress' || PublishMode === 'ingress'))
        report(['services', key, 'ports'], `the port ${name} is also published by ${publisher.key}`);
      else if (!publisher) publishers.set(name, { key, mode: PublishMode });
    }
};
