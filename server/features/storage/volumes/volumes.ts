// Lists the volumes on a cluster's nodes. It queries each agent, because Swarm does not track volumes.

import type { ResultOf } from '../../../../protocol/results.ts';
import { isInStackScope } from '../../../../shared/grants.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { isNetworkVolume } from '../../../../shared/network-storage.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { getUnreachableFailure, type Host } from '../../../hosts/host.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { startInSlices } from '../../../platform/time-slices.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { findSuccessor } from '../../../swarm/clusters/successor.ts';
import { assertNotCopied, type CopyDeps } from '../../../swarm/nodes/copied-nodes.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import {
  findCurrentCopy,
  isStaleCopy,
  type StaleCopy,
} from '../../../swarm/services/data/inventory/stale-copies.ts';
import { checkDiskCommandAllowed } from '../../inspect/usage/disk.ts';
import type { PruneDeps } from '../../inspect/usage/prune.ts';
import { indexVolumeUsers, type VolumeUser } from './volume-users.ts';

export type VolumeDeps = CopyDeps &
  Pick<PruneDeps, 'agentConnections' | 'commands' | 'state' | 'dataTracker'>;

export type Volume = {
  name: string;
  /** The host of a stale copy may have left the swarm. */
  node: Pick<ObservedNode, 'id' | 'hostname'>;
  hostId: string;
  driver: string | null;
  stack: string | null;
  bytes: number | null;
  isUsed: boolean;
  isShared: boolean;
  lastService: string | null;
  anonymousPath: string | null;
  /** Set for the outdated source of a move. `currentHostname` is the node with the current copy. */
  stale: { since: Date; currentHostname: string | null } | null;
  services: VolumeUser[];
  /** The containers that belong to no service of the cluster. */
  containers: string[];
};
/** `isListed` means that only the sizes are missing. */
export type VolumeGap = { node: ObservedNode; isListed: boolean; failure: Failure };

export type VolumeQuery = {
  nodes: readonly ObservedNode[];
  withSizes: boolean;
  /** Whether to add the stale copies on connected hosts that have left the swarm. */
  withFormerNodes: boolean;
  /** The stacks that the caller is limited to, or null. */
  stacks: readonly string[] | null;
};

type ReportedVolume = ResultOf<'ReadVolumes'>['volumes'][number] & { isUsed: boolean; bytes?: number | null };

const listTimeoutMs = 10_000;
const sizesTimeoutMs = 30_000;

const canListVolumes = ({ report }: Host): boolean => report?.allow.includes('ReadVolumes') ?? false;

const measureVolumes = async ({ commands, agentConnections }: VolumeDeps, host: Host) => {
  const refusal = checkDiskCommandAllowed(agentConnections, host, 'ReadDisk');
  if (refusal) throw refusal;
  try {
    return (await commands.read(host.id, { kind: 'ReadDisk' }, sizesTimeoutMs)).volumes;
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'ENGINE_TIMEOUT') throw error;
    throw new Failure(
      'ENGINE_TIMEOUT',
      `${host.name} did not measure its volumes within ${sizesTimeoutMs / 1_000} s`,
      sh`wait for them with: skep host df ${host.name}`,
    );
  }
};

/** Older agents report volumes only together with their sizes. */
const readHostVolumes = async (deps: VolumeDeps, host: Host): Promise<ReportedVolume[]> => {
  const failure = getUnreachableFailure(host, deps.agentConnections.get(host.id) !== null);
  if (failure) throw failure;
  if (!canListVolumes(host))
    return (await measureVolumes(deps, host)).map((volume) => ({
      ...volume,
      driver: null,
      stack: null,
      containers: [],
    }));
  const { volumes } = await deps.commands.read(host.id, { kind: 'ReadVolumes' }, listTimeoutMs);
  return volumes.map((volume) => ({ ...volume, isUsed: volume.containers.length > 0 }));
};

const describeStaleCopy = (records: readonly DataRecord[], copy: StaleCopy): Volume['stale'] => ({
  since: new Date(copy.stale.since),
  currentHostname: findCurrentCopy(records, copy)?.hostname ?? null,
});

/** Returns null unless one of these stacks created or mounts the volume. */
const restrictToStacks = (volume: Volume, stacks: readonly string[] | null): Volume | null => {
  if (stacks === null) return volume;
  const isVisible = (stack: string | null): boolean => isInStackScope(stacks, stack);
  const services = volume.services.filter(({ stack }) => isVisible(stack));
  const stack = isVisible(volume.stack) ? volume.stack : null;
  const lastService = services.find(({ name }) => name === volume.lastService)?.name ?? null;
  return stack === null && services.length === 0
    ? null
    : { ...volume, stack, services, lastService, containers: [] };
};

/** A host that does not answer is no gap, because a machine that has left is usually turned off. */
const listFormerCopies = async (
  deps: VolumeDeps,
  cluster: Cluster,
  withSizes: boolean,
): Promise<Volume[]> => {
  const records = deps.dataTracker.listInCluster(cluster.id);
  const copies = records
    .filter(isStaleCopy)
    .filter(({ kind, nodeId }) => kind === 'VOLUME' && !cluster.nodes.has(nodeId));
  const byHost = await Promise.all(
    [...groupBy(copies, ({ hostId }) => hostId ?? '')].map(async ([hostId, ofHost]) => {
      const host = deps.hosts.find(hostId);
      const reported = host && (await readHostVolumes(deps, host).catch(ignoreFailure));
      if (!host || !reported) return [];
      const sizes = withSizes ? await measureVolumes(deps, host).catch(ignoreFailure) : null;
      return reported.flatMap(({ name, driver, stack, isUsed }): Volume[] => {
        const copy = ofHost.find(({ source }) => source === name);
        if (!copy) return [];
        const node = { id: copy.nodeId, hostname: copy.hostname };
        const bytes = sizes?.find((size) => size.name === name)?.bytes ?? null;
        const use = { isUsed, lastService: copy.serviceName, services: [], containers: [] };
        const stale = describeStaleCopy(records, copy);
        return [
          { name, node, hostId, driver, stack, bytes, isShared: false, anonymousPath: null, stale, ...use },
        ];
      });
    }),
  );
  return byHost.flat();
};

/** Every node that could not be read is in `gaps`. */
export const listVolumes = async (
  deps: VolumeDeps,
  cluster: Cluster,
  { nodes, withSizes, withFormerNodes, stacks }: VolumeQuery,
): Promise<{ volumes: Volume[]; gaps: VolumeGap[] }> => {
  const findUsers = await indexVolumeUsers(deps, cluster);
  const volumesByNode: Volume[][] = [];
  const gaps: VolumeGap[] = [];
  await startInSlices(nodes, async (node) => {
    let isListed = false;
    try {
      assertNotCopied(deps, node.id, 'so each of them has its own volumes');
      const successor = findSuccessor(deps.hosts, cluster, node.id);
      if (successor && nodes.some(({ id }) => id === successor.id)) return;
      if (successor)
        throw new Failure(
          'NODE_NOT_READY',
          `the host of node ${node.hostname} has joined again as another node`,
          sh`list its volumes: skep volume ls --node ${successor.id}`,
        );
      const host = deps.hosts.findByMember(node.id);
      if (!host)
        throw new Failure(
          'HOST_OFFLINE',
          `node ${node.hostname} has no agent`,
          'add its host: skep host add',
        );
      const records = new Map(deps.dataTracker.listOnNode(node.id).map((record) => [record.source, record]));
      const volumes = (await readHostVolumes(deps, host)).flatMap(
        ({ containers, bytes, copiedBy: _, ...reported }) => {
          const users = findUsers(node.id, reported.name, containers);
          const record = records.get(reported.name);
          const volume = {
            ...reported,
            ...users,
            node,
            hostId: host.id,
            bytes: bytes ?? null,
            isShared: record?.isShared ?? isNetworkVolume(reported.driver ?? '', {}),
            lastService: record?.serviceName ?? null,
            anonymousPath: record?.path ?? null,
            stale:
              record && isStaleCopy(record)
                ? describeStaleCopy(deps.dataTracker.listInCluster(cluster.id), record)
                : null,
          };
          return restrictToStacks(volume, stacks) ?? [];
        },
      );
      volumesByNode.push(volumes);
      isListed = true;
      if (!withSizes || volumes.length === 0 || !canListVolumes(host)) return;
      const sizes = new Map((await measureVolumes(deps, host)).map(({ name, bytes }) => [name, bytes]));
      for (const volume of volumes) volume.bytes = sizes.get(volume.name) ?? null;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      gaps.push({ node, isListed, failure: error });
    }
  });
  const former = withFormerNodes ? await listFormerCopies(deps, cluster, withSizes) : [];
  const visible = former.flatMap((volume) => restrictToStacks(volume, stacks) ?? []);
  return { volumes: [...volumesByNode.flat(), ...visible], gaps };
};
