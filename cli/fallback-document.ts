// Removes from a GraphQL document what an older server lacks. It is loaded only for such a server.
import { type FieldNode, Kind, type NameNode, parse, print, visit } from 'graphql';
import {
  fieldsAfter030,
  fieldsAfter040,
  fragmentsAfter030,
  fragmentsAfter040,
  newerFields,
  newestFields,
  type ServerAge,
} from './older-server.ts';

/** Other types have a field named `services` too. */
const isImpactServices = ({ name, selectionSet }: FieldNode): boolean =>
  name.value === 'services' &&
  (selectionSet?.selections ?? []).some((child) => child.kind === Kind.FIELD && child.name.value === 'fate');

/** `Query.stacks` got `allowStale` together with `Stack.stale`. */
const withoutStaleStacks = (field: FieldNode): FieldNode =>
  visit(field, {
    Argument: ({ name }) => (name.value === 'allowStale' ? null : undefined),
    Field: ({ alias }) => (alias?.value === 'isStale' ? null : undefined),
  });

export const withoutNewerFields = (document: string, age: Exclude<ServerAge, 0>): string => {
  const missing = [fieldsAfter040, fieldsAfter030, newestFields, newerFields].slice(0, age).flat();
  const missingFragments = [fragmentsAfter040, fragmentsAfter030].slice(0, age).flat();
  const omitNewerFragment = ({ name }: { name: NameNode }): null | undefined =>
    missingFragments.includes(name.value) ? null : undefined;
  return print(
    visit(parse(document), {
      FragmentSpread: omitNewerFragment,
      FragmentDefinition: omitNewerFragment,
      Field: (field) => {
        if (missing.includes(field.name.value) && !field.arguments?.length) return null;
        if (age < 4) return undefined;
        if (isImpactServices(field)) return null;
        return field.name.value === 'stacks' ? withoutStaleStacks(field) : undefined;
      },
    }),
  );
};
