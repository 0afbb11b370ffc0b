// The only place that modifies a service spec. It applies the requested change to the engine's current spec
// and preserves everything else, including unknown fields. It writes the same non-zero defaults as the Docker
// CLI.

import { getAtPath, isObject, type Json } from '../json.ts';
import { defaultRestartPolicy, defaultUpdateConfig } from '../service-defaults.ts';

/**
 * The defaults that the Docker CLI writes along with a requested value if the service had no such policy
 * (docker/cli cli/command/service/opts.go). Without them, `Parallelism` would be 0, which means all tasks at
 * once.
 */
const defaults: Json = {
  UpdateConfig: defaultUpdateConfig,
  RollbackConfig: defaultUpdateConfig,
  RestartPolicy: defaultRestartPolicy,
};

/** These maps have user-defined keys and values, so they are replaced entirely, like lists. */
const mapFields: ReadonlySet<string> = new Set(['Labels', 'Sysctls']);

/** The fields that identify an entry of a list. A matching entry keeps the fields that the change omits. */
const listIdentityPaths = new Map([
  ['Mounts', ['Type', 'Target', 'Source']],
  ['Secrets', ['SecretID', 'File.Name']],
  ['Configs', ['ConfigID', 'File.Name']],
  // This preserves the aliases that `docker stack deploy` sets, and the driver options.
  ['Networks', ['Target']],
  ['Ports', ['Protocol', 'TargetPort', 'PublishMode', 'PublishedPort']],
]);

/**
 * Applies a change to a spec: a list replaces the whole list, null removes a field, and omitted fields stay.
 */
export function applySpecChange(spec: Json, change: Json): Json {
  const networks = getAtPath(change, 'TaskTemplate.Networks');
  // Services created before API 1.25 have `Networks` at the top level instead of in the template.
  if (networks === undefined || !Array.isArray(spec.Networks)) return mergeObject(spec, change);
  const { Networks, ...rest } = spec;
  return mergeObject(mergeObject(rest, { TaskTemplate: { Networks } }), change);
}

function mergeObject(before: Json, change: Json): Json {
  const after: Record<string, unknown> = { ...before };
  for (const [key, value] of Object.entries(change)) {
    const old = before[key];
    if (value === null) delete after[key];
    else if (Array.isArray(value)) after[key] = mergeList(key, toArray(old), value);
    else if (isObject(value) && !mapFields.has(key))
      after[key] = mergeObject(isObject(old) ? old : getDefault(key), value);
    else after[key] = value;
  }
  return after;
}

function mergeList(name: string, before: readonly unknown[], desired: readonly unknown[]): unknown[] {
  const identityPaths = listIdentityPaths.get(name);
  if (identityPaths === undefined) return [...desired];
  const entries = desired.map((entry) => {
    if (!isObject(entry)) return entry;
    const old = before.find((candidate) =>
      identityPaths.every(
        (path) => (getAtPath(candidate, path) || null) === (getAtPath(entry, path) || null),
      ),
    );
    return mergeObject(isObject(old) ? old : {}, entry);
  });
  // A config without a file belongs to the credential spec, so it is preserved.
  const credentialConfigs =
    name === 'Configs' ? before.filter((candidate) => getAtPath(candidate, 'File') == null) : [];
  return [...credentialConfigs, ...entries];
}

function getDefault(key: string): Json {
  const found = Object.hasOwn(defaults, key) ? defaults[key] : undefined;
  return isObject(found) ? found : {};
}

function toArray(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
