// Reads the changes to a cluster's services, networks, secrets or configs, without any secret values.

import { createHmac } from 'node:crypto';
import type { Network } from '../../../protocol/results/networks.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { readSecretsOrConfigs } from '../secrets/secret-or-config.ts';
import type { ReadChanges } from '../services/read-changes.ts';
import type { WritableSwarmState } from '../services/state.ts';
import { getEnvName, type Service } from '../services/swarm-service.ts';
import type { ObjectKind, ObjectSnapshot } from './object.ts';

/**
 * `gone` lists the removed ids, or is null for all that are not in `seen`. Call `acknowledge` once
 * the result is published.
 */
export type ReadObjects = (
  kind: ObjectKind,
  clusterId: string,
  /** The ids of the services to read, or null for all. */
  ids: readonly string[] | null,
) => Promise<{ seen: ObjectSnapshot[]; gone: readonly string[] | null; acknowledge(): void }>;

/**
 * Each digest is prefixed with an id of the key, so that digests from different keys are never compared.
 * @param key this installation's key. It is not in the database, because a short password could otherwise be
 * recovered from its digest.
 * @param rehash does to a new digest what the rotations of the server's key did to the stored ones.
 */
export const createDigest = (
  key: string,
  rehash: (digest: string) => string,
): ((values: readonly string[]) => string) => {
  const keyId = createHmac('sha256', key).update('name').digest('base64url').slice(0, 8);
  return (values) =>
    `${keyId}:${rehash(createHmac('sha256', key).update(JSON.stringify(values.toSorted())).digest('base64url'))}`;
};

/** @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, NO_SUITABLE_MANAGER, or the engine's. */
export const createReadObjects = ({
  changes,
  state,
  digest,
  onNetworks,
  ...deps
}: ManagerDeps & {
  changes: ReadChanges;
  state: WritableSwarmState;
  digest: (values: readonly string[]) => string;
  /** Receives the networks with their driver options, which nothing else may see. */
  onNetworks: (clusterId: string, networks: readonly Network[]) => void;
}): ReadObjects => {
  /** The previous spec is omitted, because it contains environment values too. */
  const toServiceSnapshot = (
    clusterId: string,
    { previous, missingToRollBack, driverOptions, ...service }: Service,
  ): ObjectSnapshot => ({
    ...JSON.parse(JSON.stringify({ ...service, env: service.env.map(getEnvName) })),
    clusterId,
    envDigest: digest(service.env),
    driverOptionsDigest: digest(driverOptions),
  });
  const toFullRead = (snapshots: ObjectSnapshot[]) => ({
    seen: snapshots,
    gone: null,
    acknowledge: () => undefined,
  });
  return async (kind, clusterId, ids) => {
    if (kind === 'SERVICE') {
      const { found, ...changeInfo } = await changes.services(clusterId, ids);
      return {
        seen: await mapInSlices(found, (service) => toServiceSnapshot(clusterId, service)),
        ...changeInfo,
      };
    }
    if (kind === 'NETWORK') {
      const body = { kind: 'ReadNetworks', withoutServices: true, withOptions: true } as const;
      const read = await queryManager(deps, clusterId, body);
      onNetworks(clusterId, read.networks);
      const networks = read.networks.map(({ driverOptions: _, ipamDriver: __, ...network }) => network);
      state.setNetworks(clusterId, networks);
      return toFullRead(
        networks.map(({ optionNames: _, ...network }) => ({ ...network, clusterId, version: 0 })),
      );
    }
    return toFullRead(
      (await readSecretsOrConfigs(deps, kind, clusterId, true)).kept.map((kept) => ({ ...kept, clusterId })),
    );
  };
};
