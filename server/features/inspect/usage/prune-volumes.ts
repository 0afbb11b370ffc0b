// Protects the data in the volumes that a prune may remove.
import type { Commands } from '../../../hosts/agents/commands.ts';
import { getHostClusterId, getHostNodeId, type Host } from '../../../hosts/host.ts';
import type { Guard, Warning } from '../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { hasService } from '../../../swarm/services/data/inventory/follow-hosts.ts';
import { holdsLocalData } from '../../../swarm/services/data/inventory/record.ts';
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { UsedDataDeps } from '../../../swarm/services/data/protection/used-data.ts';
import { isCurrentData } from '../../../swarm/services/data/protection/used-data.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';

/** Agents up to 0.2.0 also report the volumes of plugins and of the cluster as unused, which other hosts may use. */
export const selectLocalVolumes = async (
  commands: Pick<Commands, 'read'>,
  host: Host,
  names: string[],
): Promise<string[]> => {
  if (names.length === 0 || !host.report?.allow.includes('ReadVolumes')) return names;
  const { volumes } = await commands.read(host.id, { kind: 'ReadVolumes' });
  const local = new Set(volumes.filter(({ driver }) => driver === 'local').map(({ name }) => name));
  return names.filter((name) => local.has(name));
};

/** No container uses these volumes, but a service can still depend on them. */
export const warnOfServiceVolumes = (
  { state, dataTracker }: { state: SwarmState; dataTracker: DataTracker },
  host: Host | null,
  volumes: readonly string[],
): Warning[] => {
  const clusterId = host && getHostClusterId(host);
  if (!host || clusterId === null) return [];
  const records = dataTracker.listOnNode(host.report?.swarm?.nodeId ?? '');
  const describeUsers = (volume: string): string[] => {
    const record = records.find(({ source }) => source === volume);
    if (record?.stale)
      return [`${volume} on ${host.name} is the stale copy that ${record.serviceName} left when it moved`];
    if (record?.move)
      return [
        `${volume} on ${host.name} has the data that ${record.serviceName} left behind when it moved to ${record.move.hostname}`,
      ];
    const users = state
      .services(clusterId)
      .filter(({ mounts }) => mounts.some(({ source }) => source === volume || source === record?.mount))
      .map(({ name }) => `${name} mounts ${volume}, so the one on ${host.name} may have its data`);
    if (users.length > 0 || !record?.serviceName || !holdsLocalData(record)) return users;
    const kind = state.service(clusterId, record.serviceName) ? 'service' : 'removed service';
    return [`${volume} on ${host.name} has the data of the ${kind} ${record.serviceName}`];
  };
  return volumes.flatMap(describeUsers).map((message) => ({
    code: 'LOCAL_DATA',
    message: `${message}; it cannot be restored`,
    target: host.id,
  }));
};

/** Scripts compute the names of volumes, so naming one is no consent in a fully protected cluster. */
export const checkCurrentVolumes = (
  deps: UsedDataDeps & { clusters: Clusters; pins: PinStore },
  host: Host | null,
  volumes: readonly string[],
): Guard[] => {
  const cluster = deps.clusters.find((host && getHostClusterId(host)) ?? '');
  if (!host || cluster?.protection !== 'FULL') return [];
  return deps.dataTracker
    .listInCluster(cluster.id)
    .filter(
      ({ kind, source, nodeId }) =>
        kind === 'VOLUME' && volumes.includes(source) && nodeId === getHostNodeId(host),
    )
    .filter((record) => isCurrentData(deps, cluster, record))
    .map((record) => {
      const { source, serviceId } = record;
      const name = record.serviceName ?? source;
      const subject = serviceSubject(
        { serviceId, name },
        `loses its current data: ${formatLocalData(record)}`,
      );
      const removal = hasService(deps.state, record) ? [skep.removeServices([name])] : [];
      const unpin = deps.pins.find(cluster.id, name) ? [skep.unpinService(name)] : [];
      const nextSteps = [
        nextStep(`Leave out the volume ${source}`),
        nextStep(
          `If ${name} and its data are no longer needed, remove what still refers to them first`,
          chain(...removal, ...unpin),
        ),
      ];
      const title = `the data of ${name} would be deleted`;
      return withMessage(
        { guard: 'PROTECTED_DATA', title, subjects: [subject], nextSteps },
        formatSubject(subject),
      );
    });
};
