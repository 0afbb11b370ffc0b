// Adds `Cluster.successorId` and `Cluster.stepsAfterRebuild`.
import { builder } from '../../../../graphql/builder.ts';
import { NextStepRef } from '../../../../graphql/next-step.ts';
import { ClusterRef } from '../../../../swarm/clusters/schema/cluster.ts';
import { listOpenFollowUps } from '../open-follow-ups.ts';
import { describeRemainingWork } from '../remaining-work.ts';

builder.objectFields(ClusterRef, (t) => ({
  successorId: t.id({
    nullable: true,
    description: 'The cluster that has taken its place in a rebuild. Null if there is none.',
    resolve: ({ id, dissolvedAt }, _, { rebuilds, clusters }) => {
      const record = rebuilds.find(id);
      return dissolvedAt && record?.isTakenOver ? clusters.find(record.into)?.id : null;
    },
  }),
  stepsAfterRebuild: t.field({
    type: [NextStepRef],
    description:
      'What is left to do since a lost cluster was rebuilt in this one, in order. `problems` lists each step too, as REBUILD_UNFINISHED.',
    extensions: { cost: 100 },
    resolve: async ({ id }, _, context) => {
      const records = context.rebuilds.list().filter(({ into, isTakenOver }) => into === id && isTakenOver);
      const work = await Promise.all(
        records.map(async (record) =>
          describeRemainingWork(context, record, await listOpenFollowUps(context, record)),
        ),
      );
      return work.flat().map(({ next }) => next);
    },
  }),
}));
