// Stores the faults that the network watcher, preflights and joins found on the data paths of running swarms. Each stays
// until a later check of the same direction clears it.
import type { Database } from '../../platform/database/database.ts';
import { isClusterMember } from '../host.ts';
import type { Hosts } from '../registry.ts';
import type { SourceMismatch } from './check-source-address.ts';

/** `from` and `to` are host ids. */
export type Direction = { clusterId: string; from: string; to: string };

/**
 * `mtu` is the largest packet size that works, and `requiredMtu` the size that overlay networks send. `isGuessed` means
 * that the swarm may use other addresses than those that were tested. `GOSSIP_BLOCKED` is about 7946/tcp, and
 * only the network watcher stores it.
 */
export type DataPathFault = Direction & { port: number; foundAt: string; isGuessed?: boolean } & (
    | { kind: 'BLOCKED' | 'GOSSIP_BLOCKED' }
    | { kind: 'MTU_LOW'; mtu: number; requiredMtu: number }
    | ({ kind: 'WRONG_SOURCE' } & SourceMismatch)
  );

export type DataPathFaults = Awaited<ReturnType<typeof openDataPathFaults>>;

const settingKey = 'dataPathFaults';

export const toDirectionKey = ({ from, to }: Pick<Direction, 'from' | 'to'>): string => `${from} ${to}`;

export const toFaultKey = (fault: Pick<DataPathFault, 'from' | 'to' | 'kind'>): string =>
  `${toDirectionKey(fault)} ${fault.kind}`;

/** A fault that is found again keeps its place and its start. */
const mergeFaults = (current: readonly DataPathFault[], found: readonly DataPathFault[]): DataPathFault[] => {
  const merged = new Map(current.map((fault) => [toFaultKey(fault), fault]));
  for (const fault of found) {
    const before = merged.get(toFaultKey(fault));
    if (!before || before.isGuessed || !fault.isGuessed)
      merged.set(toFaultKey(fault), { ...fault, foundAt: before?.foundAt ?? fault.foundAt });
  }
  return [...merged.values()];
};

export const openDataPathFaults = async ({ db, hosts }: { db: Database; hosts: Hosts }) => {
  const stored = await db.read.setting.findUnique({ where: { key: settingKey } });
  let faults: readonly DataPathFault[] = JSON.parse(stored?.value ?? '[]');
  let lastUpdate = Promise.resolve();
  const listeners: (() => void)[] = [];

  const isBetweenMembers = ({ clusterId, from, to }: Direction): boolean =>
    [from, to].every((id) => {
      const host = hosts.find(id);
      return host && !host.revokedAt && isClusterMember(host, clusterId);
    });

  return {
    /** Lists the faults between the current members of a cluster. */
    list: (clusterId: string): DataPathFault[] =>
      faults.filter((fault) => fault.clusterId === clusterId && isBetweenMembers(fault)),
    /** Durably removes the faults that a check has cleared, and adds those that it found. */
    update: (
      isOutdated: (fault: DataPathFault) => boolean,
      found: readonly DataPathFault[],
    ): Promise<void> => {
      const update = lastUpdate.then(async () => {
        const next = mergeFaults(
          faults.filter((fault) => isBetweenMembers(fault) && !isOutdated(fault)),
          found,
        );
        const value = JSON.stringify(next);
        if (value === JSON.stringify(faults)) return;
        await db.write(async (tx) => {
          await tx.setting.upsert({
            where: { key: settingKey },
            create: { key: settingKey, value },
            update: { value },
          });
        });
        faults = next;
        for (const listener of listeners) listener();
      });
      lastUpdate = update.catch(() => undefined);
      return update;
    },
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
