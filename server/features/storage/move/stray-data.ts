// Finds what tasks wrote on a third node during a move.
import type { DataTracker } from '../../../swarm/services/data/inventory/tracker.ts';
import type { MoveDeps } from './deps.ts';
import type { MoveRecord, StrayTask } from './store.ts';

export const scanStrayNodes = (
  { clusters, dataTracker }: Pick<MoveDeps, 'clusters' | 'dataTracker'>,
  { clusterId, strays, volumes }: MoveRecord,
): Promise<void> =>
  dataTracker.refresh(
    clusterId,
    strays.flatMap(({ nodeId }) => clusters.find(clusterId)?.nodes.get(nodeId) ?? []),
    ({ source }) => volumes.some(({ name }) => name === source),
  );

/** Whether the inventory may lack a stray volume, because the agent of its node is away. */
export const hasUnreadStray = ({ hosts }: Pick<MoveDeps, 'hosts'>, { strays }: MoveRecord): boolean =>
  strays.some(({ nodeId }) => (hosts.findByMember(nodeId)?.status ?? 'CONNECTED') !== 'CONNECTED');

/** An item ends when its volume is removed, is found empty, or becomes the data of the service. */
export const listStrayData = (
  { listOnNode }: Pick<DataTracker, 'listOnNode'>,
  { strays, services }: MoveRecord,
): (StrayTask & { volume: string })[] =>
  strays.flatMap((stray) => {
    const { volumes = [] } = services.find(({ id }) => id === stray.serviceId) ?? {};
    return listOnNode(stray.nodeId)
      .filter(({ source, role, isEmpty }) => volumes.includes(source) && role !== 'HOME' && !isEmpty)
      .map(({ source }) => ({ ...stray, volume: source }));
  });
