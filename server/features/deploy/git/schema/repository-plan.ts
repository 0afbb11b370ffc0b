// The query `planRepository`.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { WarningRef } from '../../../../operations/schema/operation.ts';
import { listQueriedClusters } from '../../../../swarm/clusters/query-scope.ts';
import { StackRemarkRef, StackStepRef } from '../../stacks/schema/stack-plan.ts';
import { planRepository, type RepositoryPlan, type SourcePlan } from '../plan/plan-repository.ts';
import { matchesRepository } from '../repository/find.ts';
import { CommitRef } from './commit.ts';

export const GitSourcePlanRef = builder.objectRef<SourcePlan>('GitSourcePlan').implement({
  description: 'What the sync of a commit would do to one stack. Stored variables appear as `***`.',
  fields: (t) => ({
    stack: t.exposeString('stack'),
    hasChanges: t.exposeBoolean('hasChanges'),
    restarts: t.exposeInt('restarts', { description: 'How many running tasks are replaced or ended.' }),
    steps: t.expose('steps', {
      type: [StackStepRef],
      description:
        'Empty if the commit leaves the inputs of the stack as they are, or if they cannot be read.',
    }),
    problems: t.exposeStringList('problems', {
      description: 'Why the sync would fail or wait for a person, including the problems of the steps.',
    }),
    hint: t.exposeString('hint', { nullable: true, description: 'What to do about `problems`.' }),
    warnings: t.expose('warnings', { type: [StackRemarkRef] }),
    clusterWarnings: t.expose('clusterWarnings', { type: [WarningRef], description: 'As in `StackPlan`.' }),
  }),
});

const RepositoryPlanRef = builder.objectRef<RepositoryPlan>('RepositoryPlan').implement({
  description: 'A commit compared with the cluster, read live.',
  fields: (t) => ({
    commit: t.expose('commit', { type: CommitRef }),
    stacks: t.expose('stacks', {
      type: [GitSourcePlanRef],
      description: 'The followed stacks for which you have service:write, in the order of their syncs.',
    }),
  }),
});

builder.queryField('planRepository', (t) =>
  t.field({
    type: RepositoryPlanRef,
    nullable: true,
    ...withPermission(
      'service:write',
      'Shows what a branch would change in the stacks that follow a repository. It changes nothing and asks no registry. Null if no stack that you may deploy follows the repository. Codes: NOT_FOUND for the ref, FETCH_FAILED, and those of `services`.',
    ),
    extensions: { cost: 20_000 },
    args: {
      repository: t.arg.id({ required: true, description: 'Its name or id.' }),
      cluster: t.arg.id({ required: true }),
      ref: t.arg.string({
        description:
          'A branch, a tag, a full ref or a commit. Only the stacks whose inputs it changes are compared. Default: the followed branch, with all stacks.',
      }),
    },
    resolve: (_, { repository: reference, cluster, ref = null }, context) => {
      const { principals, repositories, gitSources, requester } = context;
      const [found] = listQueriedClusters(context, cluster);
      const repository =
        found && repositories.list(found.id).find((item) => matchesRepository(item, String(reference)));
      if (!repository) return null;
      const sources = gitSources
        .list(found.id)
        .filter(({ repositoryId }) => repositoryId === repository.id)
        .filter(({ stack }) =>
          principals.authorize(requester.actor, 'service:write', { cluster: found.id, stack }),
        );
      if (sources.length === 0) return null;
      const deps = { ...context, authorize: principals.authorize };
      return planRepository(deps, requester.actor, { repository, ref, sources });
    },
  }),
);
