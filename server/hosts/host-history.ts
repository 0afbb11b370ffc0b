// Loads the past of hosts: their memberships, and the forgotten hosts that they replaced.
import type { Transaction } from '../platform/database/database.ts';
import type { FormerHost, Host, HostMembership } from './host.ts';
import { fromMembershipRow, maxMemberships } from './memberships.ts';

export type HostHistory = Pick<Host, 'memberships' | 'replaces'>;

export const sortFormerHosts = (hosts: readonly FormerHost[]): FormerHost[] =>
  hosts.toSorted((a, b) => b.replacedAt.getTime() - a.replacedAt.getTime());

const append = <Item>(lists: Map<string, Item[]>, key: string, item: Item): void => {
  const list = lists.get(key);
  if (list) list.push(item);
  else lists.set(key, [item]);
};

/** SQLite and PostgreSQL limit the number of values in a statement. */
const idsPerQuery = 500;

/** @returns a function that returns the history of one of these hosts. */
export const loadHostHistories = async (
  read: {
    hostMembership: Pick<Transaction['hostMembership'], 'findMany'>;
    formerHost: Pick<Transaction['formerHost'], 'findMany'>;
  },
  hostIds: readonly string[],
): Promise<(hostId: string) => HostHistory> => {
  const memberships = new Map<string, HostMembership[]>();
  for (let start = 0; start < hostIds.length; start += idsPerQuery) {
    const where = { hostId: { in: hostIds.slice(start, start + idsPerQuery) } };
    for (const row of await read.hostMembership.findMany({ where, orderBy: { seq: 'desc' } }))
      append(memberships, row.hostId, fromMembershipRow(row));
  }
  const replaced = new Map<string, FormerHost[]>();
  for (const row of await read.formerHost.findMany({ where: { replacedById: { not: null } } }))
    append(replaced, row.replacedById ?? '', { id: row.id, name: row.name, replacedAt: row.forgottenAt });
  // There is no cycle, because a host that returns loses its row.
  const listReplaced = (hostId: string): FormerHost[] =>
    (replaced.get(hostId) ?? []).flatMap((former) => [former, ...listReplaced(former.id)]);
  return (hostId) => ({
    memberships: (memberships.get(hostId) ?? []).slice(0, maxMemberships),
    replaces: sortFormerHosts(listReplaced(hostId)),
  });
};
