// The switch: one transaction after which the copy is the data of the services, and the source is stale.
import type { Run } from '../../../operations/action.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import type { CompletedMove } from '../../../swarm/services/data/inventory/stale-copies.ts';
import type { MoveDeps } from './deps.ts';
import type { MoveRecord } from './store.ts';

export const listMovedData = ({ services }: MoveRecord): CompletedMove['data'] =>
  services.flatMap(({ id: serviceId, name: serviceName, volumes }) =>
    volumes.map((name) => ({ serviceId, serviceName, kind: 'VOLUME', source: name })),
  );

/**
 * If it rejects, nothing was stored.
 * @param manualSources the volumes of the copy that a user has replaced by hand.
 */
export const switchToCopy = (
  { dataTracker, pins, moves }: MoveDeps,
  move: MoveRecord,
  manualSources: readonly string[] = [],
): Promise<void> => {
  const { clusterId, operationId, source, target, services } = move;
  const cacheUpdates: (() => void)[] = [];
  return dataTracker.recordMove(
    { clusterId, operationId, from: source, to: target, data: listMovedData(move), manualSources },
    {
      write: async (tx) => {
        for (const { name: serviceName } of services)
          cacheUpdates.push(
            await pins.saveInTransaction(tx, {
              clusterId,
              serviceName,
              hostIds: [target.hostId],
              tie: undefined,
            }),
          );
        cacheUpdates.push(await moves.saveInTransaction(tx, { ...move, phase: 'SWITCHED' }));
      },
      onCommit: () => {
        for (const update of cacheUpdates) update();
      },
    },
  );
};

export const recordChanges = (run: Run, { services, volumes, source, target }: MoveRecord): void => {
  if (run.operation.changes.some(({ path }) => /\.(?:data|constraints)$/.test(path))) return;
  run.changed(
    services[0]?.id ?? '',
    volumes.map(({ name }) => ({
      path: 'data',
      old: formatLocalData({ kind: 'VOLUME', source: name, ...source }),
      new: formatLocalData({ kind: 'VOLUME', source: name, ...target }),
    })),
  );
  for (const { id, replacedConstraints = [] } of services)
    if (replacedConstraints.length > 0)
      run.changed(id, [{ path: 'constraints', old: replacedConstraints, new: null }]);
};
