import type { GenericResource } from '../../../../shared/service-spec.ts';

/** The count per resource kind. */
export type GenericResources = Readonly<Record<string, number>>;

/** @param resources the GenericResources of a node or a reservation. */
export const countGenericResources = (resources: unknown): GenericResources => {
  const counts: Record<string, number> = {};
  for (const resource of Array.isArray(resources) ? (resources as GenericResource[]) : []) {
    const namedKind = resource.NamedResourceSpec?.Kind;
    const kind = namedKind ?? resource.DiscreteResourceSpec?.Kind;
    if (typeof kind !== 'string') continue;
    const count = namedKind === undefined ? Number(resource.DiscreteResourceSpec?.Value) : 1;
    counts[kind] = (counts[kind] ?? 0) + count;
  }
  return counts;
};
