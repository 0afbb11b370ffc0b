// Stores the registry credentials for a cluster's services, one row each and cached in memory. Passwords are
// sealed in both places.
import type { RegistryCredentials as Row } from '../../../prisma/generated/client.ts';
import { encodeRegistryAuth, getImageRegistry } from '../../../stack-file/registry.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Seal } from '../../platform/seal.ts';
import type { Clusters } from '../clusters/registry.ts';

export type SavedCredentials = Omit<Row, 'passwordSealed'>;
export type Registries = Awaited<ReturnType<typeof createRegistries>>;

export const toKey = (clusterId: string, registry: string): string => `registry ${clusterId} ${registry}`;

export const createRegistries = async ({
  db,
  clusters,
  seal,
  log,
}: Pick<Platform, 'db' | 'log'> & {
  clusters: Pick<Clusters, 'find' | 'onForgotten'>;
  seal: Seal;
}) => {
  const rows = new Map<string, Row>();
  const remove = async (clusterId: string, registry?: string): Promise<void> => {
    await db.write(
      async (tx) =>
        void (await tx.registryCredentials.deleteMany({
          where: registry === undefined ? { clusterId } : { clusterId, registry },
        })),
    );
    for (const [key, row] of rows)
      if (row.clusterId === clusterId && (registry ?? row.registry) === row.registry) rows.delete(key);
  };
  const forget = (clusterId: string): void =>
    void remove(clusterId).catch((err) => log.error({ err, clusterId }, 'credentials were not removed'));

  for (const row of await db.read.registryCredentials.findMany()) {
    const { clusterId, registry } = row;
    const key = toKey(clusterId, registry);
    if (!clusters.find(clusterId)) forget(clusterId);
    else if (seal.decrypt(row.passwordSealed, key) !== null) rows.set(key, row);
    else
      log.error(
        { clusterId, registry },
        'registry credentials were sealed by another key than this server’s: save them again',
      );
  }
  clusters.onForgotten(forget);

  const save = async (
    { clusterId, registry, ...fields }: SavedCredentials,
    password: string,
  ): Promise<void> => {
    const key = toKey(clusterId, registry);
    const row = { clusterId, registry, ...fields, passwordSealed: seal.encrypt(password, key) };
    await db.write(async (tx) => {
      await tx.registryCredentials.deleteMany({ where: { clusterId, registry } });
      await tx.registryCredentials.create({ data: row });
    });
    rows.set(key, row);
  };

  return {
    /** Lists the credentials without their passwords, sorted by registry. */
    list: (clusterId: string): SavedCredentials[] =>
      [...rows.values()]
        .filter((row) => row.clusterId === clusterId)
        .map(({ passwordSealed: _, ...fields }) => fields)
        .sort((a, b) => (a.registry < b.registry ? -1 : 1)),
    save,
    /** Gives another cluster the same credentials for a registry. */
    copy: async (fromId: string, toId: string, registry: string): Promise<void> => {
      const key = toKey(fromId, registry);
      const row = rows.get(key);
      const password = row && seal.decrypt(row.passwordSealed, key);
      if (row && password != null)
        await save({ clusterId: toId, registry, username: row.username, savedAt: row.savedAt }, password);
    },
    remove,
    /**
     * Returns Docker's X-Registry-Auth header for this image's registry only, or null if no credentials are
     * saved for it.
     */
    authFor: (clusterId: string, image: string): string | null => {
      const registry = getImageRegistry(image);
      const key = toKey(clusterId, registry);
      const row = rows.get(key);
      const password = row && seal.decrypt(row.passwordSealed, key);
      return row && password != null
        ? encodeRegistryAuth(registry, { username: row.username, password })
        : null;
    },
  };
};
