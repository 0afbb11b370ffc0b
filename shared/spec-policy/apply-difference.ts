// A change that was worked out from an earlier read of a service, made on the service as it is now: what others changed
// in between stays.
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, isObject, type Json } from '../json.ts';

/** The present specification with what differs between the other two. They may be parts of one. */
export function withDifference(now: Json, before: Json, after: Json): Json {
  const result: Record<string, unknown> = { ...now };
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const value = merged(now[key], before[key], after[key]);
    if (value == null) delete result[key];
    else result[key] = value;
  }
  return result;
}

function merged(now: unknown, before: unknown, after: unknown): unknown {
  if (isDeepStrictEqual(before, after)) return now;
  if (isDeepStrictEqual(now, before)) return after;
  if (Array.isArray(now) && Array.isArray(before) && Array.isArray(after)) {
    const isIn = (list: readonly unknown[], entry: unknown): boolean =>
      list.some((one) => isDeepStrictEqual(one, entry));
    return [
      ...now.filter((entry) => !isIn(before, entry) || isIn(after, entry)),
      ...after.filter((entry) => !isIn(before, entry) && !isIn(now, entry)),
    ];
  }
  if (isObject(now) && isObject(after)) return withDifference(now, isObject(before) ? before : {}, after);
  return after;
}

/** The same specification with single variables of its environment set or removed. */
export function withVariables(
  spec: Json,
  { setEnv, removeEnv }: { setEnv?: readonly string[] | null; removeEnv?: readonly string[] | null },
): Json {
  if (!setEnv && !removeEnv) return spec;
  const nameOf = (variable: unknown): string => String(variable).split('=', 1)[0] ?? '';
  const gone = new Set([...(removeEnv ?? []), ...(setEnv ?? []).map(nameOf)]);
  const present = getAtPath(spec, 'TaskTemplate.ContainerSpec.Env');
  const kept = (Array.isArray(present) ? present : []).filter((variable) => !gone.has(nameOf(variable)));
  const task = Object(spec.TaskTemplate);
  const ContainerSpec = { ...Object(task.ContainerSpec), Env: [...kept, ...(setEnv ?? [])] };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec } };
}
