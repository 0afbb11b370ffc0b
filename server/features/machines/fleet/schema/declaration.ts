// The GraphQL type for a cluster's declaration and its current drift.

import { ActorRef, FailureRef } from '../../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { OperationRef } from '../../../../operations/schema/operation.ts';
import { toFailureInfo } from '../../../../platform/failure.ts';
import { ClusterRef } from '../../../../swarm/clusters/schema/cluster.ts';
import type { WatchedDeclaration } from '../declarations.ts';
import { FleetDifferenceRef } from './fleet-plan.ts';

const FleetDeclarationRef = builder.objectRef<WatchedDeclaration>('FleetDeclaration').implement({
  description: 'The fleet document last applied to a cluster, and how the cluster differs from it.',
  fields: (t) => ({
    document: t.exposeString('document', { description: 'The document as you sent it.' }),
    appliedAt: t.expose('appliedAt', { type: 'DateTime' }),
    actor: t.expose('actor', { type: ActorRef, description: 'Who applied it.' }),
    operation: t.field({
      type: OperationRef,
      nullable: true,
      ...withPermission('operation:read', 'The `applyFleet` operation.'),
      resolve: ({ operationId }, _, { operations }) => operations.find(operationId),
    }),
    drift: t.field({
      type: [FleetDifferenceRef],
      description:
        'Current differences. Skep reports them but does not correct them. To correct them, apply the document again.',
      resolve: ({ drift }) => [...drift.differences],
    }),
    driftSince: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When the cluster began to differ. Null if it does not.',
      resolve: ({ drift }) => drift.since,
    }),
    checkedAt: t.expose('checkedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the check behind `drift` began. Null if there was none since the server started.',
    }),
    failure: t.field({
      type: FailureRef,
      nullable: true,
      description: 'Why the last check failed. `drift` is then from the check before.',
      resolve: ({ failure }) => failure && toFailureInfo(failure),
    }),
  }),
});

builder.objectField(ClusterRef, 'fleet', (t) =>
  t.field({
    type: FleetDeclarationRef,
    nullable: true,
    description: 'The applied fleet document. Null if there is none or it was forgotten.',
    resolve: ({ id }, _, { declarations }) => declarations.find(id),
  }),
);
