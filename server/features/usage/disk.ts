// What lies on a host's disk for Docker: as `docker system df` adds it up, and the volumes by name.
import type { DiskContainer } from '../../../protocol/results/disk.ts';
import type { AgentConnections } from '../../hosts/agents/agent-connections.ts';
import { agentNotAllowed } from '../../hosts/agents/allow-hint.ts';
import type { Commands } from '../../hosts/agents/commands.ts';
import type { Host } from '../../hosts/host.ts';
import type { Failure } from '../../platform/failure.ts';

export type DiskPart = {
  total: number;
  /** In use. */
  active: number;
  bytes: number;
  /** Of those that nothing uses. */
  reclaimableBytes: number;
};
export type HostDisk = {
  images: DiskPart;
  containers: DiskPart;
  volumes: DiskPart & { named: { name: string; bytes: number | null; isUsed: boolean }[] };
  buildCache: DiskPart;
};

/** As long as an agent waits for its engine, which walks each volume. */
const readMs = 900_000;

type Thing = { bytes: number | null; isUsed: boolean };
const add = (things: readonly Thing[]): number => things.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
const partOf = (things: readonly Thing[]): DiskPart => ({
  total: things.length,
  active: things.filter(({ isUsed }) => isUsed).length,
  bytes: add(things),
  reclaimableBytes: add(things.filter(({ isUsed }) => !isUsed)),
});

/** What an agent needs for disks; null: it does that. */
export const whyNotDisk = (
  links: AgentConnections,
  host: Host,
  command: 'ReadDisk' | 'FreeDisk',
): Failure | null =>
  host.report?.allow.includes(command)
    ? null
    : agentNotAllowed(host, ['FreeDisk', 'ReadDisk', 'ReadRemovable'], {
        purpose: command === 'ReadDisk' ? 'reading disks' : 'freeing disks',
        isOlder: links.get(host.id)?.send === null,
      });

/** @throws Failure HOST_OFFLINE, NOT_ALLOWED, or the engine's. */
export const readHostDisk = async (
  { commands, links }: { commands: Pick<Commands, 'read'>; links: AgentConnections },
  host: Host,
): Promise<HostDisk> => {
  const refusal = host.status === 'CONNECTED' ? whyNotDisk(links, host, 'ReadDisk') : null;
  if (refusal) throw refusal;
  const found = await commands.read(host.id, { kind: 'ReadDisk' }, readMs);
  const used = new Set(found.containers.map(({ image }) => image));
  const ownLayers = found.images.map(({ id, bytes, sharedBytes }) => ({
    bytes: Math.max(0, (bytes ?? 0) - (sharedBytes ?? 0)),
    isUsed: used.has(id),
  }));
  const ofImages = partOf(ownLayers);
  const bytes = found.layersBytes ?? ofImages.bytes;
  // An unused image frees only its own layers, as Engine 29 counts it. The containerd store can count a shared compressed
  // layer as the own layer of each image, so the largest image in use limits the sum.
  const largestUsed = Math.max(
    0,
    ...found.images.filter(({ id }) => used.has(id)).map((one) => one.bytes ?? 0),
  );
  const reclaimableBytes =
    ofImages.active === 0 ? bytes : Math.max(0, Math.min(ofImages.reclaimableBytes, bytes - largestUsed));
  const volumes = found.volumes.toSorted((one, other) => (other.bytes ?? 0) - (one.bytes ?? 0));
  const isActive = ({ state }: DiskContainer): boolean =>
    state !== 'exited' && state !== 'created' && state !== 'dead';
  return {
    images: { ...ofImages, bytes, reclaimableBytes },
    containers: partOf(found.containers.map((one) => ({ bytes: one.bytes, isUsed: isActive(one) }))),
    volumes: { ...partOf(volumes), named: volumes },
    buildCache: partOf(found.buildCache.map((one) => ({ ...one, bytes: one.isShared ? 0 : one.bytes }))),
  };
};
