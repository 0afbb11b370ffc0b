// The JoinToken type: metadata of a token, without its value.
import { builder } from '../../../graphql/builder.ts';
import { type Cluster, type TokenRole, toFingerprint } from '../cluster.ts';
import { NodeRoleEnum } from './enums.ts';

export const JoinTokenRef = builder.objectRef<{ cluster: Cluster; role: TokenRole }>('JoinToken').implement({
  description: 'When a join token was changed and revealed. To get the token, use revealJoinToken.',
  fields: (t) => ({
    role: t.expose('role', { type: NodeRoleEnum }),
    fingerprint: t.string({
      nullable: true,
      description: 'Identifies the token without revealing it.',
      resolve: ({ cluster, role }) => cluster.swarm && toFingerprint(cluster.swarm.tokens[role]),
    }),
    rotatedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep last rotated it. Null: never.',
      resolve: ({ cluster, role }) => cluster.tokens[role].rotatedAt,
    }),
    revealedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep last revealed it. Null: never.',
      resolve: ({ cluster, role }) => cluster.tokens[role].revealedAt,
    }),
  }),
});
