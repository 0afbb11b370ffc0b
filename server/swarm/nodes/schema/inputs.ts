// Inputs that mutations of nodes share.

import { builder } from '../../../graphql/builder.ts';
import type { InputFields } from '../../../operations/schema/operation-mutation.ts';
import { NodeRoleEnum } from '../../clusters/schema/enums.ts';
import { AvailabilityEnum } from './enums.ts';

export const LabelInput = builder.inputType('LabelInput', {
  description: 'A label to set.',
  fields: (t) => ({
    key: t.string({
      required: true,
      description: 'At most 255 characters. No `=`, white space or control characters.',
    }),
    value: t.string({ description: 'At most 4,096 characters. Default: empty.' }),
  }),
});

const ExpectedLabelInput = builder.inputType('ExpectedLabelInput', {
  description: 'A label that a node must have, or must not have.',
  fields: (t) => ({
    key: t.string({ required: true }),
    value: t.string({
      description: 'Null if the node must not have the label. Empty for a label without a value.',
    }),
  }),
});

const ExpectedNodeInput = builder.inputType('ExpectedNodeInput', {
  description: 'Values that a node must have. What you leave out is not compared.',
  fields: (t) => ({
    node: t.field({ type: 'NodeRef', description: 'One of the mutation’s nodes. Default: each of them.' }),
    availability: t.field({ type: AvailabilityEnum }),
    role: t.field({ type: NodeRoleEnum }),
    labels: t.field({ type: [ExpectedLabelInput] }),
  }),
});

/** The input fields that select a mutation's nodes. */
export const nodesFields = (t: InputFields) => ({
  nodes: t.field({ type: ['NodeRef'], required: true, description: 'All must be in the same cluster.' }),
  cluster: t.id({ description: 'Required unless you give full node ids or can see exactly one cluster.' }),
});

export const conditionalNodesFields = (t: InputFields) => ({
  ...nodesFields(t),
  expected: t.field({
    type: [ExpectedNodeInput],
    description:
      'Refuses the change with PRECONDITION_FAILED unless the nodes have these values. Each node is compared again when it is written.',
  }),
});
