// Names the changed fields of a service by their keys in a stack file: `working_dir` for Docker's `Dir`.
import { type Change, toValueChanges } from './value-changes.ts';

/** The first match applies. The names on the left are those of `toValueChanges`. */
const fileKeys: readonly (readonly [field: string, key: string])[] = [
  ['Dir', 'working_dir'],
  ['TTY', 'tty'],
  ['OpenStdin', 'stdin_open'],
  ['Mounts', 'volumes'],
  ['Hosts', 'extra_hosts'],
  ['DNSConfig.Nameservers', 'dns'],
  ['DNSConfig.Search', 'dns_search'],
  ['CapabilityAdd', 'cap_add'],
  ['CapabilityDrop', 'cap_drop'],
  ['Privileges.CredentialSpec', 'credential_spec'],
  ['Env', 'environment'],
  ['ContainerLabels', 'labels'],
  ['Labels', 'deploy.labels'],
  ['Sysctls', 'sysctls'],
  ['LogDriver.Name', 'logging.driver'],
  ['LogDriver.Options', 'logging.options'],
  ['Mode', 'deploy.mode'],
  ['Replicas', 'deploy.replicas'],
  ['TotalCompletions', 'deploy.replicas'],
  ['Endpoint mode', 'deploy.endpoint_mode'],
  ['Constraints', 'deploy.placement.constraints'],
  ['Placement.Preferences', 'deploy.placement.preferences'],
  ['Placement.MaxReplicas', 'deploy.placement.max_replicas_per_node'],
  ['CPU limit', 'deploy.resources.limits.cpus'],
  ['Memory limit', 'deploy.resources.limits.memory'],
  ['CPU reservation', 'deploy.resources.reservations.cpus'],
  ['Memory reservation', 'deploy.resources.reservations.memory'],
];

/** A stack file writes these as Docker does, but in snake case. */
const serviceFields =
  /^(Image|Entrypoint|Command|Hostname|User|Init|Isolation|ReadOnly|StopSignal|StopGracePeriod|Healthcheck|Ports|Networks|Secrets|Configs|Ulimits)(\.|$)/;
const deployFields = /^(Resources|RestartPolicy|UpdateConfig|RollbackConfig)(\.|$)/;

const toSnakeCase = (field: string): string => field.replace(/([a-z])([A-Z])/g, '$1_$2').toLowerCase();

/** A field that a stack file cannot set keeps Docker's name. */
export const toFileKey = (field: string): string => {
  const match = fileKeys.find(([name]) => field === name || field.startsWith(`${name}.`));
  if (match) return `${match[1]}${field.slice(match[0].length)}`;
  if (serviceFields.test(field)) return toSnakeCase(field);
  return deployFields.test(field) ? `deploy.${toSnakeCase(field)}` : field;
};

/** Returns text such as `deploy.replicas, environment.MODE`. */
export const formatFileKeys = (changes: readonly Change[]): string =>
  [...new Set(toValueChanges(changes).map(({ field }) => toFileKey(field)))].join(', ');
