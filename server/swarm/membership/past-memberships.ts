// Reads what Skep 0.3.0 and earlier stored about the nodes that each host has been. No source has all: events expire,
// audit records are sealed, commands know only Skep's own joins, and rows only the latest state.
import type { HostReport } from '../../../protocol/report.ts';
import type { AuditTarget } from '../../audit/record.ts';
import { type HostScalars, hasLeftNode } from '../../hosts/host.ts';
import type { Database } from '../../platform/database/database.ts';
import { parseJoinedAt } from '../clusters/changes/removed-nodes.ts';
import type { ObservedNode } from '../clusters/cluster.ts';

type Reader = Database['read'];
/** `seenAt` is the earliest sign that the host was this node. */
type Claim = { nodeId: string; clusterId: string; seenAt: Date | null; leftAt: Date | null };
type Evidence = { hostId: string; nodeId: string } & Partial<Omit<Claim, 'nodeId'>>;
type PastNode = { clusterId: string; node: ObservedNode; isListed: boolean; removedAt: Date | null };

export type PastData = Awaited<ReturnType<typeof readPastData>>;

const readHosts = async (read: Reader) =>
  (await read.host.findMany()).map(({ id, membershipId, clusterId, lastSeenAt, reportJson }) => ({
    id,
    nodeId: membershipId,
    clusterId,
    lastSeenAt,
    swarm: (JSON.parse(reportJson ?? 'null') as HostReport | null)?.swarm,
  }));

const readNodes = async (read: Reader): Promise<Map<string, PastNode>> => {
  const nodes = new Map<string, PastNode>();
  const removals = await read.event.findMany({
    where: { topic: 'NODE', kind: 'REMOVED' },
    orderBy: { seq: 'asc' },
  });
  for (const { subjectId, clusterId, afterJson, at } of removals)
    if (clusterId)
      nodes.set(subjectId, { clusterId, node: JSON.parse(afterJson), isListed: false, removedAt: at });
  const dissolvedAt = new Map((await read.cluster.findMany()).map((row) => [row.id, row.dissolvedAt]));
  for (const { id, clusterId, observationJson } of await read.node.findMany()) {
    const removedAt = dissolvedAt.get(clusterId) ?? null;
    nodes.set(id, { clusterId, node: JSON.parse(observationJson), isListed: removedAt === null, removedAt });
  }
  return nodes;
};

const readCommands = async (read: Reader): Promise<Evidence[]> => {
  const where = { kind: { in: ['InitSwarm', 'JoinSwarm', 'LeaveSwarm'] }, state: 'DONE' };
  return (await read.command.findMany({ where })).flatMap((command): Evidence[] => {
    const { hostId, kind, argsJson, resultJson, endedAt } = command;
    const {
      nodeId,
      cluster,
      clusterId = cluster,
    } = { ...JSON.parse(argsJson), ...JSON.parse(resultJson ?? '{}') };
    if (!nodeId) return [];
    return [
      { hostId, nodeId, ...(kind === 'LeaveSwarm' ? { leftAt: endedAt } : { clusterId, seenAt: endedAt }) },
    ];
  });
};

/** An event has the cluster of the host's previous node until the new one is read, so it is not used. */
const readHostEvents = async (read: Reader): Promise<Evidence[]> => {
  const where = { topic: 'HOST', changesJson: { contains: '"nodeId"' } };
  return (await read.event.findMany({ where })).flatMap(
    ({ subjectId: hostId, at, beforeJson, afterJson }) => {
      const before: HostScalars | null = JSON.parse(beforeJson ?? 'null');
      const { nodeId, localState }: HostScalars = JSON.parse(afterJson);
      return [
        ...(nodeId ? [{ hostId, nodeId, seenAt: at }] : []),
        ...(before?.nodeId && (nodeId || localState === 'INACTIVE')
          ? [{ hostId, nodeId: before.nodeId, leftAt: at }]
          : []),
      ];
    },
  );
};

const readRemovalRecords = async (read: Reader) => {
  const rows = await read.auditRecord.findMany({
    where: {
      action: { in: ['decommissionNodes', 'removeNodes', 'nodeRemoved', 'forgetHost'] },
      OR: [{ outcome: 'SUCCEEDED' }, { phase: 'OBSERVED' }],
    },
    select: { action: true, at: true, targetsJson: true },
  });
  return rows.map(({ targetsJson, ...row }) => ({
    ...row,
    targets: JSON.parse(targetsJson) as AuditTarget[],
  }));
};

const earliest = (a: Date | null | undefined, b: Date | null | undefined): Date | null =>
  a && b ? (a < b ? a : b) : (a ?? b ?? null);

/** Returns the claims of each host, newest first. A node of an unknown cluster is no membership. */
const mergeEvidence = (
  evidence: readonly Evidence[],
  nodes: ReadonlyMap<string, PastNode>,
): Map<string, Claim[]> => {
  const clusterIds = new Map(
    evidence.flatMap(({ nodeId, clusterId }) => (clusterId ? [[nodeId, clusterId]] : [])),
  );
  const byHost = new Map<string, Map<string, Claim>>();
  for (const { hostId, nodeId, seenAt, leftAt } of evidence) {
    const clusterId = nodes.get(nodeId)?.clusterId ?? clusterIds.get(nodeId);
    if (!clusterId) continue;
    const claims = byHost.get(hostId) ?? new Map<string, Claim>();
    const known = claims.get(nodeId);
    const times = { seenAt: earliest(known?.seenAt, seenAt), leftAt: earliest(known?.leftAt, leftAt) };
    byHost.set(hostId, claims.set(nodeId, { nodeId, clusterId, ...times }));
  }
  const getTime = ({ seenAt, leftAt }: Claim): number => (seenAt ?? leftAt)?.getTime() ?? 0;
  return new Map(
    [...byHost].map(([id, claims]) => [id, [...claims.values()].sort((a, b) => getTime(b) - getTime(a))]),
  );
};

export const readPastData = async (read: Reader, now: Date) => {
  const [hosts, nodes, records] = [
    await readHosts(read),
    await readNodes(read),
    await readRemovalRecords(read),
  ];
  const evidence: Evidence[] = [...(await readCommands(read)), ...(await readHostEvents(read))];
  const removedAt = new Map<string, Date>();
  for (const { at, targets } of records) for (const { id } of targets) if (id) removedAt.set(id, at);
  for (const [nodeId, { node, removedAt: at }] of nodes) {
    if (node.hostId) evidence.push({ hostId: node.hostId, nodeId, seenAt: parseJoinedAt(node.joinedAt) });
    if (at) removedAt.set(nodeId, at);
    else removedAt.delete(nodeId);
  }
  for (const { id: hostId, nodeId, clusterId, swarm, lastSeenAt } of hosts) {
    if (!nodeId || !clusterId) continue;
    const hasLeft = !nodes.has(nodeId) || (swarm && hasLeftNode(swarm, nodeId));
    evidence.push({ hostId, nodeId, clusterId });
    if (hasLeft && !removedAt.has(nodeId)) evidence.push({ hostId, nodeId, leftAt: lastSeenAt ?? now });
  }
  const claimsByHost = mergeEvidence(evidence, nodes);
  // The host's own row knows its latest node, also where no source has a time for it.
  for (const { id, nodeId } of hosts)
    claimsByHost.get(id)?.sort((a, b) => Number(b.nodeId === nodeId) - Number(a.nodeId === nodeId));
  return { hosts, nodes, records, removedAt, claimsByHost };
};
