// Prints merged stack files like `docker stack config`: with long forms, absolute paths and interpolated
// variables. Unlike Docker's, the output reads back as the same stack.
// https://github.com/docker/cli/blob/master/cli/compose/types/types.go
import type { LoadedStack } from './load.ts';
import { formatGoDuration } from './string-formats.ts';
import { compareUtf8 } from './value.ts';
import { createYamlDocument, formatYamlDocument } from './write-yaml.ts';

type Fields = { readonly [key: string]: unknown };

/** Mappings whose keys are chosen by the user. Their empty entries are printed too. */
const userKeyedMappings = [
  ...['services', 'networks', 'volumes', 'secrets', 'configs', 'labels', 'environment', 'options'],
  ...['driver_opts', 'sysctls', 'ulimits'],
];
const durationKeys = [
  ...['delay', 'monitor', 'window', 'stop_grace_period'],
  ...['interval', 'timeout', 'start_period', 'start_interval'],
];
/** Keys for which zero or false differs from being unset. */
const zeroSensitiveKeys = ['replicas', 'parallelism', 'max_attempts', 'retries', 'init', 'mode'];
const structKeys = ['deploy', 'resources', 'placement', 'credential_spec', 'ipam', 'build'];

const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length === 0 : !value;

const shouldPrint = (parent: string, key: string, value: unknown): boolean => {
  if (value === undefined) return false;
  // Its variables are in `environment` now, and its relative path would not work from another folder.
  if (key === 'env_file' && Array.isArray(value)) return false;
  if (value === '0s' && /^(?:update|rollback)_config$/.test(parent)) return false;
  if (userKeyedMappings.includes(parent) || key.startsWith('x-') || !isEmpty(value)) return true;
  if (typeof value === 'object')
    return value !== null && !Array.isArray(value) && ![...userKeyedMappings, ...structKeys].includes(key);
  return zeroSensitiveKeys.includes(key);
};

const toPrintedValue = (parent: string, key: string, value: unknown): unknown => {
  if (key.startsWith('x-') || value === null) return value;
  if (typeof value === 'number' && !userKeyedMappings.includes(parent)) {
    if (durationKeys.includes(key)) return formatGoDuration(value);
    return key === 'memory' ? String(value) : value;
  }
  if (Array.isArray(value)) return value.map((item) => toPrintedValue(parent, '', item));
  if (typeof value !== 'object') return value;
  if (key === 'external') return (value as Fields).external;
  if (parent === 'ulimits' && (value as Fields).single) return (value as Fields).single;
  const entries = Object.entries(value)
    .map(([name, item]) => [name, toPrintedValue(key, name, item)] as const)
    .filter(([name, item]) => shouldPrint(key, name, item))
    .sort(([a], [b]) => (parent === '' && key === '' ? 0 : compareUtf8(a, b)));
  return Object.fromEntries(entries);
};

export const formatStackConfig = ({ file, version, isInterpolated }: LoadedStack): string => {
  const { version: _, ...sections } = file;
  // External objects have a `name` now, which earlier versions do not allow.
  const hasExternals = [file.networks, file.volumes, file.secrets, file.configs].some((objects) =>
    Object.values<{ external?: unknown }>(objects ?? {}).some(({ external }) => external),
  );
  const minorVersion = hasExternals ? Math.max(version, 5) : version;
  const printed = toPrintedValue('', '', { services: {}, ...sections }) as Fields;
  return formatYamlDocument(createYamlDocument({ version: `3.${minorVersion}`, ...printed }, isInterpolated));
};
