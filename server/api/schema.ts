// Assembles the GraphQL schema. Importing a slice's schema adds its types to the builder.
import '../audit/schema.ts';
import '../operations/schema.ts';
import '../access/schema.ts';
import '../hosts/schema.ts';
import '../swarm/clusters/schema.ts';
import '../swarm/nodes/schema.ts';
import '../swarm/membership/schema.ts';
import '../swarm/secrets/schema.ts';
import '../swarm/networks/schema.ts';
import '../swarm/registries/schema.ts';
import '../swarm/services/schema.ts';
import '../swarm/objects/schema.ts';
import '../features/usage/schema.ts';
import '../features/stacks/schema.ts';
import '../features/versions/schema.ts';
import '../features/logs/schema.ts';
import '../features/fleet/schema.ts';
import '../features/maintenance/schema.ts';
import '../features/rebalance/schema.ts';
import '../features/what-if/schema.ts';
import '../features/problems/schema.ts';
import '../features/undo/schema.ts';
import '../features/webhooks/schema.ts';
import type { GraphQLSchema } from 'graphql';
import { builder } from '../graphql/builder.ts';
import { acceptNames } from './references.ts';

export const schema: GraphQLSchema = acceptNames(builder.toSchema({ sortSchema: false }));
