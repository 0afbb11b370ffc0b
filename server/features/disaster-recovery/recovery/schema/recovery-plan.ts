// Adds `Cluster.recoveryPlan`.
import { wholeCluster } from '../../../../../shared/grants.ts';
import { builder } from '../../../../graphql/builder.ts';
import { NextStepRef } from '../../../../graphql/next-step.ts';
import { ClusterRef } from '../../../../swarm/clusters/schema/cluster.ts';
import { type Loss, lossKinds } from '../losses.ts';
import { planRecovery, type RecoveryPlan } from '../recovery-plan.ts';

const LossKindEnum = builder.enumType('RecoveryLossKind', {
  description: 'A kind of thing that a new swarm does not get back.',
  values: Object.keys(lossKinds) as Loss['kind'][],
});
const LossRef = builder.objectRef<Loss>('RecoveryLoss').implement({
  description: 'Things of one kind that a new swarm does not get back.',
  fields: (t) => ({
    kind: t.expose('kind', { type: LossKindEnum }),
    text: t.exposeString('text', { description: 'For people.' }),
    names: t.exposeStringList('names'),
  }),
});
const RecoveryPlanRef = builder.objectRef<RecoveryPlan>('RecoveryPlan').implement({
  description:
    'The two ways out if too few managers come back. The steps are for people; their wording can change.',
  fields: (t) => ({
    observedAt: t.expose('observedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the services were last read. Null: they are not known.',
    }),
    exportSteps: t.expose('exportSteps', { type: [NextStepRef], description: 'Come first in both ways.' }),
    restoreSteps: t.expose('restoreSteps', {
      type: [NextStepRef],
      description: 'Restore a copy of the swarm’s state. Empty if that cannot help.',
    }),
    rebuildSteps: t.expose('rebuildSteps', {
      type: [NextStepRef],
      description: 'Rebuild the cluster in a new swarm.',
    }),
    losses: t.expose('losses', {
      type: [LossRef],
      description: 'What a new swarm does not get from the exported stacks.',
    }),
    rebuildLosses: t.expose('rebuildLosses', {
      type: [LossRef],
      description: 'What a rebuild does not restore.',
    }),
  }),
});

builder.objectField(ClusterRef, 'recoveryPlan', (t) =>
  t.field({
    type: RecoveryPlanRef,
    nullable: true,
    description:
      'Null unless no manager is up, a cluster with autolock has lost its quorum, or the only manager has lost its address.',
    extensions: { cost: 500 },
    resolve: (cluster, _, context) =>
      planRecovery(
        context,
        cluster,
        context.principals.authorize(context.requester.actor, 'config:reveal', wholeCluster(cluster.id)),
      ),
  }),
);
