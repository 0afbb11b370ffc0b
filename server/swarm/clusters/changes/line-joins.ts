// Finds the join of an install command that made a node, if the host did not report that node while the join ran.
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { PreparedRead } from '../../../platform/database/prepared-sql.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { type AttemptPlan, isFromAttempts, isUntouched } from '../line-attempts.ts';
import { hasCommandFailed, type JoinExplanation } from './attribution.ts';

type CommandRow = {
  operationId: string;
  state: string;
  resultJson: string | null;
  createdAt: string;
  actorJson: string;
  action: string;
  reason: string | null;
  planJson: string | null;
  endedAt: string | null;
};

type Attempt = JoinExplanation & {
  host: Host;
  knownNodeIds: readonly string[];
  endedAt: Date | null;
  hasFailed: boolean;
  /** The node that the command's result names. */
  nodeId: string | undefined;
};

const commandsSql = `SELECT c."operationId", c."state", c."resultJson", c."createdAt", o."actorJson", o."action", o."reason", o."planJson", o."endedAt" FROM "Command" c JOIN "Operation" o ON o."id" = c."operationId" WHERE c."operationId" IN (?, ?) AND c."hostId" = ? AND c."kind" = 'JoinSwarm' AND o."clusterId" = ?`;

const readAttempts = async (sql: PreparedRead, clusterId: string, host: Host): Promise<Attempt[]> => {
  const { operationId: last = '', earlierOperationId: earlier = '' } = host.autoJoin ?? {};
  const rows = await sql.all<CommandRow>(commandsSql, [last, earlier, host.id, clusterId]);
  return rows.flatMap(({ operationId, actorJson, action, reason, ...row }) => {
    const knownNodeIds = (JSON.parse(row.planJson ?? '{}').plan as AttemptPlan | undefined)?.knownNodeIds;
    if (!knownNodeIds) return [];
    return {
      cause: { actor: JSON.parse(actorJson), action, reason, operationId },
      sentAt: new Date(row.createdAt),
      host,
      knownNodeIds,
      endedAt: row.endedAt === null ? null : new Date(row.endedAt),
      hasFailed: hasCommandFailed(row.state),
      nodeId: JSON.parse(row.resultJson ?? 'null')?.nodeId,
    };
  });
};

const wasReported = (hosts: Hosts, { id, hostId }: ObservedNode): boolean =>
  hostId !== null || hosts.findByMember(id) !== null || hosts.listByPastNode(id).length > 0;

/** Whether the command can have created the node, and nothing that its host has said contradicts that. */
const mayHaveCreated = (attempt: Attempt, node: ObservedNode): boolean => {
  const { host, endedAt, hasFailed, nodeId = node.id } = attempt;
  const isOutside = host.status === 'CONNECTED' && host.report?.swarm?.localState === 'INACTIVE';
  return !hasFailed && nodeId === node.id && !(endedAt && isOutside) && isFromAttempts([attempt], node);
};

/**
 * The hostname only narrows the choice, as for the removal of an abandoned node. The node must also come from the time
 * of the command, and still be drained and without labels. If more such nodes exist than silent hosts, or those are of
 * several lines, nothing tells who made which.
 */
const findSilentAttempt = async (
  sql: PreparedRead,
  hosts: Hosts,
  { id: clusterId, nodes }: Pick<Cluster, 'id' | 'nodes'>,
  node: ObservedNode,
): Promise<Attempt | undefined> => {
  const isCandidate = (other: ObservedNode): boolean =>
    other.hostname === node.hostname && isUntouched(other) && !wasReported(hosts, other);
  if (!isCandidate(node)) return undefined;
  const attempts: Attempt[] = [];
  for (const host of hosts.list()) {
    const { autoJoin, report } = host;
    if (autoJoin && !autoJoin.nodeId && report?.hostname === node.hostname && !report.swarm?.nodeId)
      attempts.push(...(await readAttempts(sql, clusterId, host)));
  }
  const matches = attempts.filter((attempt) => mayHaveCreated(attempt, node));
  const rivals = [...nodes.values()].filter(
    (other) =>
      other.id !== node.id && isCandidate(other) && matches.some((attempt) => mayHaveCreated(attempt, other)),
  );
  const hostIds = new Set(matches.map(({ host }) => host.id));
  const actorIds = new Set(matches.map(({ cause }) => cause.actor.id));
  return actorIds.size === 1 && rivals.length < hostIds.size ? matches[0] : undefined;
};

/** @returns `isFinal` is false while the join may still finish, and then record the settings that it gives the node. */
export const findLineJoin = async (
  sql: PreparedRead,
  hosts: Hosts,
  cluster: Pick<Cluster, 'id' | 'nodes'>,
  node: ObservedNode,
): Promise<(JoinExplanation & { isFinal: boolean }) | null> => {
  const reporter = hosts.findByMember(node.id);
  const isClaimable = reporter?.autoJoin?.nodeId ? reporter.autoJoin.nodeId === node.id : isUntouched(node);
  const attempts = reporter?.autoJoin && isClaimable ? await readAttempts(sql, cluster.id, reporter) : [];
  const attempt =
    attempts.find((candidate) => isFromAttempts([candidate], node)) ??
    (await findSilentAttempt(sql, hosts, cluster, node));
  if (!attempt) return null;
  const { cause, sentAt, endedAt, host } = attempt;
  const hasDied = node.status.state === 'DOWN' && host.status !== 'CONNECTED';
  return { cause, sentAt, isFinal: endedAt !== null || hasDied };
};
