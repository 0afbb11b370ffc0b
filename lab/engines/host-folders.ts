// Creates a host's folders on this machine, and the files that its sandbox mounts over /etc.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The name and address of a host, and the location of its files. */
export interface HostLayout {
  hostname: string;
  address: string;
  /**
   * The folder that serves as the host's disk. It contains data/, etc-docker/, log/, hosts and resolv.conf.
   */
  folder: string;
  /** The folder of the engine's socket, which must have a short path. */
  socketFolder: string;
}

/** Creates whatever is missing and leaves existing data unchanged. */
export async function createHostFolders(host: HostLayout): Promise<void> {
  const { folder, socketFolder, address, hostname } = host;
  const subfolders = ['data', 'etc-docker', 'log'].map((name) => join(folder, name));
  await Promise.all([...subfolders, socketFolder].map((path) => mkdir(path, { recursive: true })));
  // Each task tries to pull its image when it starts. With a resolver that refuses immediately, that takes
  // 0.5 s instead of 20 s.
  await writeFile(join(folder, 'resolv.conf'), 'nameserver 127.0.0.1\noptions timeout:1 attempts:1\n');
  const registryHosts = 'registry-1.docker.io index.docker.io auth.docker.io';
  await writeFile(join(folder, 'hosts'), `127.0.0.1 localhost ${registryHosts}\n${address} ${hostname}\n`);
}
