// Tracks when the current join tokens and unlock key were first observed.
import type { Cluster, SecretTimes } from '../cluster.ts';
import type { SwarmObservation } from '../observe/observation.ts';

type Digest = string | null | undefined;

/** Records the first observation of a secret and every rotation, whoever made it. */
const updateTimes = (times: SecretTimes, before: Digest, after: Digest, now: Date): SecretTimes => {
  if (after == null || after === before) return times;
  return { ...times, seenAt: now, rotatedAt: before == null ? times.rotatedAt : now };
};

export const updateSecretTimes = (
  before: Cluster,
  swarm: SwarmObservation,
  now: Date,
): Pick<Cluster, 'tokens' | 'unlockKey'> => {
  const { tokens, unlockKey, swarm: previous } = before;
  return {
    tokens: {
      WORKER: updateTimes(tokens.WORKER, previous?.tokens.WORKER, swarm.tokens.WORKER, now),
      MANAGER: updateTimes(tokens.MANAGER, previous?.tokens.MANAGER, swarm.tokens.MANAGER, now),
    },
    unlockKey: updateTimes(unlockKey, previous?.unlockKeyDigest, swarm.unlockKeyDigest, now),
  };
};
