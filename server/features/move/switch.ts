// The switch: one transaction after which the copy is the data of the services, and the source is stale.
import type { MoveDeps } from './deps.ts';
import type { MoveRecord } from './store.ts';

/** If it rejects, nothing was stored. */
export const switchToCopy = ({ dataTracker, pins, moves }: MoveDeps, move: MoveRecord): Promise<void> => {
  const { clusterId, operationId, source, target, services } = move;
  const data = services.flatMap(({ id: serviceId, name: serviceName, volumes }) =>
    volumes.map((name) => ({ serviceId, serviceName, kind: 'VOLUME' as const, source: name })),
  );
  const cacheUpdates: (() => void)[] = [];
  return dataTracker.recordMove(
    { clusterId, operationId, from: source, to: target, data },
    {
      write: async (tx) => {
        for (const { name: serviceName } of services)
          cacheUpdates.push(
            await pins.saveInTransaction(tx, { clusterId, serviceName, hostIds: [target.hostId] }),
          );
        cacheUpdates.push(await moves.saveInTransaction(tx, { ...move, phase: 'SWITCHED' }));
      },
      onCommit: () => {
        for (const update of cacheUpdates) update();
      },
    },
  );
};
