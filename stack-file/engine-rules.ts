// What engines refuse of a stack, with its line and before anything is changed: docker finds out when half of it is deployed.
// https://github.com/moby/swarmkit/blob/master/manager/controlapi/service.go
import type { Converting, Json } from './converting.ts';
import type { Service } from './service-shape.ts';
import type { Path } from './value.ts';

const maxLetters = { service: 63, network: 63, secret: 64, config: 64 };

/** As the managers have it, without a word on it in Docker's documents: fewer than 500 KiB and 1,000 KiB. */
export const maxBytes = { secrets: 511_999, configs: 1_023_999 };

/** @param key in the file, before which the stack's name comes unless `own` is given */
export const checkName = (
  { stack, tell }: Converting,
  kind: keyof typeof maxLetters,
  { key, own }: { key: string; own?: string | undefined },
  at: Path,
): void => {
  const most = maxLetters[kind];
  const name = own || `${stack}_${key}`;
  const hasDots = most === 64;
  const letters = hasDots ? /^[a-z0-9](?:[\w.-]*[a-z0-9])?$/i : /^[a-z0-9](?:[\w-]*[a-z0-9])?$/i;
  // The name of the stack is checked for itself.
  if (!letters.test(own || `s_${key}`))
    tell(
      at,
      `${name} cannot be the name of a ${kind}; use letters and digits, with ${hasDots ? '-, _ and .' : '- and _'} between them`,
    );
  else if (name.length > most) tell(at, `the name ${name} is longer than ${most} characters`);
};

const oneOf = (value: string | undefined, words: readonly string[], at: Path, { tell }: Converting): void => {
  if (value && !words.includes(value)) tell(at, `${value} is unknown; use ${words.join(', ')}`);
};

const leastMemory = 4 * 1_024 ** 2;

const leastNanoseconds = 1e6;

const checkHealth = ({ healthcheck }: Service, at: Path, { tell }: Converting): void => {
  if (!healthcheck) return;
  const [kind] = healthcheck.test ?? [];
  // Docker takes it, does not run it, and waits for its result.
  if (kind !== undefined && !['CMD', 'CMD-SHELL', 'NONE'].includes(kind))
    tell(
      [...at, 'test'],
      'a list must begin with CMD or CMD-SHELL; without it tasks stay in the state starting',
    );
  for (const key of ['interval', 'timeout', 'start_period', 'start_interval'] as const) {
    const nanoseconds = healthcheck[key];
    if (nanoseconds && nanoseconds < leastNanoseconds) tell([...at, key], 'must be at least 1ms');
  }
};

export const checkService = (service: Service, at: Path, converting: Converting): void => {
  const { tell } = converting;
  const { image, deploy = {} } = service;
  checkHealth(service, [...at, 'healthcheck'], converting);
  if (image && /^[/:@]|\/[/:@]|[/:@]$|:@|\s/.test(image))
    tell([...at, 'image'], `${JSON.stringify(image)} is no name of an image; is a variable in it empty?`);
  service.volumes?.forEach(({ target }, index) => {
    if (target && !/^(?:[/\\]|\p{L}:)/u.test(target))
      tell([...at, 'volumes', index], `the target ${target} must be an absolute path, such as /${target}`);
  });
  const inside = [...at, 'deploy'];
  const { endpoint_mode, restart_policy, placement, resources } = deploy;
  oneOf(endpoint_mode?.toLowerCase(), ['vip', 'dnsrr'], [...inside, 'endpoint_mode'], converting);
  const condition = [...inside, 'restart_policy', 'condition'];
  oneOf(restart_policy?.condition, ['any', 'on-failure', 'none'], condition, converting);
  for (const key of ['update_config', 'rollback_config'] as const) {
    const { failure_action, max_failure_ratio = 0 } = deploy[key] ?? {};
    if (key === 'update_config' && deploy[key] && deploy.mode?.endsWith('-job'))
      tell([...inside, key], `does not fit the mode ${deploy.mode}`);
    const action = [...inside, key, 'failure_action'];
    oneOf(failure_action, ['pause', 'continue', 'rollback'], action, converting);
    if (max_failure_ratio < 0 || max_failure_ratio > 1)
      tell([...inside, key, 'max_failure_ratio'], 'must be between 0 and 1, such as 0.2');
  }
  placement?.constraints?.forEach((constraint, index) => {
    if (!/^\s*[a-z_][\w.-]+\s*[!=]=\s*\S/i.test(constraint))
      tell(
        [...inside, 'placement', 'constraints', index],
        `${JSON.stringify(constraint)} is no constraint such as node.role == manager`,
      );
  });
  for (const key of ['limits', 'reservations'] as const) {
    const memory = resources?.[key]?.memory;
    if (memory && memory < leastMemory)
      tell([...inside, 'resources', key, 'memory'], 'must be at least 4M; without a unit it counts bytes');
  }
};

type Port = { Protocol?: string; PublishedPort?: number; PublishMode?: string };

/** Two services may have a port of one number in host mode, on different nodes. */
export const checkPorts = (services: readonly { key: string; spec: Json }[], { tell }: Converting): void => {
  const holders = new Map<string, { key: string; mode: string }>();
  for (const { key, spec } of services)
    for (const port of Object(spec.EndpointSpec).Ports ?? ([] as Port[])) {
      const { Protocol = 'tcp', PublishedPort, PublishMode = 'ingress' }: Port = port;
      if (!PublishedPort) continue;
      const name = `${PublishedPort}/${Protocol}`;
      const holder = holders.get(name);
      if (holder && holder.key !== key && (holder.mode === 'ingress' || PublishMode === 'ingress'))
        tell(['services', key, 'ports'], `the port ${name} is also published by ${holder.key}`);
      else if (!holder) holders.set(name, { key, mode: PublishMode });
    }
};
