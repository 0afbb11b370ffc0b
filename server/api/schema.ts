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
import '../features/admin/backup/schema.ts';
import '../features/inspect/usage/schema.ts';
import '../features/storage/volumes/schema.ts';
import '../features/deploy/stacks/schema.ts';
import '../features/deploy/versions/schema.ts';
import '../features/inspect/logs/schema.ts';
import '../swarm/child-operations/schema.ts';
import '../features/machines/auto-join/schema.ts';
import '../features/machines/fleet/schema.ts';
import '../features/deploy/git/schema.ts';
import '../features/machines/maintenance/schema.ts';
import '../features/storage/move/schema.ts';
import '../features/machines/decommission/schema.ts';
import '../features/machines/rebalance/schema.ts';
import '../features/machines/adoption/schema.ts';
import '../features/disaster-recovery/what-if/schema.ts';
import '../features/disaster-recovery/rebuild/schema.ts';
import '../features/machines/replacement/schema.ts';
import '../features/disaster-recovery/recovery/schema.ts';
import '../features/monitoring/problems/schema.ts';
import '../features/deploy/undo/schema.ts';
import '../features/monitoring/webhooks/schema.ts';
import '../features/monitoring/notifications/schema.ts';
import '../features/people/offboarding/schema.ts';
import type { GraphQLSchema } from 'graphql';
import { builder } from '../graphql/builder.ts';
import { describeEnumGrowth } from './enum-growth.ts';
import { escapeMessages } from './escape-messages.ts';
import { nameClusters } from './name-clusters.ts';
import { acceptNames } from './references.ts';
import { scopeRootFields } from './root-scope.ts';
import { addOverview } from './schema-overview.ts';
import { omitDraftLocations } from './standard-directives.ts';

export const schema: GraphQLSchema = escapeMessages(
  acceptNames(
    scopeRootFields(
      nameClusters(
        addOverview(describeEnumGrowth(omitDraftLocations(builder.toSchema({ sortSchema: false })))),
      ),
    ),
  ),
);
