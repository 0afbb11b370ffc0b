// The one place where a service's specification is changed: as the engine has it, with what was asked for and nothing
// else. Unknown fields stay. Where docker writes a default that is not zero, so does this.

import { isObject, type Json, valueAt } from '../json.ts';
import { defaultRestartPolicy, defaultUpdateConfig } from '../service-defaults.ts';

/**
 * What docker writes beside the one value that was asked for, where the service had no policy (docker/cli
 * cli/command/service/opts.go). Left out, `Parallelism` would be 0: all tasks at once.
 */
const defaults: Json = {
  UpdateConfig: defaultUpdateConfig,
  RollbackConfig: defaultUpdateConfig,
  RestartPolicy: defaultRestartPolicy,
};

/** Replaced as a whole, as lists are: names and values that people choose. */
const maps: ReadonlySet<string> = new Set(['Labels', 'Sysctls']);

/** What makes two entries of a list the same one: it keeps the fields that were not asked for. */
const sameBy = new Map([
  ['Mounts', ['Type', 'Target', 'Source']],
  ['Secrets', ['SecretID', 'File.Name']],
  ['Configs', ['ConfigID', 'File.Name']],
  // With their aliases, which `docker stack deploy` gives, and options of their driver.
  ['Networks', ['Target']],
  ['Ports', ['Protocol', 'TargetPort', 'PublishMode', 'PublishedPort']],
]);

/** The spec with the change: a list replaces the whole, null takes away, all else stays. */
export function withChange(spec: Json, change: Json): Json {
  const attached = valueAt(change, 'TaskTemplate.Networks');
  // Services of before API 1.25 have them beside the template.
  if (attached === undefined || !Array.isArray(spec.Networks)) return merged(spec, change);
  const { Networks, ...rest } = spec;
  return merged(merged(rest, { TaskTemplate: { Networks } }), change);
}

function merged(before: Json, change: Json): Json {
  const after: Record<string, unknown> = { ...before };
  for (const [key, value] of Object.entries(change)) {
    const old = before[key];
    if (value === null) delete after[key];
    else if (Array.isArray(value)) after[key] = mergedList(key, list(old), value);
    else if (isObject(value) && !maps.has(key))
      after[key] = merged(isObject(old) ? old : defaultOf(key), value);
    else after[key] = value;
  }
  return after;
}

function mergedList(name: string, before: readonly unknown[], wanted: readonly unknown[]): unknown[] {
  const same = sameBy.get(name);
  if (same === undefined) return [...wanted];
  const entries = wanted.map((entry) => {
    if (!isObject(entry)) return entry;
    const old = before.find((one) =>
      same.every((path) => (valueAt(one, path) || null) === (valueAt(entry, path) || null)),
    );
    return merged(isObject(old) ? old : {}, entry);
  });
  // A config that is no file belongs to the credential specification, which stays.
  const others = name === 'Configs' ? before.filter((one) => valueAt(one, 'File') == null) : [];
  return [...others, ...entries];
}

function defaultOf(key: string): Json {
  const found = Object.hasOwn(defaults, key) ? defaults[key] : undefined;
  return isObject(found) ? found : {};
}

function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
