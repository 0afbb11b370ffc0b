// GraphQL enums for fleet documents.
import { builder } from '../../../../graphql/builder.ts';
import type { FleetKind } from '../fleet-plan.ts';

export const FleetKindEnum = builder.enumType('FleetKind', {
  description: 'What a difference is about.',
  values: {
    CLUSTER: { description: 'The cluster itself, which does not exist yet.' },
    HOST: { description: 'A host that is not a node of the cluster.' },
    NODE: { description: 'A node of the cluster.' },
    NETWORK: {},
    SERVICE: {},
    STACK: {},
  } satisfies Record<FleetKind, { description?: string }>,
});
