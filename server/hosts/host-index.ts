// The hosts in memory, found by whatever is known of one: nothing that happens to a host looks at all the others.
import { sortedBy } from '../platform/order.ts';
import type { Host } from './host.ts';

type Keys = ReturnType<typeof createKeys>;

const createKeys = (keyOf: (host: Host) => string | null) => {
  const ids = new Map<string, Set<string>>();
  return {
    find: (key: string): Iterable<string> => ids.get(key) ?? [],
    moved: (before: Host | null, after: Host | null): void => {
      const old = before && keyOf(before);
      const now = after && keyOf(after);
      if (old === now) return;
      if (before && old !== null) {
        const left = ids.get(old);
        left?.delete(before.id);
        if (left?.size === 0) ids.delete(old);
      }
      if (after && now !== null) ids.set(now, (ids.get(now) ?? new Set()).add(after.id));
    },
  };
};

export const createHostIndex = (known: readonly Host[]) => {
  const hosts = new Map<string, Host>();
  const names = createKeys(({ name }) => name);
  const publicKeys = createKeys(({ publicKey }) => publicKey);
  const engines = createKeys(({ engineId, revokedAt }) => (revokedAt === null ? engineId : null));
  const nodes = createKeys(({ report }) => report?.swarm?.nodeId ?? null);
  const memberships = createKeys(({ membership, revokedAt }) =>
    revokedAt === null ? (membership?.nodeId ?? null) : null,
  );
  const controllers = createKeys(({ report }) => (report?.swarm?.controlAvailable ? 'controller' : null));
  const all = [names, publicKeys, engines, nodes, memberships, controllers];

  const found = (keys: Keys, key: string): Host[] => [...keys.find(key)].flatMap((id) => hosts.get(id) ?? []);
  const first = (keys: Keys, key: string): Host | null => found(keys, key)[0] ?? null;

  const moved = (before: Host | null, after: Host | null): void => {
    for (const keys of all) keys.moved(before, after);
  };
  /** Ids by name; null: a host was added, renamed or removed since. */
  let order: readonly string[] | null = null;
  const keep = (host: Host): void => {
    if (hosts.get(host.id)?.name !== host.name) order = null;
    moved(hosts.get(host.id) ?? null, host);
    hosts.set(host.id, host);
  };
  for (const host of known) keep(host);

  return {
    find: (id: string): Host | null => hosts.get(id) ?? null,
    list: (): readonly Host[] => [...hosts.values()],
    /** All, by name. */
    sorted: (): readonly Host[] => {
      order ??= sortedBy([...hosts.values()], { getKey: ({ name }) => name, descending: false }).map(
        ({ id }) => id,
      );
      return order.flatMap((id) => hosts.get(id) ?? []);
    },
    /** Adds a host, or puts what it is now in place of what it was. */
    keep,
    remove: (id: string): void => {
      order = null;
      moved(hosts.get(id) ?? null, null);
      hosts.delete(id);
    },
    ofName: (name: string): Host | null => first(names, name),
    /** Revoked ones too. */
    ofKey: (publicKey: string): Host | null => first(publicKeys, publicKey),
    /** Revoked ones have no engine. */
    ofEngine: (engineId: string): Host | null => first(engines, engineId),
    /** The connected one first: after a copy there can be two that report one node. */
    ofNode: (nodeId: string): Host | null => {
      const same = found(nodes, nodeId);
      return same.find(({ status }) => status === 'CONNECTED') ?? same[0] ?? null;
    },
    /** By the membership that it was last known to have; revoked ones have none. */
    ofMembership: (nodeId: string): Host | null => first(memberships, nodeId),
    /** Those whose engines say that they are managers. */
    controllers: (): readonly Host[] => found(controllers, 'controller'),
  };
};
