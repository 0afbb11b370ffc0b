// The problems query and the `isHealthy` field of a cluster.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { ClusterRef } from '../../../../swarm/clusters/schema/cluster.ts';
import { ProblemRef } from './problem.ts';
import { toVisibleProblem } from './visible-problems.ts';

builder.queryField('problems', (t) =>
  t.field({
    type: [ProblemRef],
    ...withPermission(
      'cluster:read',
      'What is wrong in one cluster, or in all that you can see, worst first. Each problem has a cause and the next step. A grant for stacks shows the problems of their services and repositories, and outages of the whole cluster.',
    ),
    args: { cluster: t.arg.id() },
    resolve: async (_, { cluster }, context) => {
      await context.problems.refreshAfterReplacement();
      return context.problems
        .list()
        .filter(({ clusterId }) => cluster == null || clusterId === String(cluster))
        .flatMap((problem) => toVisibleProblem(context, problem) ?? []);
    },
  }),
);

builder.objectField(ClusterRef, 'isHealthy', (t) =>
  t.boolean({
    description: 'Whether `problems` has no error and no warning of the cluster. False while `isUnrecorded`.',
    resolve: ({ id, unrecordedSince }, _, { problems }) =>
      !unrecordedSince &&
      !problems.list().some(({ clusterId, severity }) => clusterId === id && severity !== 'NOTE'),
  }),
);
