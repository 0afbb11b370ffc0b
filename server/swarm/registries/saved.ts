// Registry credentials that were saved for the services of a cluster: a row each, and in memory, sealed in both.
import type { RegistryCredentials as Row } from '../../../prisma/generated/client.ts';
import { encodeRegistryAuth, getImageRegistry } from '../../../stack-file/registry.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Seal } from '../../platform/seal.ts';
import type { Clusters } from '../clusters/registry.ts';

export type SavedCredentials = Omit<Row, 'passwordSealed'>;
export type Registries = Awaited<ReturnType<typeof createRegistries>>;

const keyOf = (clusterId: string, registry: string): string => `registry ${clusterId} ${registry}`;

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
    const key = keyOf(clusterId, registry);
    if (!clusters.find(clusterId)) forget(clusterId);
    else if (seal.decrypt(row.passwordSealed, key) !== null) rows.set(key, row);
    else
      log.error(
        { clusterId, registry },
        'registry credentials were sealed by another key than this server’s: save them again',
      );
  }
  clusters.onForgotten(forget);

  return {
    /** Never the password. By registry. */
    list: (clusterId: string): SavedCredentials[] =>
      [...rows.values()]
        .filter((row) => row.clusterId === clusterId)
        .map(({ passwordSealed: _, ...told }) => told)
        .sort((a, b) => (a.registry < b.registry ? -1 : 1)),
    save: async ({ clusterId, registry, ...told }: SavedCredentials, password: string): Promise<void> => {
      const key = keyOf(clusterId, registry);
      const row = { clusterId, registry, ...told, passwordSealed: seal.encrypt(password, key) };
      await db.write(async (tx) => {
        await tx.registryCredentials.deleteMany({ where: { clusterId, registry } });
        await tx.registryCredentials.create({ data: row });
      });
      rows.set(key, row);
    },
    remove,
    /** Docker's header X-Registry-Auth, for the registry of this image and no other. Null: nothing is saved for it. */
    authFor: (clusterId: string, image: string): string | null => {
      const registry = getImageRegistry(image);
      const key = keyOf(clusterId, registry);
      const row = rows.get(key);
      const password = row && seal.decrypt(row.passwordSealed, key);
      return row && password != null
        ? encodeRegistryAuth(registry, { username: row.username, password })
        : null;
    },
  };
};
