// The nodes that a host has been. Their rows outlive both the node and the host.
import type { HostMembership as Row } from '../../prisma/generated/client.ts';
import type { PreparedWrite } from '../platform/database/prepared-sql.ts';
import { type Host, type HostMembership, hasLeftNode, type NodeSettings } from './host.ts';

/** A host carries only its newest memberships. The table keeps all, because the audit log refers to them. */
export const maxMemberships = 100;

export const fromMembershipRow = ({
  hostId: _,
  hostname,
  role,
  availability,
  labelsJson,
  requestsJson,
  ...row
}: Row): HostMembership => ({
  ...row,
  settings:
    labelsJson === null
      ? null
      : ({
          hostname,
          role,
          availability,
          labels: JSON.parse(labelsJson),
          ...(requestsJson && { requests: JSON.parse(requestsJson) }),
        } as NodeSettings),
});

const openMembership = (
  memberships: readonly HostMembership[],
  { nodeId, clusterId }: NonNullable<Host['membership']>,
  now: Date,
): readonly HostMembership[] => {
  const [newest] = memberships;
  if (newest?.nodeId === nodeId && newest.clusterId === clusterId && newest.leftAt === null)
    return memberships;
  const earlier = memberships.find((membership) => membership.nodeId === nodeId);
  const seq = (newest?.seq ?? 0) + 1;
  return [
    { joinedAt: null, settings: null, ...earlier, nodeId, clusterId, seq, leftAt: null },
    ...memberships
      .filter((membership) => membership !== earlier)
      .map((membership) => (membership.leftAt ? membership : { ...membership, leftAt: now })),
  ].slice(0, maxMemberships);
};

/** Derives the memberships and the retirement of a host from a change of its node or its report. */
export const followMembership = (
  host: Host,
  change: Partial<Pick<Host, 'membership' | 'report' | 'retiredAt'>>,
  now: Date,
): Partial<Pick<Host, 'memberships' | 'retiredAt'>> => {
  if (change.membership) {
    const memberships = openMembership(host.memberships, change.membership, now);
    return memberships === host.memberships ? {} : { memberships, retiredAt: null };
  }
  // A join may have overtaken the retirement.
  const swarm = (change.report ?? (change.retiredAt && host.report))?.swarm;
  if (!swarm) return {};
  const [newest, ...older] = host.memberships;
  // The host may have joined a swarm that Skep cannot read, which is no membership yet.
  const hasJoined = swarm.localState === 'ACTIVE' && swarm.nodeId !== null && swarm.nodeId !== newest?.nodeId;
  return {
    ...(hasJoined && { retiredAt: null }),
    ...(newest?.leftAt === null &&
      hasLeftNode(swarm, newest.nodeId) && { memberships: [{ ...newest, leftAt: now }, ...older] }),
  };
};

/** Writes the memberships that differ. Their settings are written by `storeRemovedNode`. */
export const storeMemberships = (sql: PreparedWrite, before: Host, after: Host): void => {
  if (before.memberships === after.memberships) return;
  for (const membership of after.memberships) {
    if (before.memberships.includes(membership)) continue;
    const { nodeId, clusterId, seq, leftAt } = membership;
    sql.run(
      'INSERT INTO "HostMembership" ("hostId", "nodeId", "clusterId", "seq", "leftAt") VALUES (?, ?, ?, ?, ?) ON CONFLICT ("hostId", "nodeId") DO UPDATE SET "clusterId" = excluded."clusterId", "seq" = excluded."seq", "leftAt" = excluded."leftAt"',
      [after.id, nodeId, clusterId, seq, leftAt],
    );
  }
};

/** `leftAt` is null if Skep only stops watching the node. `hostId` is the host that the node was matched to. */
export type RemovedNode = Pick<HostMembership, 'nodeId' | 'joinedAt' | 'leftAt'> & {
  hostId: string | null;
  settings: NodeSettings;
};

/** Whether the host was a copy that has left the node to its original. It must not get the original's settings. */
export const isFormerCopy = (host: Host, { nodeId, hostId }: RemovedNode): boolean =>
  (hostId ?? host.id) !== host.id && host.membership?.nodeId !== nodeId;

/** Completes the memberships in a node, also those of forgotten hosts. */
export const storeRemovedNode = (
  sql: PreparedWrite,
  { nodeId, joinedAt, leftAt, settings: { hostname, role, availability, labels, requests } }: RemovedNode,
  exceptHostIds: readonly string[] = [],
): void =>
  sql.run(
    `UPDATE "HostMembership" SET "hostname" = ?, "role" = ?, "availability" = ?, "labelsJson" = ?, "requestsJson" = ?, "joinedAt" = ?, "leftAt" = COALESCE("leftAt", ?) WHERE "nodeId" = ?${' AND "hostId" <> ?'.repeat(exceptHostIds.length)}`,
    [
      hostname,
      role,
      availability,
      JSON.stringify(labels),
      requests ? JSON.stringify(requests) : null,
      joinedAt,
      leftAt,
      nodeId,
      ...exceptHostIds,
    ],
  );

/** Applies to a cached host what `storeRemovedNode` wrote. */
export const applyRemovedNode = (host: Host, { hostId: _, ...removed }: RemovedNode): Host => ({
  ...host,
  memberships: host.memberships.map((membership) =>
    membership.nodeId === removed.nodeId
      ? { ...membership, ...removed, leftAt: membership.leftAt ?? removed.leftAt }
      : membership,
  ),
});
