// Indexes the hosts in memory by each of their identifiers, so that no lookup or update scans all hosts.
import { sortedBy } from '../platform/order.ts';
import type { Host } from './host.ts';

type KeyIndex = ReturnType<typeof createKeyIndex>;

const createKeyIndex = (getKey: (host: Host) => string | null) => {
  const ids = new Map<string, Set<string>>();
  return {
    find: (key: string): Iterable<string> => ids.get(key) ?? [],
    update: (before: Host | null, after: Host | null): void => {
      const oldKey = before && getKey(before);
      const newKey = after && getKey(after);
      if (oldKey === newKey) return;
      if (before && oldKey !== null) {
        const remaining = ids.get(oldKey);
        remaining?.delete(before.id);
        if (remaining?.size === 0) ids.delete(oldKey);
      }
      if (after && newKey !== null) ids.set(newKey, (ids.get(newKey) ?? new Set()).add(after.id));
    },
  };
};

export const createHostIndex = (initialHosts: readonly Host[]) => {
  const hosts = new Map<string, Host>();
  const names = createKeyIndex(({ name }) => name);
  const publicKeys = createKeyIndex(({ publicKey }) => publicKey);
  const engines = createKeyIndex(({ engineId, revokedAt }) => (revokedAt === null ? engineId : null));
  const nodes = createKeyIndex(({ report }) => report?.swarm?.nodeId ?? null);
  const memberships = createKeyIndex(({ membership, revokedAt }) =>
    revokedAt === null ? (membership?.nodeId ?? null) : null,
  );
  const controllers = createKeyIndex(({ report }) => (report?.swarm?.controlAvailable ? 'controller' : null));
  const localStates = createKeyIndex(({ report }) => report?.swarm?.localState ?? null);
  /** The ids of the hosts that have a membership in each node. */
  const pastNodes = new Map<string, readonly string[]>();
  const reindexPastNodes = (before: Host | null, after: Host | null): void => {
    if (before?.memberships === after?.memberships) return;
    for (const { nodeId } of before?.memberships ?? []) {
      const remaining = (pastNodes.get(nodeId) ?? []).filter((id) => id !== before?.id);
      if (remaining.length > 0) pastNodes.set(nodeId, remaining);
      else pastNodes.delete(nodeId);
    }
    if (after)
      for (const { nodeId } of after.memberships)
        pastNodes.set(nodeId, [...(pastNodes.get(nodeId) ?? []), after.id]);
  };
  const indexes = [names, publicKeys, engines, nodes, memberships, localStates, controllers];

  const findAll = (index: KeyIndex, key: string): Host[] =>
    [...index.find(key)].map((id) => hosts.get(id)).filter((host) => host !== undefined);
  const findFirst = (index: KeyIndex, key: string): Host | null => findAll(index, key)[0] ?? null;

  const reindex = (before: Host | null, after: Host | null): void => {
    for (const index of indexes) index.update(before, after);
    reindexPastNodes(before, after);
  };
  /** The ids sorted by host name. Reset to null when a host is added, renamed or removed. */
  let sortedIds: readonly string[] | null = null;
  const upsert = (host: Host): void => {
    if (hosts.get(host.id)?.name !== host.name) sortedIds = null;
    reindex(hosts.get(host.id) ?? null, host);
    hosts.set(host.id, host);
  };
  for (const host of initialHosts) upsert(host);

  return {
    find: (id: string): Host | null => hosts.get(id) ?? null,
    list: (): readonly Host[] => [...hosts.values()],
    /** Returns all hosts sorted by name. */
    sorted: (): readonly Host[] => {
      sortedIds ??= sortedBy([...hosts.values()], { getKey: ({ name }) => name, descending: false }).map(
        ({ id }) => id,
      );
      return sortedIds.map((id) => hosts.get(id)).filter((host) => host !== undefined);
    },
    /** Adds or replaces a host. */
    upsert,
    remove: (id: string): void => {
      sortedIds = null;
      reindex(hosts.get(id) ?? null, null);
      hosts.delete(id);
    },
    findByName: (name: string): Host | null => findFirst(names, name),
    /** Includes revoked hosts. */
    findByKey: (publicKey: string): Host | null => findFirst(publicKeys, publicKey),
    /** Revoked hosts have no engine. */
    findByEngine: (engineId: string): Host | null => findFirst(engines, engineId),
    /** Lists all hosts whose latest report names the node. There are several after a machine was copied. */
    listByNode: (nodeId: string): readonly Host[] => findAll(nodes, nodeId),
    /** Of several hosts, prefers a connected one. The copy of a manager comes after it, because it has no leader. */
    findByNode: (nodeId: string): Host | null => {
      const matches = findAll(nodes, nodeId);
      const connected = matches.filter(({ status }) => status === 'CONNECTED');
      return connected.find(({ report }) => !report?.swarm?.error) ?? connected[0] ?? matches[0] ?? null;
    },
    /** Finds a host by its last known membership. Revoked hosts have none. */
    findByMembership: (nodeId: string): Host | null => findFirst(memberships, nodeId),
    listByPastNode: (nodeId: string): readonly Host[] =>
      (pastNodes.get(nodeId) ?? []).flatMap((id) => hosts.get(id) ?? []),
    /** Lists the hosts whose engines report that they need the unlock key. */
    listLocked: (): readonly Host[] => findAll(localStates, 'LOCKED'),
    /** Lists the hosts whose engines report that they are managers. */
    listManagers: (): readonly Host[] => findAll(controllers, 'controller'),
  };
};
