// The planFleet query.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { FleetStackInput } from '../../../deploy/stacks/schema/inputs.ts';
import { parseStackFiles } from '../stack-files.ts';
import { FleetPlanRef } from './fleet-plan.ts';

builder.queryFields((t) => ({
  planFleet: t.field({
    type: FleetPlanRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'Shows what a fleet document would change, without changing anything. The document is YAML or JSON with at most 131,072 characters; its schema is docs/fleet.schema.json. Reads live: always the nodes, and networks and services if the document has any. Compares only the fields that the document sets. Null if the document names a cluster by an id that does not exist or that you may not see. Codes: BAD_USER_INPUT with the line, NOT_FOUND for a host, CLUSTER_UNREACHABLE, NO_SUITABLE_MANAGER, NOT_ALLOWED (no manager’s agent allows reading services), and the engine’s. Also requires the permission host:read.',
    ),
    authScopes: (_, __, { principals, requester }) =>
      principals.authorize(requester.actor, 'cluster:read', 'anywhere') &&
      principals.authorize(requester.actor, 'host:read', 'anywhere'),
    extensions: { cost: 1_000 },
    args: {
      document: t.arg.string({ required: true }),
      stacks: t.arg({
        type: [FleetStackInput],
        description:
          'Files of each stack in the document, which then also needs the permission service:write. Without any, Skep only tells stacks that are missing.',
      }),
    },
    resolve: async (_, { document: text, stacks }, { planFleet, requester }) => {
      const document = await planFleet.parse(text);
      const files = stacks ? parseStackFiles(JSON.stringify(stacks)) : null;
      return planFleet.canResolveCluster(document, requester)
        ? planFleet.plan(document, requester, files)
        : null;
    },
  }),
}));
