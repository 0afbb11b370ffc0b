// Generic resources such as GPUs, as Docker lists them: https://docs.docker.com/reference/cli/docker/service/create/#generic-resource
import { getAtPath, type Json } from '../../../../shared/json.ts';

/** The count per resource kind. */
export type GenericResources = Readonly<Record<string, number>>;

/** @param resources the GenericResources of a node or a reservation. */
export const countGenericResources = (resources: unknown): GenericResources => {
  const counts: Record<string, number> = {};
  for (const resource of Array.isArray(resources) ? (resources as Json[]) : []) {
    const namedKind = getAtPath(resource, 'NamedResourceSpec.Kind');
    const kind = namedKind ?? getAtPath(resource, 'DiscreteResourceSpec.Kind');
    if (typeof kind !== 'string') continue;
    const count = namedKind === undefined ? Number(getAtPath(resource, 'DiscreteResourceSpec.Value')) : 1;
    counts[kind] = (counts[kind] ?? 0) + count;
  }
  return counts;
};
