// The UnlockKey type: metadata of the key, without its value.
import { builder } from '../../../graphql/builder.ts';
import { type Cluster, toFingerprint } from '../cluster.ts';

export const UnlockKeyRef = builder.objectRef<Cluster>('UnlockKey').implement({
  description: 'When the unlock key was changed and revealed. To get the key, use revealUnlockKey.',
  fields: (t) => ({
    fingerprint: t.string({
      nullable: true,
      description: 'Identifies the key without revealing it. Null if autolock is off.',
      resolve: ({ swarm }) => (swarm?.unlockKeyDigest ? toFingerprint(swarm.unlockKeyDigest) : null),
    }),
    rotatedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep last created it, or saw that it was rotated with docker. Null: never.',
      resolve: ({ unlockKey }) => unlockKey.rotatedAt,
    }),
    revealedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep last revealed it. Null: never.',
      resolve: ({ unlockKey }) => unlockKey.revealedAt,
    }),
    storedAt: t.field({
      type: 'DateTime',
      nullable: true,
      description:
        'When Skep stored it, encrypted, because its creator lacked secret:reveal. Null: it is not stored, or no longer.',
      resolve: ({ storedUnlockKey }) => storedUnlockKey?.storedAt ?? null,
    }),
    seenAt: t.field({
      type: 'DateTime',
      nullable: true,
      description: 'When Skep first saw this key.',
      resolve: ({ unlockKey }) => unlockKey.seenAt,
    }),
  }),
});
