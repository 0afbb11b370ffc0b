// Stores the pins of services, one row each and cached in memory.
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Transaction } from '../../../../platform/database/database.ts';
import type { Platform } from '../../../../platform/platform.ts';
import type { Clusters } from '../../../clusters/registry.ts';

/** A pin belongs to the name, so it outlasts the removal of its service. */
export type ServicePin = { clusterId: string; serviceName: string; hostIds: readonly string[] };

export type PinStore = {
  /** Ignores the case of the name, as Swarm does. */
  find(clusterId: string, serviceName: string): ServicePin | null;
  list(clusterId: string): ServicePin[];
  /** Adds or replaces a pin. One without hosts is removed. */
  save(pin: ServicePin): Promise<void>;
  /**
   * Like `save`, in the caller's transaction.
   * @returns a function that updates the cache. Call it in `onCommit`.
   */
  saveInTransaction(tx: Transaction, pin: ServicePin): Promise<() => void>;
  /** @returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
};

export const createPinStore = async ({
  db,
  clusters,
  hosts,
  log,
}: Pick<Platform, 'db' | 'log'> & {
  clusters: Pick<Clusters, 'find' | 'onForgotten'>;
  hosts: Pick<Hosts, 'find' | 'onRemove'>;
}): Promise<PinStore> => {
  const pins = new Map<string, ServicePin>();
  const listeners = new Set<() => void>();
  const toKey = (clusterId: string, serviceName: string): string =>
    `${clusterId} ${serviceName.toLowerCase()}`;
  for (const { clusterId, serviceName, hostIdsJson } of await db.read.servicePin.findMany())
    pins.set(toKey(clusterId, serviceName), { clusterId, serviceName, hostIds: JSON.parse(hostIdsJson) });

  const saveInTransaction: PinStore['saveInTransaction'] = async (tx, { clusterId, hostIds, ...pin }) => {
    const serviceName = pin.serviceName.toLowerCase();
    await tx.servicePin.deleteMany({ where: { clusterId, serviceName } });
    if (hostIds.length > 0)
      await tx.servicePin.create({ data: { clusterId, serviceName, hostIdsJson: JSON.stringify(hostIds) } });
    return () => {
      if (hostIds.length > 0) pins.set(toKey(clusterId, serviceName), { clusterId, serviceName, hostIds });
      else pins.delete(toKey(clusterId, serviceName));
      for (const listener of listeners) listener();
    };
  };
  const runAll = (updates: readonly (() => void)[]): void => {
    for (const update of updates) update();
  };

  const listKnownHostIds = ({ clusterId, hostIds }: ServicePin): string[] =>
    clusters.find(clusterId) ? hostIds.filter((id) => hosts.find(id)) : [];
  const listOutdated = (): ServicePin[] =>
    [...pins.values()].filter((pin) => listKnownHostIds(pin).length < pin.hostIds.length);
  /** The service keeps its constraint, so it waits instead of starting without its data. */
  const dropForgotten = async (): Promise<void> => {
    if (listOutdated().length === 0) return;
    const write = async (tx: Transaction): Promise<(() => void)[]> => {
      const updates: (() => void)[] = [];
      for (const pin of listOutdated())
        updates.push(await saveInTransaction(tx, { ...pin, hostIds: listKnownHostIds(pin) }));
      return updates;
    };
    await db.write(write, runAll).catch((err) => log.error({ err }, 'forgotten hosts stay in their pins'));
  };
  await dropForgotten();
  clusters.onForgotten(() => void dropForgotten());
  hosts.onRemove(() => void dropForgotten());

  return {
    find: (clusterId, serviceName) => pins.get(toKey(clusterId, serviceName)) ?? null,
    list: (clusterId) => [...pins.values()].filter((pin) => pin.clusterId === clusterId),
    save: async (pin) => {
      await db.write(
        (tx) => saveInTransaction(tx, pin),
        (update) => update(),
      );
    },
    saveInTransaction,
    onChange: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
};
