// What an explorer such as GraphiQL shows first: the schema's description, and the core before the other root fields.
import { type GraphQLNamedType, GraphQLSchema } from 'graphql';

const description = `Skep manages the nodes of Docker Swarm clusters, and records who changed them.

- **Nodes:** list them with \`nodes\`, and follow their health with \`nodeChanged\`.
- **Join tokens:** \`joinHosts\` needs none; see also \`revealJoinToken\` and \`rotateJoinToken\`.
- **Labels:** \`updateNodeLabels\`.
- **Roles and availability:** \`promoteNodes\`, \`demoteNodes\`, \`drainNodes\` and \`setNodeAvailability\`.
- **Audit:** \`nodeHistory\` and \`auditLog\`.

These fields come first in each root type. A mutation returns an operation, also if it is refused, so check its \`state\`. Add \`dryRun: true\` to see its warnings without changing anything.`;

const coreFields: Readonly<Record<'Query' | 'Mutation' | 'Subscription', readonly string[]>> = {
  Query: ['nodes', 'node', 'clusters', 'cluster', 'nodeHistory', 'auditLog'],
  Mutation: [
    'updateNodeLabels',
    'promoteNodes',
    'demoteNodes',
    'drainNodes',
    'setNodeAvailability',
    'revealJoinToken',
    'rotateJoinToken',
    'joinHosts',
  ],
  Subscription: ['nodeChanged', 'auditRecorded'],
};

const byName = (a: GraphQLNamedType, b: GraphQLNamedType): number => a.name.localeCompare(b.name, 'en');

/** Returns the schema with its description and sorted types. The root fields are reordered in place. */
export const addOverview = (schema: GraphQLSchema): GraphQLSchema => {
  for (const root of [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()]) {
    const fields = root?.getFields() ?? {};
    const core = coreFields[root?.name as keyof typeof coreFields];
    for (const name of new Set([...core, ...Object.keys(fields).sort()])) {
      const field = fields[name];
      if (!field) throw new Error(`${root} has no field ${name}`);
      // Introspection lists the fields in the order in which they were inserted.
      delete fields[name];
      fields[name] = field;
    }
  }
  const config = schema.toConfig();
  return new GraphQLSchema({ ...config, description, types: config.types.toSorted(byName) });
};
