// GraphQL input types for the source of a stack.
import { builder } from '../../../../graphql/builder.ts';
import type { InputFields } from '../../../../operations/schema/operation-mutation.ts';
import { RegistryCredentialsInput } from '../../../../swarm/registries/schema/registry-credentials.ts';
import { ValueEncodingEnum } from '../../../../swarm/secrets/schema/enums.ts';

export const StackFileInput = builder.inputType('StackFileInput', {
  description: 'A stack file, or a file that it references.',
  fields: (t) => ({
    name: t.string({ required: true, description: 'For messages, such as `stack.yml`.' }),
    content: t.string({ required: true }),
  }),
});
const StackAttachmentInput = builder.inputType('StackAttachmentInput', {
  description: 'A file that a stack file names: an env_file, or the file of a secret or config.',
  fields: (t) => ({
    path: t.string({ required: true, description: 'Absolute, or relative to `folder`.' }),
    content: t.string({ required: true }),
    encoding: t.field({ type: ValueEncodingEnum, description: 'Default UTF8.' }),
  }),
});
export const StackVariableInput = builder.inputType('StackVariableInput', {
  description: 'A variable for interpolation in stack files.',
  fields: (t) => ({ name: t.string({ required: true }), value: t.string({ required: true }) }),
});

export const ResolveImageEnum = builder.enumType('ResolveImage', {
  description: 'When registries are asked for the digests of images, so that all nodes run the same one.',
  values: {
    ALWAYS: {},
    CHANGED: { description: 'For new services, and where the file names another image.' },
    NEVER: {},
  } as const,
});

const contentFields = (t: InputFields) => ({
  stack: t.string({ required: true, description: 'Name of the stack.' }),
  files: t.field({
    type: [StackFileInput],
    required: true,
    description:
      'Stack files in YAML. Later ones change earlier ones, as with docker. Stored encrypted in the version.',
  }),
  attachments: t.field({
    type: [StackAttachmentInput],
    description: 'Stored encrypted in the version, except the files of secrets.',
  }),
  variables: t.field({
    type: [StackVariableInput],
    description:
      'Variables that the files may use, such as `TAG` for `$TAG`. Stored encrypted in the version.',
  }),
  credentials: t.field({ type: [RegistryCredentialsInput], description: 'For private registries.' }),
  resolveImage: t.field({ type: ResolveImageEnum, description: 'Default ALWAYS.' }),
  requireDigest: t.boolean({
    description: 'Refuse with IMAGE_NOT_RESOLVED if a registry does not resolve a tag. Default: only warn.',
  }),
  folder: t.string({ description: 'Absolute folder where relative paths of the files begin. Default /.' }),
});

/** The fields that planStack and deployStack share. */
export const sourceFields = (t: InputFields) => ({
  cluster: t.id({ required: true }),
  ...contentFields(t),
  prune: t.boolean({
    description:
      'Remove services of the stack that the files no longer have, once the others have succeeded. One is removed first if another needs its port, data, name or reservations, or with `detach`. Default false.',
  }),
  rerunJobs: t.boolean({
    description: 'Also run the jobs that are unchanged and have completed. Default false.',
  }),
  reuseAttachments: t.boolean({
    description:
      'Attachments may be left out: a secret or config then keeps its value, and an env_file comes from the last stored version. Default false.',
  }),
  baseVersion: t.int({
    description:
      'The newest version that the caller knows, or 0 for none. If the stack was deployed, rolled back or removed since: OUTDATED_VERSION.',
  }),
});

export const PlanStackInput = builder.inputType('PlanStackInput', {
  description: 'The input of `planStack`.',
  fields: sourceFields,
});

export const FleetStackInput = builder.inputType('FleetStackInput', {
  description: 'The files of a stack that a fleet document names.',
  fields: contentFields,
});
