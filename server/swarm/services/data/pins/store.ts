// Stores the pins of services, one row each and cached in memory.
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Transaction } from '../../../../platform/database/database.ts';
import type { Platform } from '../../../../platform/platform.ts';
import type { Clusters } from '../../../clusters/registry.ts';

type PinDetails = {
  /** The cluster's protection has added the pin, and removes it when the service no longer needs it. */
  isAutomatic?: boolean | undefined;
  /** The user's own constraint that ties the service to its node, if an automatic pin exists only for the hold (tie.ts). */
  tie?: string | undefined;
  /**
   * Set if a tool other than Skep deploys the service, so that its file may name the label. While the service has
   * `serviceVersion`, the last change of its spec was Skep's pin, so the file is known to lack the constraint.
   * With `hasOwnWrites`, that also holds for the later versions that Skep is writing (outside-spec.ts).
   */
  outsideSpec?: { serviceVersion: number; hasDroppedPin: boolean; hasOwnWrites?: true } | undefined;
  /** When the protection last put back a label that had vanished, in ISO 8601. */
  labelRestoredAt?: string | undefined;
};

/** A pin belongs to the name, so it outlasts the removal of its service. */
export type ServicePin = PinDetails & { clusterId: string; serviceName: string; hostIds: readonly string[] };

/** An opt-out has no hosts. It records that a user has unpinned the service, so that Skep does not pin it again. */
type PinRecord = ServicePin & { isOptOut?: boolean };

export type PinStore = {
  /** Ignores the case of the name, as Swarm does. */
  find(clusterId: string, serviceName: string): ServicePin | null;
  list(clusterId: string): ServicePin[];
  hasOptOut(clusterId: string, serviceName: string): boolean;
  /** Returns the names of the services, in lower case. */
  listOptOuts(clusterId: string): string[];
  /** Adds or replaces a pin, and keeps the details that it leaves out. One without hosts is removed, unless it is an opt-out or names its tie. */
  save(pin: PinRecord): Promise<void>;
  /**
   * Like `save`, in the caller's transaction.
   * @returns a function that updates the cache. Call it in `onCommit`.
   */
  saveInTransaction(tx: Transaction, pin: PinRecord): Promise<() => void>;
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
  const records = new Map<string, PinRecord>();
  const listeners = new Set<() => void>();
  const toKey = (clusterId: string, serviceName: string): string =>
    `${clusterId} ${serviceName.toLowerCase()}`;
  for (const { hostIdsJson, detailsJson, ...key } of await db.read.servicePin.findMany())
    records.set(toKey(key.clusterId, key.serviceName), {
      ...JSON.parse(detailsJson ?? '{}'),
      ...key,
      hostIds: JSON.parse(hostIdsJson),
    });
  const find: PinStore['find'] = (clusterId, serviceName) => {
    const record = records.get(toKey(clusterId, serviceName));
    return record && !record.isOptOut ? record : null;
  };
  const listRecords = (clusterId: string): PinRecord[] =>
    [...records.values()].filter((record) => record.clusterId === clusterId);

  const saveInTransaction: PinStore['saveInTransaction'] = async (tx, pin) => {
    const earlier = pin.isOptOut ? null : find(pin.clusterId, pin.serviceName);
    const record = { ...earlier, ...pin, serviceName: pin.serviceName.toLowerCase() };
    const { clusterId, serviceName, hostIds, ...details } = record;
    const exists = hostIds.length > 0 || pin.isOptOut || pin.tie !== undefined;
    await tx.servicePin.deleteMany({ where: { clusterId, serviceName } });
    if (exists)
      await tx.servicePin.create({
        data: {
          clusterId,
          serviceName,
          hostIdsJson: JSON.stringify(hostIds),
          detailsJson: JSON.stringify(details),
        },
      });
    return () => {
      if (exists) records.set(toKey(clusterId, serviceName), record);
      else records.delete(toKey(clusterId, serviceName));
      for (const listener of listeners) listener();
    };
  };
  const runAll = (updates: readonly (() => void)[]): void => {
    for (const update of updates) update();
  };

  const listKnownHostIds = ({ clusterId, hostIds }: ServicePin): string[] =>
    clusters.find(clusterId) ? hostIds.filter((id) => hosts.find(id)) : [];
  const listOutdated = (): ServicePin[] =>
    [...records.values()].filter(
      (pin) => !clusters.find(pin.clusterId) || listKnownHostIds(pin).length < pin.hostIds.length,
    );
  /** The service keeps its constraint, so it waits instead of starting without its data. The protection ends the pin for a tie. */
  const dropForgotten = async (): Promise<void> => {
    if (listOutdated().length === 0) return;
    const write = async (tx: Transaction): Promise<(() => void)[]> => {
      const updates: (() => void)[] = [];
      for (const pin of listOutdated())
        updates.push(
          await saveInTransaction(tx, {
            ...pin,
            hostIds: listKnownHostIds(pin),
            isOptOut: false,
            ...(!clusters.find(pin.clusterId) && { tie: undefined }),
          }),
        );
      return updates;
    };
    await db.write(write, runAll).catch((err) => log.error({ err }, 'forgotten hosts stay in their pins'));
  };
  await dropForgotten();
  clusters.onForgotten(() => void dropForgotten());
  hosts.onRemove(() => void dropForgotten());

  return {
    find,
    list: (clusterId) => listRecords(clusterId).filter(({ isOptOut }) => !isOptOut),
    hasOptOut: (clusterId, serviceName) => records.get(toKey(clusterId, serviceName))?.isOptOut ?? false,
    listOptOuts: (clusterId) =>
      listRecords(clusterId).flatMap(({ isOptOut, serviceName }) => (isOptOut ? serviceName : [])),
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
