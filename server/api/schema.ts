// Assembles the GraphQL schema. Importing a slice's schema adds its types to the builder.
import '../audit/schema.ts';
import '../operations/schema.ts';
import '../access/schema.ts';
import '../hosts/schema.ts';
import '../swarm/clusters/schema.ts';
import '../swarm/tokens/schema.ts';
import '../swarm/nodes/schema.ts';
import '../swarm/membership/schema.ts';
import '../swarm/outages/schema.ts';
import '../swarm/secrets/schema.ts';
import '../swarm/networks/schema.ts';
import '../swarm/registries/schema.ts';
import '../swarm/services/schema.ts';
import '../swarm/drain/schema.ts';
import '../swarm/objects/schema.ts';
import '../features/backup/schema.ts';
import '../features/usage/schema.ts';
import '../features/volumes/schema.ts';
import '../features/stacks/schema.ts';
import '../features/versions/schema.ts';
import '../features/logs/schema.ts';
import '../features/child-operations/schema.ts';
import '../features/auto-join/schema.ts';
import '../features/fleet/schema.ts';
import '../features/git/schema.ts';
import '../features/maintenance/schema.ts';
import '../features/move/schema.ts';
import '../features/retirement/schema.ts';
import '../features/rebalance/schema.ts';
import '../features/adoption/schema.ts';
import '../features/what-if/schema.ts';
import '../features/rebuild/schema.ts';
import '../features/replacement/schema.ts';
import '../features/recovery/schema.ts';
import '../features/problems/schema.ts';
import '../features/undo/schema.ts';
import '../features/webhooks/schema.ts';
import '../features/notifications/schema.ts';
import type { GraphQLSchema } from 'graphql';
import { builder } from '../graphql/builder.ts';
import { escapeMessages } from './escape-messages.ts';
import { acceptNames } from './references.ts';
import { scopeRootFields } from './root-scope.ts';
import { addOverview } from './schema-overview.ts';

export const schema: GraphQLSchema = escapeMessages(
  acceptNames(scopeRootFields(addOverview(builder.toSchema({ sortSchema: false })))),
);
