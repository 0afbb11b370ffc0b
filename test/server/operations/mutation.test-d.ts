// The compiler rejects GraphQL input fields that differ from a mutation's zod schema. This file is only
// type-checked, by `npm run check`.
import * as z from 'zod';
import { builder } from '../../../server/graphql/builder.ts';
import { optional } from '../../../server/operations/input.ts';
import { defineMutation } from '../../../server/operations/mutation.ts';
import { operationMutation } from '../../../server/operations/schema/operation-mutation.ts';

const description = 'An example.';
const rename = defineMutation(
  'renameHost',
  'host:update',
  z.object({ id: z.string(), name: optional(z.string()) }),
);

// @ts-expect-error The permission does not exist.
defineMutation('renameHost', 'host:rename', rename.input);
// @ts-expect-error The name is not in `MutationName`, so it would have no verb and no command.
defineMutation('rename', 'host:update', rename.input);

operationMutation(rename, {
  description,
  fields: (t) => ({ id: t.id({ required: true }), name: t.string() }),
});
// @ts-expect-error `name` is missing.
operationMutation(rename, { description, fields: (t) => ({ id: t.id({ required: true }) }) });
// @ts-expect-error `id` is required.
operationMutation(rename, { description, fields: (t) => ({ id: t.id(), name: t.string() }) });
// @ts-expect-error `name` is a string.
operationMutation(rename, { description, fields: (t) => ({ id: t.id({ required: true }), name: t.int() }) });
operationMutation(rename, {
  description,
  // @ts-expect-error The zod schema would drop `force`.
  fields: (t) => ({ id: t.id({ required: true }), name: t.string(), force: t.boolean() }),
});

const label = defineMutation(
  'updateNodeLabels',
  'node:label',
  z.object({ set: z.array(z.object({ key: z.string() })) }),
);
const KeyInput = builder.inputType('KeyInput', { fields: (t) => ({ key: t.string({ required: true }) }) });
const PairInput = builder.inputType('PairInput', {
  fields: (t) => ({ key: t.string({ required: true }), value: t.string() }),
});

operationMutation(label, {
  description,
  fields: (t) => ({ set: t.field({ type: [KeyInput], required: true }) }),
});
operationMutation(label, {
  description,
  // @ts-expect-error The zod schema would drop the nested `value`.
  fields: (t) => ({ set: t.field({ type: [PairInput], required: true }) }),
});
