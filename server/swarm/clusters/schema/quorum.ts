// A cluster's quorum.
import { builder } from '../../../graphql/builder.ts';
import type { Quorum } from '../health/quorum.ts';

export const QuorumRef = builder.objectRef<{ quorum: Quorum; advice: string | null }>('Quorum').implement({
  description: 'The managers’ raft group. See https://docs.docker.com/engine/swarm/admin_guide/',
  fields: (t) => ({
    managers: t.int({ description: 'Number of managers.', resolve: ({ quorum }) => quorum.managers }),
    reachable: t.int({
      description:
        'Managers that the leader can reach. Without a leader: those that their agents report as up.',
      resolve: ({ quorum }) => quorum.reachable,
    }),
    needed: t.int({ description: 'Managers needed for a majority.', resolve: ({ quorum }) => quorum.needed }),
    tolerates: t.int({
      description: 'How many more managers the cluster can lose. Negative: quorum is lost.',
      resolve: ({ quorum }) => quorum.tolerates,
    }),
    advice: t.exposeString('advice', {
      nullable: true,
      description:
        'What to do next: how many managers must come back, which are up, whether to use recoverCluster, and what to do with old managers after a recovery. For people; the wording can change. Null if all is well.',
    }),
  }),
});
