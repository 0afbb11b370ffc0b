// Finds the copies of a volume that are not the current one.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure, remedy } from '../../../platform/failure.ts';
import { withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type DataRecord, isOfMount } from '../../../swarm/services/data/inventory/record.ts';
import { isStaleCopy } from '../../../swarm/services/data/inventory/stale-copies.ts';
import type { VolumeDeps } from './volumes.ts';

export type VolumeRef = { clusterId: string; volume: string };

export const listRecords = ({ dataTracker }: VolumeDeps, { clusterId, volume }: VolumeRef): DataRecord[] =>
  dataTracker.listInCluster(clusterId).filter(({ kind, source }) => kind === 'VOLUME' && source === volume);

/** Whether its service has switched to another volume, as after a restore, and no service mounts it any longer. */
const isUnmounted = ({ state }: VolumeDeps, record: DataRecord): boolean =>
  record.role === 'OTHER' &&
  !record.isShared &&
  Boolean(state.service(record.clusterId, record.serviceId ?? '')) &&
  !state
    .services(record.clusterId)
    .some(({ mounts }) => mounts.some(({ source }) => source && isOfMount(record, { source })));

/**
 * Besides stale copies, these are the leftovers of a service's volume on other nodes, which block a move there, and the
 * volumes that a service no longer mounts. The containers of its ended tasks keep a prune from removing those.
 */
export const listRemovableCopies = (deps: VolumeDeps, ref: VolumeRef): DataRecord[] => {
  const records = listRecords(deps, ref);
  const homes = records.filter(({ role }) => role === 'HOME');
  const isLeftover = ({ nodeId, serviceId, isShared }: DataRecord): boolean =>
    !isShared &&
    homes.length > 0 &&
    homes.every((home) => home.nodeId !== nodeId && home.move?.nodeId !== nodeId) &&
    // A global service or a job has its own data on each node.
    (deps.state.service(ref.clusterId, serviceId ?? '')?.mode ?? 'REPLICATED') === 'REPLICATED';
  // The record of a replaced machine stays, and has the same hostname as that of its replacement.
  const hasMachine = ({ hostId, nodeId }: DataRecord): boolean =>
    Boolean(deps.hosts.find(hostId ?? '') ?? deps.clusters.findByNode(nodeId));
  return records
    .filter(hasMachine)
    .filter(
      (record) =>
        isStaleCopy(record) || isLeftover(record) || (homes.length === 0 && isUnmounted(deps, record)),
    );
};

/**
 * Returns the host, because the machine may have left the swarm. A leftover counts only if its node is named.
 * @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE, HOST_OFFLINE
 */
export const findHostWithCopy = (deps: VolumeDeps, ref: VolumeRef, node: string | null): Host => {
  const { volume } = ref;
  const isNamed = ({ nodeId, hostname, hostId }: DataRecord): boolean =>
    [nodeId, hostname, hostId, deps.hosts.find(hostId ?? '')?.name].some(
      (name) => name?.toLowerCase() === node?.toLowerCase(),
    );
  const removable = listRemovableCopies(deps, ref);
  const matches = removable.filter(node === null ? isStaleCopy : isNamed);
  const [first] = matches;
  const listStep = nextStep('See the copies of the volume', skep.listVolumes(volume));
  const nameNode = remedy('name the node', nextStep('Name the node', skep.removeVolume(volume, 'NODE')));
  if (!first) {
    const home = listRecords(deps, ref).find(
      (record) => record.role === 'HOME' && node !== null && isNamed(record),
    );
    if (home)
      throw new Failure(
        'IN_USE',
        `${volume} on ${home.hostname} is the current data of ${home.serviceName}`,
        remedy(
          'see: skep volume ls',
          listStep,
          nextStep(
            'If the data is corrupt, restore it into a new volume first (docs/apps/database-backup.md)',
          ),
        ),
      );
    const message = `there is no stale copy of the volume ${volume}${node === null ? '' : ` on ${node}`}`;
    // Without a node, a prune could hit the current data.
    const isCurrentData = ({ role, serviceId }: DataRecord): boolean =>
      role === 'HOME' && Boolean(deps.state.service(ref.clusterId, serviceId ?? ''));
    if (node === null && listRecords(deps, ref).some(isCurrentData))
      throw new Failure('NOT_FOUND', message, remedy('see: skep volume ls', listStep));
    if (node === null && removable.length > 0) throw new Failure('NOT_FOUND', message, nameNode);
    throw new Failure(
      'NOT_FOUND',
      message,
      remedy(
        'pruneHosts removes any unused volume',
        listStep,
        nextStep(
          'Remove any unused volume while you prune its host',
          skep.pruneHost(node ?? 'HOST', { volumes: volume }),
        ),
      ),
    );
  }
  if (matches.some(({ nodeId }) => nodeId !== first.nodeId))
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${volume} has stale copies on ${formatNames([...new Set(matches.map(({ hostname }) => hostname))].sort())}`,
      nameNode,
    );
  const host = deps.hosts.find(first.hostId ?? '');
  if (!host)
    throw new Failure('HOST_OFFLINE', `node ${first.hostname} has no agent`, 'add its host: skep host add');
  return host;
};

export const warnAboutDeletion = ({ source, hostname, hostId, serviceName, stale }: DataRecord): Warning => {
  const title = !stale
    ? `${source} on ${hostname} is not the source of a move, so it may hold data that no other node has. It cannot be restored`
    : stale.isModified
      ? `${serviceName} has run on the stale copy of ${source} on ${hostname}, and what it wrote there cannot be restored`
      : `the stale copy of ${source} on ${hostname} cannot be restored`;
  return withMessage({ code: 'LOCAL_DATA', target: hostId, title });
};
