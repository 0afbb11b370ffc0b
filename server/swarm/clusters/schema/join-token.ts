// The JoinToken type: metadata of a token, without its value.
import { ActorRef } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import { findTokenRevealer, findTokenRotator } from '../changes/token-actors.ts';
import { type Cluster, type TokenRole, toFingerprint } from '../cluster.ts';
import { NodeRoleEnum } from './enums.ts';

export const JoinTokenRef = builder.objectRef<{ cluster: Cluster; role: TokenRole }>('JoinToken').implement({
  description:
    'When a join token was rotated and revealed, and by whom. To get the token, use revealJoinToken.',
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
      description: 'When Skep last saw it change, also after a rotation with docker. Null: never.',
      resolve: ({ cluster, role }) => cluster.tokens[role].rotatedAt,
    }),
    rotatedBy: t.field({
      type: ActorRef,
      nullable: true,
      ...withPermission(
        'audit:read',
        'The actor of its last rotation, which can be a rotation of the root CA. Its kind is EXTERNAL for a rotation with docker. Null if the token was never rotated, or the actor is unknown.',
      ),
      extensions: { cost: 20 },
      resolve: ({ cluster, role }, _, { db }) => findTokenRotator(db.sql, cluster, role),
    }),
    revealedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep last revealed it. Null: never.',
      resolve: ({ cluster, role }) => cluster.tokens[role].revealedAt,
    }),
    revealedBy: t.field({
      type: ActorRef,
      nullable: true,
      ...withPermission(
        'audit:read',
        'The last actor that read it with revealJoinToken. Skep cannot see reads with docker. Null if the token was never revealed, or the audit record was sealed.',
      ),
      extensions: { cost: 20 },
      resolve: ({ cluster, role }, _, { db }) => findTokenRevealer(db.sql, cluster, role),
    }),
  }),
});
