// The parts of the Docker Engine API that measure volumes and copy their contents.
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type Docker from 'dockerode';
import * as z from 'zod/mini';
import * as disk from './disk-schemas.ts';
import type { DockerCall } from './docker-client.ts';
import { dial, withBody } from './docker-options.ts';
import type { CallOptions, createEngineCall } from './engine-call.ts';

/** An upload takes as long as its source. This is the maximum that a timer accepts. */
const uploadTimeoutMs = 2 ** 31 - 1;
/** A tar archive without entries. */
const emptyArchive = Buffer.alloc(1024);

const isNotFound = (error: unknown): boolean =>
  error instanceof Error && 'statusCode' in error && error.statusCode === 404;

/** The ids of containers come from the engine or from the agent itself, so they need no escaping. */
export function createVolumeCalls(
  { json, run, stream }: ReturnType<typeof createEngineCall>,
  { localRead, write, diskRead }: Record<'localRead' | 'write' | 'diskRead', CallOptions>,
) {
  let lastWalk: Promise<unknown> = Promise.resolve();
  /**
   * One walk runs at a time. Engines before 23.0 refuse a second one, and later ones would answer it with the sizes
   * that the first has already measured.
   */
  const walkDisk = (call: DockerCall, signal?: AbortSignal) => {
    const walk = lastWalk.then(() => json(call, disk.diskUsageSchema, { ...diskRead, signal }));
    lastWalk = walk.catch(() => {});
    return walk;
  };

  return {
    /** Takes seconds to minutes, because the engine walks every volume and container. */
    diskUsage: () => walkDisk((docker) => docker.df()),
    /** Walks only the volumes from API 1.42 on. Docker.df does not send its options. */
    volumeUsage: (signal?: AbortSignal) =>
      walkDisk(
        (docker) => dial(docker, { method: 'GET', path: '/system/df', query: { type: 'volume' } }),
        signal,
      ),
    /** Returns an existing volume of this name unchanged. Docker.createVolume discards the response. */
    createVolume: (body: object) =>
      json(
        (docker) => dial(docker, { method: 'POST', path: '/volumes/create', body }),
        disk.createdVolumeSchema,
        write,
      ),
    importEmptyImage: (repo: string, tag: string) =>
      run(async (docker) => {
        const progress = await docker.importImage(Readable.from([emptyArchive]), { repo, tag });
        await finished(progress.resume());
      }, write),
    createContainer: (name: string, body: object) =>
      run((docker) => docker.createContainer(withBody<Docker.ContainerCreateOptions>(body, { name })), write),
    /** Unlike `removeFromDisk`, it has a short timeout, because a holder has no files. */
    removeHolder: (name: string) => run((docker) => docker.getContainer(name).remove(), write),
    removeHolderImage: (ref: string) => run((docker) => docker.getImage(ref).remove(), write),
    containerTimes: (id: string) =>
      json((docker) => docker.getContainer(id).inspect(), disk.containerTimesSchema, localRead),
    hasFile: (container: string, path: string) => {
      const call: DockerCall = (docker) =>
        docker
          .getContainer(container)
          .infoArchive({ path })
          .then(
            () => true,
            (error: unknown) => (isNotFound(error) ? false : Promise.reject(error)),
          );
      return json(call, z.boolean(), { ...write, kind: 'read' });
    },
    /** The engine hides errors after the headers: the archive then lacks entries, or its end. */
    readArchive: (container: string, path: string, signal: AbortSignal): Promise<IncomingMessage> =>
      stream((docker) => docker.getContainer(container).getArchive({ path }), write.timeoutMs, signal),
    /** The engine also accepts an archive that ends early, between two entries. */
    writeArchive: (container: string, path: string, archive: Readable, signal: AbortSignal) =>
      run((docker) => docker.getContainer(container).putArchive(archive, { path }), {
        kind: 'write',
        timeoutMs: uploadTimeoutMs,
        signal,
      }),
  };
}
