// The GraphQL mutations for secrets and configs.

import { type InputFields, operationMutation } from '../../../operations/schema/operation-mutation.ts';
import { LabelInput } from '../../nodes/schema/inputs.ts';
import { createConfigMutation, createSecretMutation } from '../create.ts';
import { removeConfigMutation, removeSecretMutation } from '../remove.ts';
import { ValueEncodingEnum } from './enums.ts';

const valueHandlingNote =
  'The value is sent only to a manager’s engine. Skep does not store, log or return it. Pass it as a variable, not in the query text.';

/** @param maxBytes the maximum size of a value, formatted for the description. */
const createInputFields = (t: InputFields, maxBytes: string) => ({
  cluster: t.id({ required: true }),
  name: t.string({ required: true, description: 'At most 64 letters, digits, `-`, `_` and `.`.' }),
  value: t.string({
    required: true,
    description: `1 to ${maxBytes} bytes. Over a WebSocket, the whole message can have at most 262,144 bytes.`,
  }),
  encoding: t.field({ type: ValueEncodingEnum, description: 'Default UTF8.' }),
  templateDriver: t.string({
    description:
      'Replaces templates such as `{{.Node.Hostname}}` in the value, for each task. Docker has one: golang.',
  }),
  labels: t.field({
    type: [LabelInput],
    description: 'Not secret. If a key appears twice, the last one counts.',
  }),
});

operationMutation(createSecretMutation, {
  description: `Creates a swarm secret and waits until a manager lists it. ${valueHandlingNote} NAME_TAKEN: the name exists; a secret’s value cannot be changed.`,
  fields: (t) => ({
    ...createInputFields(t, '511,999'),
    driver: t.string({
      description: 'An engine plugin that has the value. Then `value` may be empty.',
    }),
  }),
});
operationMutation(createConfigMutation, {
  description: `Creates a swarm config and waits until a manager lists it. ${valueHandlingNote} NAME_TAKEN: the name exists; a config’s value cannot be changed.`,
  fields: (t) => createInputFields(t, '1,023,999'),
});
operationMutation(removeSecretMutation, {
  description:
    'Removes an unused secret and waits until a manager no longer lists it. IN_USE: services use it; the message names them.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    secret: t.string({ required: true, description: 'Full id or exact name.' }),
  }),
});
operationMutation(removeConfigMutation, {
  description:
    'Removes an unused config and waits until a manager no longer lists it. IN_USE: services use it; the message names them.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    config: t.string({ required: true, description: 'Full id or exact name.' }),
  }),
});
