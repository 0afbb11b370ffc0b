// Generic resources such as GPUs, as Docker lists them: https://docs.docker.com/reference/cli/docker/service/create/#generic-resource
import { getAtPath, type Json } from '../../../../shared/json.ts';

/** How many of each kind. */
export type Generic = Readonly<Record<string, number>>;

/** @param found GenericResources of a node or of a reservation. */
export const genericOf = (found: unknown): Generic => {
  const counts: Record<string, number> = {};
  for (const each of Array.isArray(found) ? (found as Json[]) : []) {
    const named = getAtPath(each, 'NamedResourceSpec.Kind');
    const kind = named ?? getAtPath(each, 'DiscreteResourceSpec.Kind');
    if (typeof kind !== 'string') continue;
    const count = named === undefined ? Number(getAtPath(each, 'DiscreteResourceSpec.Value')) : 1;
    counts[kind] = (counts[kind] ?? 0) + count;
  }
  return counts;
};
