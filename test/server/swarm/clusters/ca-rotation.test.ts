// Checks whether a new root CA is the result of a rotation that Skep started.
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { createCertificateAuthority } from '../../../../lab/simulated/certificate-authority.ts';
import { followRotation } from '../../../../server/swarm/clusters/changes/ca-rotation.ts';
import type { CaRotation } from '../../../../server/swarm/clusters/cluster.ts';
import type { SwarmObservation } from '../../../../server/swarm/clusters/observe/observation.ts';

const [old, ours, other] = [
  createCertificateAuthority(),
  createCertificateAuthority(),
  createCertificateAuthority(),
];
const digestOf = ({ trustRoot }: typeof old) => createHash('sha256').update(trustRoot).digest('hex');
const buildObservation = (
  root: typeof old,
  {
    count = 3,
    inProgress = false,
    issuer = root,
  }: { count?: number; inProgress?: boolean; issuer?: typeof old } = {},
): SwarmObservation => ({
  id: 'c',
  version: 1,
  createdAt: '',
  spec: { CAConfig: { ForceRotate: count } },
  caDigest: digestOf(root),
  trustRoot: root.trustRoot,
  issuer: issuer.issuerPublicKey,
  unlockKeyDigest: null,
  tokens: { WORKER: 'w', MANAGER: 'm' },
  rootRotationInProgress: inProgress,
  defaultAddrPool: [],
  subnetSize: 24,
  dataPathPort: 4_789,
});
const begun: CaRotation = { operationId: 'o', from: digestOf(old), forceRotate: 3, issuer: null, to: null };
const announced: CaRotation = { ...begun, issuer: ours.issuerPublicKey };
const follow = (caRotation: CaRotation | null, swarm: SwarmObservation) =>
  followRotation({ caRotation, caDigest: digestOf(old) }, swarm);

it('keeps the pin without a rotation, or before the rotation is in the spec', () => {
  expect(follow(null, buildObservation(other))).toMatchObject({ caDigest: digestOf(old), ended: null });
  expect(follow(begun, buildObservation(other, { count: 2 }))).toMatchObject({
    caDigest: digestOf(old),
    ended: null,
  });
});

it('keeps the first announced key of the new root while the rotation is open', () => {
  const first = follow(begun, buildObservation(old, { inProgress: true, issuer: ours }));
  expect(first).toEqual({ caRotation: announced, caDigest: digestOf(old), ended: null });
  expect(follow(announced, buildObservation(old, { inProgress: true, issuer: other })).caRotation).toEqual(
    announced,
  );
});

it('completes the rotation once on the announced root, and pins it', () => {
  const end = follow(announced, buildObservation(ours));
  expect(end).toMatchObject({
    caDigest: digestOf(ours),
    ended: announced,
    caRotation: { to: digestOf(ours) },
  });
  const after = followRotation(end, buildObservation(other, { count: 3 }));
  expect(after).toMatchObject({ caDigest: digestOf(ours), ended: null });
});

it('does not attribute an unannounced root, or that of a later rotation, to Skep', () => {
  expect(follow(announced, buildObservation(other))).toEqual({
    caRotation: announced,
    caDigest: digestOf(old),
    ended: null,
  });
  expect(follow(announced, buildObservation(ours, { count: 4 }))).toMatchObject({
    caDigest: digestOf(old),
    ended: null,
  });
});

it('ends a reverted rotation with the previous root', () => {
  expect(follow(announced, buildObservation(old))).toMatchObject({
    caRotation: { to: digestOf(old) },
    caDigest: digestOf(old),
    ended: null,
  });
});
