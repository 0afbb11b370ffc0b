// Reads Docker's disk usage on a host: the totals of `docker system df`, and the volumes by name.
import type { DiskContainer } from '../../../../protocol/results/disk.ts';
import type { AgentConnections } from '../../../hosts/agents/agent-connections.ts';
import { agentNotAllowed } from '../../../hosts/agents/allow-hint.ts';
import type { Commands } from '../../../hosts/agents/commands.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Failure } from '../../../platform/failure.ts';

export type DiskCategory = {
  total: number;
  /** The number of items in use. */
  active: number;
  bytes: number;
  /** The size of the unused items. */
  reclaimableBytes: number;
};
export type HostDisk = {
  images: DiskCategory;
  containers: DiskCategory;
  volumes: DiskCategory & { named: { name: string; bytes: number | null; isUsed: boolean }[] };
  buildCache: DiskCategory;
  /** The size of each container's own files, by its id. */
  containerBytes: ReadonlyMap<string, number | null>;
};

/** Matches how long an agent waits for its engine, which scans every volume. */
const readTimeoutMs = 900_000;

type DiskItem = { bytes: number | null; isUsed: boolean };
export const sumBytes = (items: readonly Pick<DiskItem, 'bytes'>[]): number =>
  items.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
const summarize = (items: readonly DiskItem[]): DiskCategory => ({
  total: items.length,
  active: items.filter(({ isUsed }) => isUsed).length,
  bytes: sumBytes(items),
  reclaimableBytes: sumBytes(items.filter(({ isUsed }) => !isUsed)),
});

export const getDockerBytes = ({ images, containers, volumes, buildCache }: HostDisk): number =>
  images.bytes + containers.bytes + volumes.bytes + buildCache.bytes;

/** Returns a failure if the agent does not allow the disk command, or null. */
export const checkDiskCommandAllowed = (
  agentConnections: AgentConnections,
  host: Host,
  command: 'ReadDisk' | 'FreeDisk',
): Failure | null =>
  host.report?.allow.includes(command)
    ? null
    : agentNotAllowed(host, ['FreeDisk', 'ReadDisk', 'ReadRemovable'], {
        purpose: command === 'ReadDisk' ? 'reading disks' : 'freeing disks',
        isOlder: agentConnections.get(host.id)?.send === null,
      });

/** @throws Failure HOST_OFFLINE, NOT_ALLOWED, or the engine's failure. */
export const readHostDisk = async (
  { commands, agentConnections }: { commands: Pick<Commands, 'read'>; agentConnections: AgentConnections },
  host: Host,
): Promise<HostDisk> => {
  const refusal =
    host.status === 'CONNECTED' ? checkDiskCommandAllowed(agentConnections, host, 'ReadDisk') : null;
  if (refusal) throw refusal;
  const disk = await commands.read(host.id, { kind: 'ReadDisk' }, readTimeoutMs);
  const used = new Set(disk.containers.map(({ image }) => image));
  const ownLayers = disk.images.map(({ id, bytes, sharedBytes }) => ({
    bytes: Math.max(0, (bytes ?? 0) - (sharedBytes ?? 0)),
    isUsed: used.has(id),
  }));
  const imageSummary = summarize(ownLayers);
  const bytes = disk.layersBytes ?? imageSummary.bytes;
  // An unused image frees only its own layers, as Engine 29 counts it. The containerd store can count a shared compressed
  // layer as the own layer of each image, so the largest image in use limits the sum.
  const largestUsed = Math.max(
    0,
    ...disk.images.filter(({ id }) => used.has(id)).map((item) => item.bytes ?? 0),
  );
  const reclaimableBytes =
    imageSummary.active === 0
      ? bytes
      : Math.max(0, Math.min(imageSummary.reclaimableBytes, bytes - largestUsed));
  const volumes = disk.volumes.toSorted((item, other) => (other.bytes ?? 0) - (item.bytes ?? 0));
  const isActive = ({ state }: DiskContainer): boolean =>
    state !== 'exited' && state !== 'created' && state !== 'dead';
  return {
    images: { ...imageSummary, bytes, reclaimableBytes },
    containers: summarize(disk.containers.map((item) => ({ bytes: item.bytes, isUsed: isActive(item) }))),
    containerBytes: new Map(disk.containers.map((item) => [item.id, item.bytes])),
    volumes: { ...summarize(volumes), named: volumes },
    buildCache: summarize(
      disk.buildCache.map((item) => ({ ...item, bytes: item.isShared ? 0 : item.bytes })),
    ),
  };
};
