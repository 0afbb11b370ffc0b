// The parts of the Docker Engine API that list and remove what takes up the disk.
import type Docker from 'dockerode';
import * as disk from './disk-schemas.ts';
import type { DockerCall } from './docker-client.ts';
import { dial, encode } from './docker-options.ts';
import type { CallOptions, createEngineCall } from './engine-call.ts';

export function createDiskCalls(
  { json, run }: ReturnType<typeof createEngineCall>,
  { diskList, diskRead, diskWrite }: Record<'diskList' | 'diskRead' | 'diskWrite', CallOptions>,
) {
  return {
    /** Avoids the walk of `diskUsage` from API 1.42 on. */
    buildCache: () => {
      const query = { type: 'build-cache' };
      // Docker.df does not send its options.
      return json(
        (docker) => dial(docker, { method: 'GET', path: '/system/df', query }),
        disk.diskUsageSchema,
        diskRead,
      );
    },
    pruneBuildCache: (all: boolean) => {
      // Docker.pruneBuilder does not send its options.
      const call: DockerCall = (docker) =>
        dial(docker, { method: 'POST', path: '/build/prune', query: { all } });
      return json(call, disk.prunedSchema, diskWrite);
    },
    images: () => {
      // dockerode's typings omit this parameter.
      const options = { 'shared-size': true } as Docker.ListImagesOptions;
      return json((docker) => docker.listImages(options), disk.imagesSchema, diskList);
    },
    allContainers: () =>
      json((docker) => docker.listContainers({ all: true }), disk.allContainersSchema, diskList),
    /** Unlike `images`, it does not compute shared sizes. */
    imageNames: () => json((docker) => docker.listImages(), disk.imagesSchema, diskList),
    volumes: () => json((docker) => docker.listVolumes(), disk.volumesSchema, diskList),
    unusedVolumes: () =>
      json((docker) => docker.listVolumes({ filters: { dangling: ['true'] } }), disk.volumesSchema, diskList),
    /** Does not force, so the engine refuses to remove anything that is running or in use. */
    removeFromDisk: (kind: 'containers' | 'images' | 'volumes', ref: string) =>
      run((docker) => {
        if (kind === 'containers') return docker.getContainer(encode(ref)).remove();
        return kind === 'images'
          ? docker.getImage(encode(ref)).remove()
          : docker.getVolume(encode(ref)).remove();
      }, diskWrite),
  };
}
