// Derives memberships, retirements and former hosts from what Skep 0.3.0 and earlier stored. It runs once, before the
// hosts are loaded, and can run again after a crash.
import type { AuditTarget } from '../../audit/record.ts';
import { storeRemovedNode } from '../../hosts/memberships.ts';
import type { Database, Transaction } from '../../platform/database/database.ts';
import { describeRemovedNode } from '../clusters/changes/removed-nodes.ts';
import { type PastData, readPastData } from './past-memberships.ts';

const doneKey = 'membershipsBackfilled';
/** A write must end within seconds. */
const batchSize = 200;

/** The earlier versions had only this action. */
const isDecommission = (action: string): boolean => action === 'decommissionNodes';

type Write = (tx: Transaction) => Promise<void> | void;

const listMembershipWrites = ({ claimsByHost, nodes, removedAt }: PastData, now: Date): Write[] =>
  [...claimsByHost].flatMap(([hostId, claims]) =>
    claims.map(
      ({ nodeId, clusterId, seenAt, leftAt }, index): Write =>
        async ({ $sql }) => {
          const known = nodes.get(nodeId);
          const ends = [leftAt, removedAt.get(nodeId), index > 0 ? (claims[index - 1]?.seenAt ?? now) : null];
          const [end = null] = ends.filter((at) => at != null).sort((a, b) => a.getTime() - b.getTime());
          $sql.run(
            'INSERT INTO "HostMembership" ("hostId", "nodeId", "clusterId", "seq", "joinedAt", "leftAt") VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING',
            [hostId, nodeId, clusterId, 0 - index, seenAt, end],
          );
          if (known && !known.isListed)
            storeRemovedNode($sql, await describeRemovedNode($sql, known.node, end, isDecommission));
        },
    ),
  );

const listHostWrites = ({ hosts, records }: PastData): Write[] => {
  const hostIds = new Set(hosts.map(({ id }) => id));
  // A host that reports another node has joined a swarm since.
  const hostIdsByLastNode = new Map(
    hosts.flatMap(({ id, nodeId, swarm }) =>
      nodeId && (swarm?.nodeId ?? nodeId) === nodeId ? [[nodeId, id]] : [],
    ),
  );
  const toWrite = (action: string, at: Date, { id, name }: AuditTarget): Write[] => {
    if (id === null) return [];
    const retiredId = isDecommission(action) && hostIdsByLastNode.get(id);
    if (retiredId) return [({ $sql }) => $sql.update('Host', retiredId, { retiredAt: at })];
    if (action !== 'forgetHost' || hostIds.has(id)) return [];
    const insertSql =
      'INSERT INTO "FormerHost" ("id", "name", "forgottenAt") VALUES (?, ?, ?) ON CONFLICT DO NOTHING';
    return [({ $sql }) => $sql.run(insertSql, [id, name, at])];
  };
  return records.flatMap(({ action, at, targets }) =>
    targets.flatMap((target) => toWrite(action, at, target)),
  );
};

export const backfillMemberships = async (db: Database, now: Date): Promise<void> => {
  if (await db.read.setting.findUnique({ where: { key: doneKey } })) return;
  const past = await readPastData(db.read, now);
  const writes: Write[] = [
    ...listMembershipWrites(past, now),
    ...listHostWrites(past),
    ({ $sql }) => $sql.insert('Setting', { key: doneKey, value: now.toISOString() }),
  ];
  for (let start = 0; start < writes.length; start += batchSize)
    await db.write(async (tx) => {
      for (const write of writes.slice(start, start + batchSize)) await write(tx);
    });
};
