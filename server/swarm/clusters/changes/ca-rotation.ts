// Tracks a root CA rotation that Skep started. The pinned digest is updated in the same step in which any
// read observes the new root, so that Skep never mistakes its own rotation for a different cluster. All
// functions are pure.
import { X509Certificate } from 'node:crypto';
import { getAtPath } from '../../../../shared/json.ts';
import type { Change } from '../../../platform/events/event.ts';
import type { CaRotation, Cluster } from '../cluster.ts';
import type { NodeObservation, Observation, SwarmObservation } from '../observe/observation.ts';

/** Returns `CAConfig.ForceRotate`, Docker's counter of requested rotations. */
export const getRotationCount = (spec: Record<string, unknown>): number => {
  const count = getAtPath(spec, 'CAConfig.ForceRotate');
  return typeof count === 'number' ? count : 0;
};

/** Returns the nodes that have no certificate from the new root yet. */
export const findNodesWithOldCertificate = ({ swarm, nodes }: Observation): NodeObservation[] =>
  swarm.rootRotationInProgress
    ? nodes.filter(({ tlsInfo }) => tlsInfo?.certIssuerPublicKey !== swarm.issuer)
    : [];

/** Whether a completed rotation causes this change: it replaces the root and both join tokens. */
export const isRotationChange = ({ path }: Change): boolean =>
  path === 'caDigest' || path.startsWith('joinTokens.');

/**
 * Returns a certificate's public key in Docker's format (`CertIssuerPublicKey`), or null if it cannot be
 * parsed.
 */
const readPublicKey = (pem: string | null): string | null => {
  if (pem === null) return null;
  try {
    return new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
  } catch {
    return null;
  }
};

export type RotationState = {
  caRotation: CaRotation | null;
  /** The pinned digest. */
  caDigest: string | null;
  /** The rotation that completed with this read and produced the new root and tokens. */
  ended: CaRotation | null;
};

/**
 * Applies an observation to an open rotation. A new root completes the rotation if the spec is still the one
 * that started it and the root's key matches the announced key. Any other root is not ours.
 */
export const followRotation = (
  { caRotation, caDigest }: Pick<Cluster, 'caRotation' | 'caDigest'>,
  swarm: SwarmObservation,
): RotationState => {
  if (caRotation === null || caRotation.to !== null || getRotationCount(swarm.spec) < caRotation.forceRotate)
    return { caRotation, caDigest, ended: null };
  if (swarm.caDigest === caRotation.from) {
    // The rotation is not in progress and there is no new root, so it was reverted.
    if (!swarm.rootRotationInProgress)
      return { caRotation: { ...caRotation, to: caRotation.from }, caDigest, ended: null };
    const issuer = caRotation.issuer ?? swarm.issuer;
    return { caRotation: { ...caRotation, issuer }, caDigest, ended: null };
  }
  const isOurs =
    getRotationCount(swarm.spec) === caRotation.forceRotate &&
    (caRotation.issuer === null || readPublicKey(swarm.trustRoot) === caRotation.issuer);
  return isOurs
    ? { caRotation: { ...caRotation, to: swarm.caDigest }, caDigest: swarm.caDigest, ended: caRotation }
    : { caRotation, caDigest, ended: null };
};
