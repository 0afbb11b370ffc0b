// Tracks when the current join tokens and unlock key were first observed.
import type { Cluster, SecretTimes } from '../cluster.ts';
import type { SwarmObservation } from '../observe/observation.ts';

type Digest = string | null | undefined;

/**
 * Records the first observation of a secret and every change, whoever made it. `isOurs` means that Skep's own
 * root CA rotation changed it.
 */
const updateTimes = (
  times: SecretTimes,
  before: Digest,
  after: Digest,
  isOurs: boolean,
  now: Date,
): SecretTimes => {
  if (after == null || after === before) return times;
  return { ...times, seenAt: now, rotatedAt: isOurs ? now : times.rotatedAt };
};

/**
 * @param rotated whether a root CA rotation that Skep started completed with this read, which replaces both
 * join tokens.
 */
export const updateSecretTimes = (
  before: Cluster,
  swarm: SwarmObservation,
  rotated: boolean,
  now: Date,
): Pick<Cluster, 'tokens' | 'unlockKey'> => {
  const { tokens, unlockKey, swarm: previous } = before;
  return {
    tokens: {
      WORKER: updateTimes(tokens.WORKER, previous?.tokens.WORKER, swarm.tokens.WORKER, rotated, now),
      MANAGER: updateTimes(tokens.MANAGER, previous?.tokens.MANAGER, swarm.tokens.MANAGER, rotated, now),
    },
    unlockKey: updateTimes(unlockKey, previous?.unlockKeyDigest, swarm.unlockKeyDigest, false, now),
  };
};
