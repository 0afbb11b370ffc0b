// Derives the requests for every root field from the schema and the rules.
import { isStackField } from '../../../../server/api/stack-fields.ts';
import { matrix } from '../matrix.ts';
import { type ClusterObjects, mutationInputs } from '../mutation-inputs.ts';
import { type Field, listRootFields, type RootType, selectAll } from '../selections.ts';
import type { GraphQLRequest } from './clients.ts';
import type { StackObjects } from './clusters.ts';
import type { Place } from './model.ts';
import { clusterMutationRules, type Rule, readRules, stackMutationRules } from './rules.ts';

export type FieldRequest = GraphQLRequest & {
  root: RootType;
  field: string;
  rule: Rule;
  permissions: readonly string[];
  /** Null if the request refers to no object. */
  place: Place | null;
  /** Whether the document has only fields that are open to a caller who has only stacks. */
  hasOnlyStackFields: boolean;
};

export type Targets = { clusters: readonly ClusterObjects[]; places: readonly StackObjects[] };

/** Deeper selections of these fields cost more than a document may. */
const maxDepths: Record<string, number> = { stacks: 2 };

const listRules = (root: RootType, name: string): readonly Rule[] => {
  if (root !== 'Mutation') return [readRules[root][name] ?? []].flat();
  const args = mutationInputs[name];
  return [
    stackMutationRules[name] ??
      (args ? { target: 'cluster' as const, args, ...clusterMutationRules[name] } : []),
  ].flat();
};

const listCalls = (
  rule: Rule,
  { clusters, places }: Targets,
): { place: Place | null; args: object | null }[] => {
  if (rule.target === 'stack') return places.map((place) => ({ place, args: rule.args(place) }));
  if (rule.target === 'cluster' || rule.target === 'list')
    return clusters.map((objects) => ({
      place: { cluster: 'needsAllClusters' in rule ? null : objects.cluster, stack: null },
      args: rule.args(objects),
    }));
  return [{ place: rule.target === 'server' ? { cluster: null, stack: null } : null, args: rule.args ?? {} }];
};

const formatDocument = (root: RootType, field: Field, variables: object, selection: string): string => {
  const args = field.args.filter(({ name }) => name in variables);
  const formatList = (format: (arg: Field['args'][number]) => string): string =>
    args.length === 0 ? '' : `(${args.map(format).join(', ')})`;
  const definitions = formatList(({ name, type }) => `$${name}: ${type}`);
  return `${root.toLowerCase()}${definitions} { ${field.name}${formatList(({ name }) => `${name}: $${name}`)}${selection} }`;
};

/**
 * A field that is open to stacks gets a second document, with the subfields that the server lists as open. Whatever is
 * added to that list is therefore searched for markers.
 * @param commonArgs are added to every request.
 */
export const listRequests = (root: RootType, targets: Targets, commonArgs: object = {}): FieldRequest[] =>
  listRootFields(root).flatMap((field) => {
    const maxDepth = root === 'Query' ? 4 : 3;
    const stackSelection = selectAll(field.type, {
      maxDepth: maxDepths[field.name] ?? maxDepth,
      filter: isStackField,
    });
    const fullSelection = selectAll(field.type, { maxDepth: maxDepths[field.name] ?? maxDepth });
    const permission = matrix[root][field.name]?.permission;
    return listRules(root, field.name).flatMap((rule) =>
      listCalls(rule, targets).flatMap(({ place, args }) => {
        if (args === null) return [];
        const variables =
          root === 'Mutation' ? { input: { ...args, dryRun: true } } : { ...commonArgs, ...args };
        return [...new Set(rule.forStacks ? [stackSelection, fullSelection] : [fullSelection])].map(
          (selection) => ({
            query: formatDocument(root, field, variables, selection),
            variables,
            root,
            field: field.name,
            rule,
            permissions: [...(permission ? [permission] : []), ...(rule.alsoNeeds ?? [])],
            place,
            hasOnlyStackFields: rule.forStacks === true && selection === stackSelection,
          }),
        );
      }),
    );
  });
