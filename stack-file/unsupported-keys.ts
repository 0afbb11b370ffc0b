// Checks for keys that Docker rejects or ignores in a stack file, whatever their value. `docker compose` and
// `docker run` support them, but a swarm does not.
// https://github.com/docker/cli/blob/master/cli/compose/types/types.go
import type { Path, YamlValue } from './value.ts';

const forbiddenKeys: Record<string, string> = {
  extends: 'is not supported; write the service out, or use a YAML anchor',
  volume_driver: 'is not supported; name the driver under volumes: at the top',
  volumes_from: 'is not supported; name the volumes in both services',
  cpu_quota: 'is not supported; use deploy.resources.limits.cpus',
  cpu_shares: 'is not supported; use deploy.resources.limits.cpus',
  cpuset: 'is not supported; use deploy.resources.limits.cpus',
  mem_limit: 'is not supported; use deploy.resources.limits.memory',
  memswap_limit: 'is not supported; use deploy.resources.limits.memory',
};

const unsupportedKeys = [
  ...['build', 'cgroupns_mode', 'cgroup_parent', 'devices', 'domainname', 'external_links', 'ipc', 'links'],
  ...[
    'mac_address',
    'network_mode',
    'pid',
    'privileged',
    'restart',
    'security_opt',
    'shm_size',
    'userns_mode',
  ],
];

/** Docker drops these keys without a warning. */
const silentlyDroppedKeys = ['depends_on', 'tmpfs', 'oom_score_adj'];

const deprecatedKeys: Record<string, string> = {
  container_name: 'is ignored in a swarm; each task gets its own name',
  expose: 'is ignored in a swarm; services on the same network can reach all ports',
};

type Report = (path: Path, message: string) => void;

/** @param report receives the problems that make the file invalid */
export const checkUnsupportedKeys = (
  root: ReadonlyMap<string, YamlValue>,
  report: Report,
  warn: Report,
): void => {
  const services = root.get('services');
  if (!(services instanceof Map)) return;
  for (const [name, service] of services) {
    if (!(service instanceof Map)) continue;
    for (const [key, value] of service) {
      const path = ['services', name, key];
      const reason = Object.hasOwn(forbiddenKeys, key) ? forbiddenKeys[key] : undefined;
      if (reason !== undefined) report(path, reason);
      else if (key === 'restart')
        warn(
          path,
          value === 'no'
            ? 'is ignored in a swarm, so tasks still restart; set deploy.restart_policy.condition to none'
            : 'is ignored in a swarm; use deploy.restart_policy instead',
        );
      else if (unsupportedKeys.includes(key)) warn(path, 'is ignored in a swarm');
      else if (silentlyDroppedKeys.includes(key))
        warn(path, 'is ignored in a swarm, without a warning from Docker');
      else if (Object.hasOwn(deprecatedKeys, key)) warn(path, deprecatedKeys[key] ?? '');
    }
  }
};
