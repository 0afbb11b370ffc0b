// GraphQL input types for following a stack.
import { builder } from '../../../../graphql/builder.ts';
import type { InputFields } from '../../../../operations/schema/operation-mutation.ts';
import { ValueEncodingEnum } from '../../../../swarm/secrets/schema/enums.ts';
import { resourceFields } from '../../stacks/schema/approvals.ts';
import { ResolveImageEnum } from '../../stacks/schema/inputs.ts';

const ApprovalInput = builder.inputType('FollowApprovalInput', {
  description: 'A resource to approve for a followed stack, exactly as its `StackRequirement` was shown.',
  fields: (t) => ({
    ...resourceFields(t),
    ownerStack: t.string({
      description: 'For a network, secret or config that does not exist yet: the stack that will create it.',
    }),
    root: t.boolean({
      description:
        'Required if it amounts to root: anyone who can push then has root on the hosts. Only the source may use it. Requires service:engine. Default false.',
    }),
  }),
});

/** The options of one stack, without its variables and local files. */
export const stackOptionInputs = (t: InputFields) => ({
  confirmedVariables: t.stringList({
    description:
      'The variables of the repository that the stack may use. A commit that names another one waits.',
  }),
  readDotEnv: t.boolean({ description: 'Take variables from `.env` beside the first file. Default true.' }),
  hostFolder: t.string({
    description: 'The folder on the nodes in which relative bind mounts start. Empty for none.',
  }),
  mountsAsConfigs: t.boolean({
    description: 'Deliver the committed files of relative bind mounts as configs. Default false.',
  }),
  prune: t.boolean({ description: 'Remove services that the files no longer have. Default false.' }),
  resolveImage: t.field({ type: ResolveImageEnum, description: 'Default CHANGED.' }),
  requireDigest: t.boolean({ description: 'As in `deployStack`. Default false.' }),
  rerunJobs: t.boolean({ description: 'As in `deployStack`. Default false.' }),
  rollbackOnFailure: t.boolean({ description: 'As in `deployStack`. Default true.' }),
  deadlineSeconds: t.int({ description: 'For each deployment: 1 to 86,400. Default 600.' }),
});

export const FollowedStackInput = builder.inputType('FollowedStackInput', {
  description: 'A stack to follow. If it is followed already, an omitted option keeps its value.',
  fields: (t) => ({
    stack: t.string({ required: true }),
    paths: t.stringList({
      required: true,
      description: 'Its stack files, relative to the root of the repository.',
    }),
    ...stackOptionInputs(t),
    manual: t.boolean({ description: 'Later commits wait for `syncRepository`. Default false.' }),
    approvals: t.field({
      type: [ApprovalInput],
      description: 'Added to its approvals, by the rules of `approveStack`.',
    }),
  }),
});

export const FollowVariableInput = builder.inputType('FollowVariableInput', {
  description: 'A variable of followed stacks. It overrides that of the repository, and is stored encrypted.',
  fields: (t) => ({
    stack: t.string({ description: 'Default: all stacks of this input.' }),
    name: t.string({ required: true }),
    value: t.string({ required: true }),
  }),
});

export const LocalFileInput = builder.inputType('LocalFileInput', {
  description:
    'A referenced file that is not in git. An env file or config is stored encrypted. A secret is never stored: it keeps its value in later syncs.',
  fields: (t) => ({
    stack: t.string({ description: 'Default: each stack of this input that references it.' }),
    path: t.string({
      required: true,
      description: 'As the stack file has it, or relative to the root of the repository.',
    }),
    content: t.string({ required: true }),
    encoding: t.field({ type: ValueEncodingEnum, description: 'Default UTF8.' }),
  }),
});
