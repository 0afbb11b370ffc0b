// The query `planFollow`.
import * as z from 'zod';
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { optional } from '../../../../operations/input.ts';
import { invalidInput } from '../../../../platform/failure.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { RequirementRef } from '../../stacks/schema/requirements.ts';
import { sensitiveFields, stackOptionFields } from '../follow/follow-input.ts';
import { type FollowPlan, type FollowPreview, planFollow } from '../plan/plan-follow.ts';
import { findRepository } from '../repository/find.ts';
import { CommitRef } from './commit.ts';
import { FollowVariableInput, LocalFileInput, stackOptionInputs } from './follow-inputs.ts';
import { GitSourcePlanRef } from './repository-plan.ts';

const InputStatusEnum = builder.enumType('GitInputStatus', {
  description: 'Whether the files and variables of a stack can be read from a commit.',
  values: {
    READY: {},
    UNCONFIRMED_VARIABLES: { description: 'The stack can be followed, and then waits.' },
    MISSING_VARIABLES: { description: 'The stack can be followed, and then waits.' },
    MISSING_FILE: {},
    UNSUPPORTED_FILE: {
      description: 'A file is in a submodule or Git LFS, is too large, or links to the outside.',
    },
    ENCRYPTED_FILE: { description: 'A file is encrypted with SOPS.' },
    RELATIVE_MOUNT: { description: 'A bind mount needs `mountsAsConfigs` or `hostFolder`.' },
    INVALID_FILE: {},
    CANNOT_DEPLOY: {
      description: 'Variables are missing, and the stack would be refused whatever their values are.',
    },
  } as const,
});

const FollowPreviewRef = builder.objectRef<FollowPreview>('FollowPreview').implement({
  description: 'A stack that can be passed to `followStack`, and what it needs.',
  fields: (t) => ({
    stack: t.exposeString('stack'),
    paths: t.exposeStringList('paths'),
    status: t.expose('status', {
      type: InputStatusEnum,
      description:
        'Unless READY, `plan.problems` and `requirements` have every obstacle that does not depend on missing values.',
    }),
    isRunning: t.exposeBoolean('isRunning', {
      description: 'Whether the cluster has services of this stack.',
    }),
    isFollowed: t.exposeBoolean('isFollowed'),
    repositoryVariables: t.exposeStringList('repositoryVariables', {
      description: 'The variables of the repository that it uses. Pass them as `confirmedVariables`.',
    }),
    newVariables: t.exposeStringList('newVariables', {
      description: 'Those of `repositoryVariables` that are not confirmed for it so far.',
    }),
    missingVariables: t.exposeStringList('missingVariables', {
      description: 'Without a value or a default.',
    }),
    requirements: t.expose('requirements', {
      type: [RequirementRef],
      description:
        'Unless READY, only those that do not depend on missing values. `isApproved` refers to its syncs. An object that another of these stacks creates has `ownerStack` and no `objectId`.',
    }),
    plan: t.field({
      type: GitSourcePlanRef,
      description: 'Its first sync, with `repositoryVariables` confirmed and `requirements` approved.',
      resolve: (preview) => preview,
    }),
  }),
});

const FollowPlanRef = builder.objectRef<FollowPlan>('FollowPlan').implement({
  description: 'The stacks of a commit compared with the cluster, read live.',
  fields: (t) => ({
    commit: t.expose('commit', { type: CommitRef, description: 'Pass its id to `followStack`.' }),
    stacks: t.expose('stacks', {
      type: [FollowPreviewRef],
      description: 'In the order that their shared objects need. Keep it in `followStack`.',
    }),
  }),
});

const PlanFollowInput = builder.inputType('PlanFollowInput', {
  description: 'The input of `planFollow`. For a followed stack, an omitted option keeps its value.',
  fields: (t) => ({
    cluster: t.id({ required: true }),
    repository: t.string({ required: true, description: 'Its name or id.' }),
    ref: t.string({ description: 'A branch, tag, full ref or commit. Default: the followed branch.' }),
    stack: t.string({ description: 'Omit it with a pattern.' }),
    paths: t.stringList({
      required: true,
      description:
        'Stack files, relative to the root of the repository. In a pattern, `*` is the name of the stack, and a later file that a stack lacks is left out.',
    }),
    exclude: t.stringList({
      description: 'Stacks, files or folders that a pattern leaves out. They may have `*`.',
    }),
    ...stackOptionInputs(t),
    confirmedVariables: t.stringList({ description: 'Default: all variables of the repository.' }),
    variables: t.field({ type: [FollowVariableInput], description: 'As in `followStack`.' }),
    localFiles: t.field({ type: [LocalFileInput], description: 'As in `followStack`.' }),
  }),
});

const inputSchema = z.object({
  ...stackOptionFields,
  ...sensitiveFields,
  stack: optional(stackOptionFields.stack),
  exclude: optional(z.array(z.string().min(1).max(255)).max(500), []),
  ref: optional(z.string()),
});

builder.queryField('planFollow', (t) =>
  t.field({
    type: FollowPlanRef,
    nullable: true,
    ...withPermission(
      'repository:write',
      'Shows what `followStack` would do for one stack or a pattern. It changes nothing and asks no registry. Null if you may not see the cluster. Codes: NOT_FOUND for the repository, the ref or a pattern without matches, FETCH_FAILED, and those of `services`.',
    ),
    extensions: { cost: 20_000 },
    args: { input: t.arg({ type: PlanFollowInput, required: true }) },
    resolve: (_, { input }, context) => {
      const [cluster] = listQueriedClusters(context, input.cluster);
      if (!cluster) return null;
      const { data, error } = inputSchema.safeParse(input);
      if (!data)
        throw invalidInput(
          ['input', ...(error.issues[0]?.path ?? [])],
          error.issues.map(({ path, message }) => `input.${path.join('.')} ${message}`).join(', '),
        );
      const repository = findRepository(context.repositories, [cluster.id], input.repository);
      const deps = { ...context, authorize: context.principals.authorize };
      return planFollow(deps, context.requester.actor, repository, data);
    },
  }),
);
