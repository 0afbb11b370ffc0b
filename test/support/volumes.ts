// Writes and reads the volumes of simulated engines. Tasks create only their anonymous volumes there, and
// mount the named ones that `writeVolume` or a copy has created.
//
// To break a copy, use the engine that `getSimulatedEngine` returns:
//   engine.fault({ match: archiveCalls.export, kind: 'cut' })            also 'flip-bit', and on archiveCalls.import
//   engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 })
//     stops after the first file, from `faultsLeft() === 0` until `clearFaults()`
//   engine.disk.capacityBytes = 10                                       a full disk
//   engine.runContainer('backup', { volume, target: '/data' })           a running user
import type { LabHost } from '../../lab/host.ts';
import type { FileContent, Volume } from '../../lab/simulated/model.ts';
import { getVolumeFiles, readContent } from '../../lab/simulated/volume-files.ts';
import type { SimulatedEngine } from '../../lab/simulated/world.ts';
import { callDocker } from './docker.ts';
import { until } from './until.ts';

/** A copy reads its source twice, and its target once. */
export const archiveCalls = { export: 'GET /containers/*/archive', import: 'PUT /containers/*/archive' };

export const getSimulatedEngine = (host: LabHost): SimulatedEngine => {
  if (!('disk' in host)) throw new Error(`${host.hostname} is not simulated`);
  return host as SimulatedEngine;
};

/**
 * Adds or replaces files, and creates the volume if it does not exist.
 * @param files by path. A number stands for that many zeros, which take no memory.
 */
export const writeVolume = (
  host: LabHost,
  name: string,
  files: Record<string, string | FileContent>,
  settings: Pick<Volume, 'labels' | 'options' | 'driver'> = {},
): void => {
  const { volumes } = getSimulatedEngine(host).disk;
  const volume = volumes.get(name) ?? { bytes: 0 };
  const contents = getVolumeFiles(volume);
  for (const [path, content] of Object.entries(files))
    contents.set(path, typeof content === 'string' ? Buffer.from(content) : content);
  volumes.set(name, Object.assign(volume, settings, { files: contents }));
};

/** Returns the name of the anonymous volume of the service's running task, which is the id of its container. */
export const getAnonymousVolume = (host: LabHost, service: string): string => {
  const containers = getSimulatedEngine(host).listContainers();
  const container = containers.find(({ Names }) => String(Names).startsWith(`/${service}.`));
  if (!container) throw new Error(`${service} does not run on ${host.hostname}`);
  return String(container.Id);
};

/** Returns the text of each file by path, or null if the host has no such volume. */
export const readVolume = (host: LabHost, name: string): Record<string, string> | null => {
  const volume = getSimulatedEngine(host).disk.volumes.get(name);
  if (!volume) return null;
  return Object.fromEntries(
    [...getVolumeFiles(volume)].map(([path, content]) => [
      path,
      Buffer.concat([...readContent(content)]).toString(),
    ]),
  );
};

/** Deletes a volume with Docker, once the containers that mount it have ended. It also works on real engines. */
export const deleteVolume = async (host: LabHost, name: string): Promise<void> => {
  type Container = { Id: string; Mounts: { Name?: string }[] };
  await until(async () => {
    for (const { Id, Mounts } of await callDocker<Container[]>(host, 'GET', '/containers/json?all=1'))
      if (Mounts.some(({ Name }) => Name === name)) await callDocker(host, 'DELETE', `/containers/${Id}`);
    await callDocker(host, 'DELETE', `/volumes/${name}?force=true`);
    return true;
  }, `${host.hostname} has no volume ${name}`);
};
