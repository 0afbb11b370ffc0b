// Handles the leave of a host that shares its node with another host. Only its engine leaves: the node is neither
// demoted nor awaited as Down, because the other host goes on running it.

import { formatNames } from '../../../../shared/format-names.ts';
import { isServingManager } from '../../../hosts/copies.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import type { Warning } from '../../../operations/operation.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { hostSubject, nodeSubject } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { remedies } from '../../../platform/remedies.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ObservedNode } from '../../clusters/cluster.ts';
import { checkWritable } from '../../clusters/find.ts';
import { isReachable } from '../../clusters/health/quorum.ts';
import { assertNotCopied, hasRaftAddress, isNeededAsManager } from '../../nodes/copied-nodes.ts';
import type { MembershipDeps } from '../deps.ts';
import { leaveHost } from './send-leave.ts';

/** `nodeId` is the host's node at the time of the request. Plans of 0.3.0 and earlier lack `sharesNode`. */
export type LeavingMember = { hostId: string; nodeId: string | null; sharesNode?: boolean };

export type LeaveAsCloneDeps = MembershipDeps & {
  /** Names the volumes and folders with data on a node. */
  describeStoredData(nodeId: string): string[];
};

const isConnected = ({ status }: Host): boolean => status === 'CONNECTED';

/** Whether the managers reach the node on another machine. This shows a copy also while its original’s agent is away. */
const isManagerElsewhere = (node: ObservedNode, host: Host, others: readonly Host[]): boolean =>
  isReachable(node) &&
  !isServingManager(host) &&
  !hasRaftAddress(node, host) &&
  others.some((other) => hasRaftAddress(node, other));

const warnAboutCopy = (
  { describeStoredData }: LeaveAsCloneDeps,
  node: ObservedNode,
  host: Host,
  remaining: readonly Host[],
): Warning => {
  const remainingNames = formatNames(remaining.map(({ name }) => name));
  const data = host.id === node.hostId ? describeStoredData(node.id) : [];
  const title = `only ${host.name} leaves, and the node stays on ${remainingNames}`;
  const detail =
    data.length > 0
      ? `reported the node first and keeps its data, which tasks on ${remainingNames} do not have: ${formatNames(data)}`
      : 'keeps its volumes, to which the node’s tasks may have written';
  return {
    code: data.length > 0 ? 'DATA_STAYS' : 'NODE_COPIED',
    message: `${title}. ${host.name} ${detail}`,
    target: host.id,
    title,
    subjects: [hostSubject(host, detail)],
    nextSteps: [nextStep('See its volumes before you erase the machine', skep.showDiskUsage(host.name))],
  };
};

/**
 * Sets `sharesNode` of each member, and warns about those that do.
 * @throws Failure NODE_COPIED if no host would keep the node, or if the managers need the one that leaves.
 */
export const validateClones = async (
  deps: LeaveAsCloneDeps,
  clusterId: string | null,
  members: readonly LeavingMember[],
): Promise<Warning[]> => {
  const cluster = deps.clusters.find(clusterId ?? '');
  const leavingIds = new Set(members.map(({ hostId }) => hostId));
  const warnings: Warning[] = [];
  for (const member of members) {
    const host = deps.hosts.find(member.hostId);
    const node = cluster?.nodes.get(member.nodeId ?? '');
    const others = deps.hosts.listByNode(member.nodeId ?? '').filter(({ id }) => id !== member.hostId);
    const wasShared = member.sharesNode;
    member.sharesNode = false;
    if (!cluster || !host || !node || others.length === 0) continue;
    const isManager = host.report?.swarm?.controlAvailable === true;
    // The rules for leaving by force decide which managers a broken cluster can spare.
    if (cluster.split || cluster.dissolvedAt || (isManager && cluster.readError)) continue;
    if (!wasShared && !others.some(isConnected) && !isManagerElsewhere(node, host, others)) continue;
    checkWritable(cluster);
    // During an election, the working manager reports the same error as its copy.
    if (isManager) await deps.change.readForChange(cluster.id);
    const remaining = others.filter(({ id }) => !leavingIds.has(id));
    if (remaining.length === 0 || isNeededAsManager(node, host, remaining)) {
      const reason = remaining.length === 0 ? 'one host must keep it' : `the managers need ${host.name}`;
      assertNotCopied(deps, node.id, `and ${reason}`);
      throw new Failure('NODE_COPIED', `node ${node.hostname} is cloned, and ${reason}`, remedies.listHosts);
    }
    member.sharesNode = true;
    warnings.push(warnAboutCopy(deps, node, host, remaining));
  }
  return warnings;
};

/** The original opens a new session with the managers after a backoff of up to 8 seconds. */
const handoverTimeoutMs = 30_000;

/**
 * Waits until the node no longer has the hostname of the copy that left, because a command with that name would
 * reach the original. Only warns if the original does not take over, because the copy has left anyway.
 */
const awaitOriginal = async (
  { hosts, read }: MembershipDeps,
  run: Run,
  clusterId: string,
  { hostId, nodeId }: { hostId: string; nodeId: string },
): Promise<void> => {
  const hostname = hosts.find(hostId)?.report?.hostname;
  if (hosts.listByNode(nodeId).some(({ report }) => report?.hostname === hostname)) return;
  const hasOtherName = async (): Promise<true | null> => {
    const state = await read.fresh(clusterId).catch(ignoreFailure);
    return state?.nodes.some((node) => node.id === nodeId && node.hostname === hostname) ? null : true;
  };
  if (await waitFor(run, hasOtherName, { timeoutMs: handoverTimeoutMs, intervalMs: 250 })) return;
  const title = `the node still has the hostname ${hostname}`;
  run.warn({
    code: 'NODE_COPIED',
    message: `${title}, because its other machine has not reached the managers`,
    target: nodeId,
    title,
    subjects: [nodeSubject({ id: nodeId, hostname: hostname ?? nodeId }, 'waits for its other machine')],
    nextSteps: [nextStep('See what that machine needs', skep.listProblems())],
  });
};

/** Takes a clone out of the swarm. Its node stays, with the original. */
export const leaveAsClone = async (
  deps: LeaveAsCloneDeps,
  run: Run,
  clusterId: string,
  { hostId, nodeId }: { hostId: string; nodeId: string },
): Promise<void> => {
  // The engine needs force if it considers itself a manager.
  await leaveHost(deps, run, hostId, nodeId, true);
  await awaitOriginal(deps, run, clusterId, { hostId, nodeId });
};
