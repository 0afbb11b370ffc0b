// Hints for unknown properties, which usually belong elsewhere or are specific to `docker compose`.

const keysByParent: Record<string, readonly string[]> = {
  'deploy:': [
    ...['replicas', 'placement', 'resources', 'restart_policy', 'update_config', 'rollback_config'],
    'endpoint_mode',
  ],
  'deploy.placement:': ['constraints', 'preferences', 'max_replicas_per_node'],
  'deploy.resources:': ['limits', 'reservations'],
  'deploy.resources.limits:': ['cpus', 'memory', 'pids'],
};

const composeOnlyKeys = new Set([
  ...['include', 'profiles', 'platform', 'pull_policy', 'group_add', 'gpus', 'develop', 'scale'],
  ...['gateway', 'enable_ipv6', 'devices', 'host_ip', 'annotations', 'models'],
]);

/** @param isService whether the value has an image, like a top-level service in the oldest Compose format */
export const getUnknownKeyHint = (key: string, isService: boolean): string => {
  if (isService) return '; put services below services:';
  const parent = Object.keys(keysByParent).find((candidate) => keysByParent[candidate]?.includes(key));
  if (parent !== undefined) return `; it belongs under ${parent}`;
  return composeOnlyKeys.has(key) ? '; only docker compose knows it, so remove it' : '';
};
