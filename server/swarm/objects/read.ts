// Reads what changed of a cluster's services, networks, secrets or configs, without what is secret of them.
import { createHmac } from 'node:crypto';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { readNetworks } from '../networks/network.ts';
import { readKept } from '../secrets/secret-or-config.ts';
import type { ReadChanges } from '../services/read-changes.ts';
import { getEnvName, type Service } from '../services/swarm-service.ts';
import type { ObjectKind, Told } from './object.ts';

/** `gone`: ids of those that were removed; null: all that are not in `seen`. `taken`: to be called when it is published. */
export type ReadObjects = (
  kind: ObjectKind,
  clusterId: string,
  /** Of services; null: all. */
  ids: readonly string[] | null,
) => Promise<{ seen: Told[]; gone: readonly string[] | null; taken(): void }>;

/**
 * The key's beginning goes before the digest, so that one made with another key is never compared.
 * @param key of this installation, and not in its database: a password of few characters is found from a digest otherwise.
 */
export const createDigest = (key: string): ((values: readonly string[]) => string) => {
  const name = createHmac('sha256', key).update('name').digest('base64url').slice(0, 8);
  return (values) =>
    `${name}:${createHmac('sha256', key).update(JSON.stringify(values.toSorted())).digest('base64url')}`;
};

/** @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, NO_SUITABLE_MANAGER, or the engine's. */
export const createReadObjects = ({
  changes,
  digest,
  ...parts
}: ManagerDeps & { changes: ReadChanges; digest: (values: readonly string[]) => string }): ReadObjects => {
  /** Its previous version has an environment, too. */
  const toldOfService = (
    clusterId: string,
    { previous, missingToRollBack, driverOptions, ...service }: Service,
  ): Told => ({
    ...JSON.parse(JSON.stringify({ ...service, env: service.env.map(getEnvName) })),
    clusterId,
    envDigest: digest(service.env),
    driverOptionsDigest: digest(driverOptions),
  });
  const whole = (seen: Told[]) => ({ seen, gone: null, taken: () => undefined });
  return async (kind, clusterId, ids) => {
    if (kind === 'SERVICE') {
      const { found, ...rest } = await changes.services(clusterId, ids);
      return { seen: await mapInSlices(found, (service) => toldOfService(clusterId, service)), ...rest };
    }
    if (kind === 'NETWORK') {
      const { networks } = await readNetworks(parts, clusterId, true);
      return whole(networks.map(({ optionNames: _, ...network }) => ({ ...network, clusterId, version: 0 })));
    }
    return whole((await readKept(parts, kind, clusterId, true)).kept.map((kept) => ({ ...kept, clusterId })));
  };
};
