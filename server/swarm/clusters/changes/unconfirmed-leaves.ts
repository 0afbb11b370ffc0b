// Holds a leave back from the history while it may be a shutdown. An agent up to 0.3.0 can report that Engine 20.10 is
// in no swarm until that engine has exited.
import { capabilities } from '../../../../protocol/capabilities.ts';
import type { Host } from '../../../hosts/host.ts';
import { deleteSetting, writeSetting } from '../../../platform/database/metadata.ts';
import type { PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { ClusterDeps } from '../deps.ts';
import { insertHistoryEntry, type NewEntry } from './history-entry.ts';

/** An engine gives its containers 15 seconds to stop, unless one has a longer grace period. */
const confirmAfterMs = 60_000;
const keyPrefix = 'unconfirmedLeave.';

const parseEntry = (json: string): NewEntry => {
  const entry = JSON.parse(json);
  return { ...entry, at: new Date(entry.at) };
};

export const mayMistakeShutdown = ({ report }: Host): boolean =>
  report?.engine?.version.startsWith('20.') === true &&
  report.swarm?.localState === 'INACTIVE' &&
  !report.capabilities?.includes(capabilities.checkedLeaves);

export const holdLeave = (sql: PreparedWrite, hostId: string, entry: NewEntry): void =>
  writeSetting(sql, keyPrefix + hostId, JSON.stringify(entry));

/** Adds the host's held leave to the history, unless the host is that node again. */
export const settleLeave = async (
  sql: PreparedWrite,
  hostId: string,
  currentNodeId: string | null,
): Promise<void> => {
  const key = keyPrefix + hostId;
  const [stored] = await sql.all<{ value: string }>('SELECT "value" FROM "Setting" WHERE "key" = ?', [key]);
  if (!stored) return;
  deleteSetting(sql, key);
  const entry = parseEntry(stored.value);
  if (entry.nodeId !== currentNodeId) insertHistoryEntry(sql, entry);
};

export const createLeaveConfirmer = ({ db, hosts, clock }: Pick<ClusterDeps, 'db' | 'hosts' | 'clock'>) => {
  /** Both by host id. */
  let heldNodeIds = new Map<string, string>();
  const inactiveSinceMs = new Map<string, number>();
  let isStale = true;
  const isInactive = (host: Host | null): boolean => host?.report?.swarm?.localState === 'INACTIVE';

  hosts.onChange((host, before) => {
    if (host.memberships !== before?.memberships || mayMistakeShutdown(host)) isStale = true;
    if (!isInactive(host)) inactiveSinceMs.delete(host.id);
  });

  const load = async (): Promise<void> => {
    isStale = false;
    const rows = await db.read.setting
      .findMany({ where: { key: { startsWith: keyPrefix } } })
      .catch((error: unknown) => {
        isStale = true;
        throw error;
      });
    heldNodeIds = new Map(
      rows.map(({ key, value }) => [key.slice(keyPrefix.length), parseEntry(value).nodeId]),
    );
  };

  return {
    /** Confirms the leaves of engines that have stayed outside a swarm, and drops those of forgotten hosts. */
    update: async (): Promise<void> => {
      if (isStale) await load();
      for (const hostId of heldNodeIds.keys()) {
        const host = hosts.find(hostId);
        if (host && !isInactive(host)) continue;
        const sinceMs = inactiveSinceMs.get(hostId) ?? clock.monotonicMs();
        inactiveSinceMs.set(hostId, sinceMs);
        if (host && clock.monotonicMs() - sinceMs < confirmAfterMs) continue;
        await db.write(async ({ $sql }) =>
          host ? settleLeave($sql, hostId, null) : deleteSetting($sql, keyPrefix + hostId),
        );
        heldNodeIds.delete(hostId);
        inactiveSinceMs.delete(hostId);
      }
    },
    hasHeldLeaves: (): boolean => heldNodeIds.size > 0,
    /** Whether the engine stopped after it seemed to leave this node. */
    isProbablyShutdown: (host: Host, nodeId: string): boolean =>
      heldNodeIds.get(host.id) === nodeId && !isInactive(host),
  };
};
