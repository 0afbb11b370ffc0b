// Groups nodes and hosts into machines for the audit log, including those that are gone. A machine is a host with all
// its nodes, and the hosts that it replaced with theirs.
import { isSameMachine } from '../../../shared/similar-names.ts';
import type { FindMachines, Machine } from '../../audit/resolve-filter.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import type { Clusters } from '../clusters/registry.ts';

const queries = {
  hostsOfNode: 'SELECT "hostId" AS "id" FROM "HostMembership" WHERE "nodeId" = ?',
  nodesOfHost: 'SELECT "nodeId" AS "id" FROM "HostMembership" WHERE "hostId" = ?',
  replacement:
    'SELECT "replacedById" AS "id" FROM "FormerHost" WHERE "id" = ? AND "replacedById" IS NOT NULL',
  replaced: 'SELECT "id" FROM "FormerHost" WHERE "replacedById" = ?',
} as const;

export const createFindMachines = ({
  sql,
  hosts,
  clusters,
}: {
  sql: PreparedRead;
  hosts: Hosts;
  clusters: Clusters;
}): FindMachines => {
  const listIds = async (query: keyof typeof queries, id: string): Promise<string[]> =>
    (await sql.all<{ id: string }>(queries[query], [id])).map((row) => row.id);

  const findLatestHostId = async (hostId: string): Promise<string> => {
    const [replacementId] = await listIds('replacement', hostId);
    return replacementId === undefined ? hostId : findLatestHostId(replacementId);
  };

  const listTargetIds = async (hostId: string): Promise<string[]> => {
    const ids = [hostId, ...(await listIds('nodesOfHost', hostId))];
    for (const replacedId of await listIds('replaced', hostId))
      ids.push(...(await listTargetIds(replacedId)));
    return ids;
  };

  const hasHostname = (nodeId: string, name: string): boolean => {
    const node = clusters.findByNode(nodeId)?.nodes.get(nodeId);
    return node !== undefined && isSameMachine(node.hostname, name);
  };

  const isNamed = (hostId: string, name: string): boolean => {
    const host = hosts.find(hostId);
    if (!host || host.retiredAt) return false;
    const [newest] = host.memberships;
    return isSameMachine(host.name, name) || (newest?.leftAt === null && hasHostname(newest.nodeId, name));
  };

  /** A copy of a machine also had its node, but is another machine. */
  const selectOwners = (nodeId: string, hostIds: string[], namedIds: ReadonlySet<string>): string[] => {
    const currentId = hosts.findByMember(nodeId)?.id;
    const choices = [hostIds.filter((id) => namedIds.has(id)), hostIds.filter((id) => id === currentId)];
    return choices.find((ids) => ids.length > 0) ?? hostIds;
  };

  return async (objects, name) => {
    const machines = new Map<string, Machine>();
    const namedIds = new Set(objects.map(({ id }) => id));
    for (const { kind, id } of objects) {
      const hostIds = kind === 'HOST' ? [id] : selectOwners(id, await listIds('hostsOfNode', id), namedIds);
      if (hostIds.length === 0)
        machines.set(id, { kind, id, targetIds: [id], hasName: hasHostname(id, name) });
      for (const hostId of hostIds) {
        const latestId = await findLatestHostId(hostId);
        if (machines.has(latestId)) continue;
        const targetIds = await listTargetIds(latestId);
        machines.set(latestId, { kind: 'HOST', id: latestId, targetIds, hasName: isNamed(latestId, name) });
      }
    }
    return [...machines.values()];
  };
};
