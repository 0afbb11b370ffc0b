// A three-way merge of service specs. It applies a change that was computed from an earlier read to the
// current spec, and preserves what others changed in between.
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, isObject, type Json } from '../json.ts';

/**
 * Applies the difference between `before` and `after` to `current`. The arguments may also be parts of a
 * spec.
 */
export function applySpecDifference(current: Json, before: Json, after: Json): Json {
  const result: Record<string, unknown> = { ...current };
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const value = mergeValue(current[key], before[key], after[key]);
    if (value == null) delete result[key];
    else result[key] = value;
  }
  return result;
}

function mergeValue(current: unknown, before: unknown, after: unknown): unknown {
  if (isDeepStrictEqual(before, after)) return current;
  if (isDeepStrictEqual(current, before)) return after;
  if (Array.isArray(current) && Array.isArray(before) && Array.isArray(after)) {
    const contains = (list: readonly unknown[], entry: unknown): boolean =>
      list.some((item) => isDeepStrictEqual(item, entry));
    return [
      ...current.filter((entry) => !contains(before, entry) || contains(after, entry)),
      ...after.filter((entry) => !contains(before, entry) && !contains(current, entry)),
    ];
  }
  if (isObject(current) && isObject(after))
    return applySpecDifference(current, isObject(before) ? before : {}, after);
  return after;
}

/** Returns the spec with individual environment variables set or removed. */
export function applyEnvChanges(
  spec: Json,
  { setEnv, removeEnv }: { setEnv?: readonly string[] | null; removeEnv?: readonly string[] | null },
): Json {
  if (!setEnv && !removeEnv) return spec;
  const getVariableName = (variable: unknown): string => String(variable).split('=', 1)[0] ?? '';
  const droppedNames = new Set([...(removeEnv ?? []), ...(setEnv ?? []).map(getVariableName)]);
  const currentEnv = getAtPath(spec, 'TaskTemplate.ContainerSpec.Env');
  const retained = (Array.isArray(currentEnv) ? currentEnv : []).filter(
    (variable) => !droppedNames.has(getVariableName(variable)),
  );
  const task = Object(spec.TaskTemplate);
  const ContainerSpec = { ...Object(task.ContainerSpec), Env: [...retained, ...(setEnv ?? [])] };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec } };
}
