// Finds what tasks wrote on a third node during a move.
import type { DataTracker } from '../../swarm/services/inventory/tracker.ts';
import type { MoveRecord, StrayTask } from './store.ts';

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
