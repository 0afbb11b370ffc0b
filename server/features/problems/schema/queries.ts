// The problems query and the `isHealthy` field of a cluster.
import { wholeCluster } from '../../../../shared/grants.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { ClusterRef } from '../../../swarm/clusters/schema/cluster.ts';
import type { Problem } from '../problem.ts';
import { ProblemRef } from './problem.ts';

const listVisibleProblems = ({ problems, principals, requester }: Context): Problem[] =>
  problems
    .list()
    .filter(({ clusterId }) =>
      principals.authorize(requester.actor, 'cluster:read', wholeCluster(clusterId)),
    );

builder.queryField('problems', (t) =>
  t.field({
    type: [ProblemRef],
    ...withPermission(
      'cluster:read',
      'What is wrong in one cluster, or in all that you can see, worst first. Each problem has a cause and the next step.',
    ),
    args: { cluster: t.arg.id() },
    resolve: (_, { cluster }, context) =>
      listVisibleProblems(context).filter(
        ({ clusterId }) => cluster == null || clusterId === String(cluster),
      ),
  }),
);

builder.objectField(ClusterRef, 'isHealthy', (t) =>
  t.boolean({
    description: 'Whether `problems` has no error and no warning of the cluster.',
    resolve: ({ id }, _, { problems }) =>
      !problems.list().some(({ clusterId, severity }) => clusterId === id && severity !== 'NOTE'),
  }),
);
