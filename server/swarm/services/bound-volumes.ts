// Remembers the volumes with which each stack has bound a host folder. Such a volume outlives its service and its
// approval, and the node that has it may not be readable when the stack mounts its name again.
import type { BoundVolume } from '../../../prisma/generated/client.ts';
import { hashVolumeOptions } from '../../../protocol/volume-options.ts';
import { getBoundPath } from '../../../shared/network-storage.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import type { Platform } from '../../platform/platform.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../clusters/registry.ts';
import type { OnServiceRead } from './read-changes.ts';

export type VolumeMount = { name: string; digest: string | null; isBound: boolean };

export type BoundVolumeStore = {
  list(clusterId: string, stack: string): BoundVolume[];
  /** Records the bound volumes of a service, whoever deployed it. They are written in the background. */
  noteService: OnServiceRead;
  /** Copies the records to a rebuilt cluster, whose hosts keep their volumes. */
  copy(fromClusterId: string, intoClusterId: string): Promise<void>;
};

export const listVolumeMounts = (service: { name: string; spec: ServiceSpec }): VolumeMount[] =>
  (service.spec.TaskTemplate?.ContainerSpec?.Mounts ?? []).flatMap(({ Type, Source, VolumeOptions }) => {
    if (Type !== 'volume' || !Source) return [];
    const options = VolumeOptions?.DriverConfig?.Options ?? {};
    const name = Source.replace(/\{\{ *\.Service\.Name *\}\}/g, service.name);
    return [{ name, digest: hashVolumeOptions(options), isBound: getBoundPath(options) !== null }];
  });

const toKey = ({ clusterId, stack, name, optionsDigest }: BoundVolume): string =>
  JSON.stringify([clusterId, stack, name, optionsDigest]);

export const createBoundVolumeStore = async ({
  db,
  clusters,
  log,
}: Pick<Platform, 'db' | 'log'> & {
  clusters: Pick<Clusters, 'find' | 'onForgotten'>;
}): Promise<BoundVolumeStore> => {
  const volumes = new Map((await db.read.boundVolume.findMany()).map((row) => [toKey(row), row]));
  const listInCluster = (clusterId: string): BoundVolume[] =>
    [...volumes.values()].filter((volume) => volume.clusterId === clusterId);

  const add = async (volume: BoundVolume): Promise<void> => {
    if (volumes.has(toKey(volume))) return;
    volumes.set(toKey(volume), volume);
    await db.write((tx) => tx.boundVolume.create({ data: volume }));
  };

  const forget = (clusterId: string): void => {
    const forgotten = listInCluster(clusterId);
    if (forgotten.length === 0) return;
    for (const volume of forgotten) volumes.delete(toKey(volume));
    db.write((tx) => tx.boundVolume.deleteMany({ where: { clusterId } })).catch((err) =>
      log.error({ err, clusterId }, 'the records of bound volumes were not removed'),
    );
  };
  for (const { clusterId } of volumes.values()) if (!clusters.find(clusterId)) forget(clusterId);
  clusters.onForgotten(forget);

  return {
    list: (clusterId, stack) => listInCluster(clusterId).filter((volume) => volume.stack === stack),
    noteService: (clusterId, service, { Spec }) => {
      const stack = getStackName(service);
      if (stack === null) return;
      const mounts = listVolumeMounts({ name: service.name, spec: Spec as ServiceSpec });
      for (const { name, digest, isBound } of mounts)
        if (isBound && digest !== null)
          add({ clusterId, stack, name, optionsDigest: digest }).catch((err) =>
            log.error({ err, clusterId }, 'a bound volume was not recorded'),
          );
    },
    copy: async (fromClusterId, clusterId) => {
      await Promise.all(listInCluster(fromClusterId).map((volume) => add({ ...volume, clusterId })));
    },
  };
};
