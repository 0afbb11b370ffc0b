// Sorts the root fields and types of the GraphQL schema into the subjects of the API reference.
import {
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLSchema,
  getNamedType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isSpecifiedScalarType,
  isUnionType,
} from 'graphql';

export type ApiSubject = { file: string; title: string; pattern: RegExp };
export type RootField = { operation: string; field: GraphQLField<unknown, unknown> };

/** A name belongs to the first subject whose pattern matches it. */
const apiSubjects: readonly ApiSubject[] = [
  {
    file: 'nodes.md',
    title: 'Nodes',
    pattern: /node|joinHosts|leaveSwarm|whatIf|singleFailure|outage|observationGap/i,
  },
  { file: 'hosts.md', title: 'Hosts', pattern: /host(?!Key)|enrolment|agent|preflight/i },
  {
    file: 'clusters.md',
    title: 'Clusters and tokens',
    pattern: /cluster|joinToken|unlock|rotateCA|adoption/i,
  },
  { file: 'operations.md', title: 'Operations and audit', pattern: /operation|audit|eventCursor|^Impact$/i },
  { file: 'maintenance.md', title: 'Maintenance and fleet documents', pattern: /maintenance|fleet|drift/i },
  { file: 'services.md', title: 'Services and logs', pattern: /service|^log|task/i },
  { file: 'git.md', title: 'Git', pattern: /repositor|^git|follow|hostKey|(pause|resume)Stack/i },
  { file: 'stacks.md', title: 'Stacks', pattern: /stack|^version|^RolledBackUpdate/i },
  {
    file: 'resources.md',
    title: 'Networks, volumes, secrets and registries',
    pattern: /network|volume|dataMove|(?<!webhook)secret|config|registry/i,
  },
  {
    file: 'problems.md',
    title: 'Problems and alarms',
    pattern: /problem|silence|notification|webhook|deliver/i,
  },
  {
    file: 'access.md',
    title: 'Access and the server',
    pattern:
      /access|account|apiKey|session|signIn|password|secondFactor|permission|viewer|serverVersion|backup/i,
  },
];

const findSubject = (name: string): ApiSubject | undefined =>
  apiSubjects.find(({ pattern }) => pattern.test(name));

/** @throws Error if a root field belongs to no subject. */
export const groupRootFields = (schema: GraphQLSchema): Map<ApiSubject, RootField[]> => {
  const groups = new Map(apiSubjects.map((subject) => [subject, [] as RootField[]]));
  for (const root of [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()])
    for (const field of Object.values(root?.getFields() ?? {})) {
      const subject = findSubject(field.name);
      if (!root || !subject) throw new Error(`Add ${field.name} to a subject in api-subjects.ts`);
      groups.get(subject)?.push({ operation: root.name.toLowerCase(), field });
    }
  return groups;
};

const listFieldTypes = ({ type, args }: GraphQLField<unknown, unknown>): GraphQLNamedType[] =>
  [type, ...args.map((argument) => argument.type)].map((wrapped) => getNamedType(wrapped));

const listUsedTypes = (schema: GraphQLSchema, type: GraphQLNamedType): readonly GraphQLNamedType[] => {
  if (isUnionType(type)) return type.getTypes();
  if (isInputObjectType(type))
    return Object.values(type.getFields()).map((field) => getNamedType(field.type));
  if (isObjectType(type))
    return [...type.getInterfaces(), ...Object.values(type.getFields()).flatMap(listFieldTypes)];
  if (isInterfaceType(type))
    return [...schema.getPossibleTypes(type), ...Object.values(type.getFields()).flatMap(listFieldTypes)];
  return [];
};

/** A type whose name matches no subject belongs to the subject of the nearest root field that uses it. */
export const mapTypesToSubjects = (schema: GraphQLSchema): Map<GraphQLNamedType, ApiSubject> => {
  const subjects = new Map<GraphQLNamedType, ApiSubject>();
  const add = (type: GraphQLNamedType, nearest: ApiSubject): void => {
    if (!subjects.has(type) && !isSpecifiedScalarType(type))
      subjects.set(type, findSubject(type.name) ?? nearest);
  };
  for (const [subject, fields] of groupRootFields(schema))
    for (const type of fields.flatMap(({ field }) => listFieldTypes(field))) add(type, subject);
  // A map's iterator also visits entries that are added meanwhile, which makes this a breadth-first search.
  for (const [type, subject] of subjects) for (const used of listUsedTypes(schema, type)) add(used, subject);
  return subjects;
};
