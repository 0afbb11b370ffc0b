// The subscription for drift changes.

import { builder } from '../../../../graphql/builder.ts';
import { unwrapEvent } from '../../../../graphql/event-stream.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
  toChangeEvent,
} from '../../../../operations/schema/events.ts';
import type { DeclarationEventPayload } from '../declarations.ts';
import { findNewDifferences } from '../drift.ts';
import type { Difference } from '../fleet-plan.ts';
import { FleetDifferenceRef } from './fleet-plan.ts';

type DriftEventPayload = ChangeEvent & {
  clusterId: string | null;
  of: DeclarationEventPayload;
  before: readonly Difference[];
};

const DriftEvent = builder.objectRef<DriftEventPayload>('DriftEvent').implement({
  interfaces: [ChangeEventRef],
  description:
    'ADDED: a fleet document was applied for the first time. UPDATED: the differences changed, or a document was applied again. REMOVED: the document was forgotten, or the cluster is gone.',
  fields: (t) => ({
    clusterId: t.exposeID('clusterId', { nullable: true }),
    drift: t.field({
      type: [FleetDifferenceRef],
      description: 'All differences at that time.',
      resolve: ({ of }) => [...of.drift.differences],
    }),
    appeared: t.field({
      type: [FleetDifferenceRef],
      description: 'Differences that are new or have a new value.',
      resolve: ({ of, before }) => findNewDifferences(of.drift.differences, before),
    }),
    gone: t.field({
      type: [FleetDifferenceRef],
      description: 'Earlier differences that no longer exist.',
      resolve: ({ of, before }) => findNewDifferences(before, of.drift.differences),
    }),
  }),
});

addChangeSubscription('driftChanged', {
  type: DriftEvent,
  topic: 'FLEET',
  permission: 'cluster:read',
  description: 'Sends every change in the differences between clusters and their fleet documents.',
  args: (arg) => ({ cluster: arg.id({ description: 'Default: all clusters that you can see.' }) }),
  matches: ({ clusterId }, { cluster }) => cluster == null || clusterId === cluster,
  resolve: (item, context) => {
    const before = unwrapEvent(item).before as DeclarationEventPayload | null;
    return {
      ...toChangeEvent<DeclarationEventPayload>(item, context),
      before: before?.drift.differences ?? [],
    };
  },
});
