// Input types for filtering and sorting nodes.

import { builder } from '../../../graphql/builder.ts';
import { NodeRoleEnum } from '../../clusters/schema/enums.ts';
import type { nodeOrderFields } from '../list.ts';
import { AvailabilityEnum, NodeStateEnum, ReachabilityEnum } from './enums.ts';
import { HealthStateEnum } from './health.ts';

const LabelFilter = builder.inputType('LabelFilter', {
  description: 'Matches a label by its key, and optionally its value.',
  fields: (t) => ({
    key: t.string({ required: true }),
    value: t.string({ description: 'Null: any value.' }),
  }),
});
export const NodeFilterInput = builder.inputType('NodeFilter', {
  description: 'All conditions must match.',
  fields: (t) => ({
    clusters: t.idList(),
    ids: t.idList({ description: 'Full ids. For hostnames, use `text`.' }),
    text: t.string({ description: 'Part of the hostname, id or address. Ignores case.' }),
    role: t.field({ type: [NodeRoleEnum] }),
    availability: t.field({ type: [AvailabilityEnum] }),
    state: t.field({ type: [NodeStateEnum] }),
    health: t.field({ type: [HealthStateEnum], description: 'The state of `Node.health`.' }),
    reachability: t.field({ type: [ReachabilityEnum], description: 'Only managers have a reachability.' }),
    labels: t.field({ type: [LabelFilter], description: 'Node labels. All must match.' }),
  }),
});
export const NodeOrderInput = builder.inputType('NodeOrder', {
  description: 'How to sort nodes.',
  fields: (t) => ({
    field: t.field({
      type: builder.enumType('NodeOrderField', {
        description: 'What to sort nodes by.',
        values: [
          'HOSTNAME',
          'ID',
          'ROLE',
          'STATE',
          'AVAILABILITY',
          'ENGINE_VERSION',
          'JOINED_AT',
        ] as const satisfies readonly (keyof typeof nodeOrderFields)[],
      }),
      required: true,
    }),
    direction: t.field({
      type: builder.enumType('Direction', {
        description: 'A sort order: ascending or descending.',
        values: ['ASC', 'DESC'] as const,
      }),
      required: true,
    }),
  }),
});
