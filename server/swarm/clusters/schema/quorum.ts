// A cluster's quorum.
import { wholeCluster } from '../../../../shared/grants.ts';
import { builder } from '../../../graphql/builder.ts';
import { NextStepRef, withPlace } from '../../../graphql/next-step.ts';
import type { NextStep } from '../../../platform/next-step.ts';
import { type Advice, formatAdvice } from '../health/advice.ts';
import type { Quorum } from '../health/quorum.ts';

export type QuorumView = { clusterId: string | null; quorum: Quorum; advice: Advice | null };

const withCluster = (steps: readonly NextStep[], clusterId: string | null): NextStep[] =>
  steps.map((step) => withPlace(step, wholeCluster(clusterId)));

export const QuorumRef = builder.objectRef<QuorumView>('Quorum').implement({
  description: 'The managers’ raft group. See https://docs.docker.com/engine/swarm/admin_guide/',
  fields: (t) => ({
    managers: t.int({ description: 'Number of managers.', resolve: ({ quorum }) => quorum.managers }),
    reachable: t.int({
      description:
        'Managers that the leader can reach. Without a leader: those that their agents report as up.',
      resolve: ({ quorum }) => quorum.reachable,
    }),
    needed: t.int({
      description: 'Managers needed for a quorum: more than half of them.',
      resolve: ({ quorum }) => quorum.needed,
    }),
    tolerates: t.int({
      description: 'How many more managers the cluster can lose. Negative: quorum is lost.',
      resolve: ({ quorum }) => quorum.tolerates,
    }),
    advice: t.string({
      nullable: true,
      description:
        '`adviceCause`, `adviceSteps` and `adviceAlternatives` as one text. For people; the wording can change. Null if all is well.',
      resolve: ({ advice }) => advice && formatAdvice(advice),
    }),
    adviceCause: t.string({
      nullable: true,
      description: 'What is wrong with the managers, and why each is missing. Null if all is well.',
      resolve: ({ advice }) => advice?.cause,
    }),
    adviceSteps: t.field({
      type: [NextStepRef],
      description: 'The steps that repair the cluster, in order.',
      resolve: ({ clusterId, advice }) => withCluster(advice?.steps ?? [], clusterId),
    }),
    adviceAlternatives: t.field({
      type: [NextStepRef],
      description:
        'What to do if a manager cannot come back. `Cluster.recoveryPlan` has the steps of a restore or a rebuild.',
      resolve: ({ clusterId, advice }) => withCluster(advice?.alternatives ?? [], clusterId),
    }),
  }),
});
