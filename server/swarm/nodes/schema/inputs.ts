// Inputs that mutations of nodes share.
import { builder } from '../../../graphql/builder.ts';
import type { InputFields } from '../../../operations/schema/operation-mutation.ts';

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

/** The input fields that select a mutation's nodes. */
export const nodesFields = (t: InputFields) => ({
  nodes: t.field({ type: ['NodeRef'], required: true, description: 'All must be in the same cluster.' }),
  cluster: t.id({ description: 'Required unless you give full node ids or can see exactly one cluster.' }),
});
