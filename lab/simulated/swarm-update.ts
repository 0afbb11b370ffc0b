// Implements POST /swarm/update: the spec, the join tokens, the unlock key and CA rotation.

import { ApiError, grpcError } from './api-error.ts';
import { type CertificateAuthority, createCertificateAuthority } from './certificate-authority.ts';
import { accessCluster } from './cluster-access.ts';
import { recordEffect } from './effects.ts';
import { generateTokenSecret, generateUnlockKey } from './identifiers.ts';
import { getNumber, getObject, type JsonObject } from './json-fields.ts';
import { bumpVersion, type Cluster, type Engine, type World } from './model.ts';
import { writeNode } from './nodes.ts';
import { scheduleTransition } from './postpone.ts';
import { parseVersion } from './query.ts';
import { assertSwarmSpec, parseSwarmSpec } from './swarm-spec.ts';

/**
 * The time until the Ready nodes have new certificates, and from then until the new root is active (measured:
 * 1 s and 2 s).
 */
const CERTIFICATES_MS = 1_000;
const ROTATION_RETRY_MS = 1_600;

const issueCertificates = (world: World, cluster: Cluster): void => {
  const { nextCa } = cluster;
  if (!nextCa) return;
  let pendingNodes = 0;
  for (const node of cluster.nodes.values()) {
    if (node.ca === nextCa) continue;
    pendingNodes += 1;
    // A node that is Down keeps its old certificate, which blocks the rotation until the node is removed.
    if (node.state !== 'ready') continue;
    node.ca = nextCa;
    writeNode(world, cluster, node);
  }
  if (pendingNodes === 0) finishRotation(world, cluster, nextCa);
  else cluster.cancelRotation = world.clock.after(ROTATION_RETRY_MS, () => issueCertificates(world, cluster));
};

const finishRotation = (world: World, cluster: Cluster, ca: CertificateAuthority): void => {
  cluster.cancelRotation = undefined;
  cluster.ca = ca;
  cluster.nextCa = undefined;
  cluster.tokenSecrets = { worker: generateTokenSecret(), manager: generateTokenSecret() };
  bumpVersion(world, cluster, cluster);
  for (const node of cluster.nodes.values()) writeNode(world, cluster, node);
};

/** Starts or resumes a rotation of the root CA. */
export const rotateRoot = (world: World, cluster: Cluster, ca = createCertificateAuthority()): void => {
  cluster.nextCa = ca;
  cluster.cancelRotation?.();
  cluster.cancelRotation = scheduleTransition(world, 'caRotation', CERTIFICATES_MS, () =>
    issueCertificates(world, cluster),
  );
};

/**
 * Each manager gets a new certificate when autolock is enabled, which emits two events without a visible
 * change.
 */
const renewCertificates = (world: World, cluster: Cluster): void => {
  for (const nodeId of cluster.members) {
    const node = cluster.nodes.get(nodeId);
    if (!node) continue;
    writeNode(world, cluster, node);
    writeNode(world, cluster, node);
  }
};

const parseStrictFlag = (query: URLSearchParams, name: string): boolean => {
  const value = query.get(name) ?? '';
  if (value === '') return false;
  if (/^(?:1|t|T|true|TRUE|True)$/.test(value)) return true;
  if (/^(?:0|f|F|false|FALSE|False)$/.test(value)) return false;
  throw new ApiError(400, `invalid value for ${name}: ${value}`);
};

/** @throws ApiError 400 for an invalid version, flag or spec, or 500 for `update out of sequence`. */
export const updateSwarm = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
  body: JsonObject,
): Promise<void> => {
  const version = parseVersion(query, 'swarm');
  const rotate = {
    worker: parseStrictFlag(query, 'rotateWorkerToken'),
    manager: parseStrictFlag(query, 'rotateManagerToken'),
    unlockKey: parseStrictFlag(query, 'rotateManagerUnlockKey'),
  };
  const cluster = await accessCluster(world, engine, 'write');
  assertSwarmSpec(body);
  if (version !== cluster.versionIndex) throw grpcError('Unknown', 'update out of sequence');
  const previousRotations = getNumber(getObject(cluster.spec, 'CAConfig'), 'ForceRotate');
  const source = { through: engine.hostname, cluster: cluster.id, subject: cluster.id, old: null, new: null };
  const oldSpec = JSON.stringify(cluster.spec);
  cluster.spec = parseSwarmSpec(body);
  if (JSON.stringify(cluster.spec) !== oldSpec) recordEffect(world, { ...source, path: 'spec' });
  for (const role of ['worker', 'manager'] as const)
    if (rotate[role]) recordEffect(world, { ...source, path: `token.${role}` });
  const wasAutolocked = cluster.unlockKey !== '';
  const autolock = getObject(cluster.spec, 'EncryptionConfig').AutoLockManagers === true;
  if (!autolock) cluster.unlockKey = '';
  else if (cluster.unlockKey === '' || rotate.unlockKey) cluster.unlockKey = generateUnlockKey();
  if (rotate.worker) cluster.tokenSecrets.worker = generateTokenSecret();
  if (rotate.manager) cluster.tokenSecrets.manager = generateTokenSecret();
  if (getNumber(getObject(cluster.spec, 'CAConfig'), 'ForceRotate') !== previousRotations)
    rotateRoot(world, cluster);
  bumpVersion(world, cluster, cluster);
  if (autolock && !wasAutolocked) renewCertificates(world, cluster);
};
