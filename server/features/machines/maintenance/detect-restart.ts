// Finds evidence that a machine or its engine has restarted, also while this server was down.
import { ignoreFailure } from '../../../platform/failure.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan } from './plan.ts';

/** Stores what a restart changes. */
export const recordRestartMarkers = (
  { hosts, clusters }: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  { nodeId, work }: MaintainedNode,
): void => {
  const report = hosts.findByMember(nodeId)?.report;
  work.bootId = report?.bootId ?? null;
  if (report?.engine) work.engineVersion = report.engine.version;
  work.engineStart = report?.engineStart;
  if (!work.causesOutage) return;
  const nodes = [...(clusters.find(clusterId)?.nodes.values() ?? [])];
  work.raftIndex = Math.max(0, ...nodes.map(({ version }) => version));
};

export const hasRebooted = ({ hosts }: MaintenanceDeps, { nodeId, work }: MaintainedNode): boolean => {
  const bootId = hosts.findByMember(nodeId)?.report?.bootId ?? null;
  return work.bootId !== null && bootId !== null && bootId !== work.bootId;
};

const findRestartProof = (deps: MaintenanceDeps, node: MaintainedNode): string | null => {
  if (hasRebooted(deps, node)) return 'its machine restarted';
  const { hosts, engineOutages } = deps;
  const { nodeId, work } = node;
  const host = hosts.findByMember(nodeId);
  const engineVersion = host?.report?.engine?.version;
  if (work.engineVersion && engineVersion && engineVersion !== work.engineVersion)
    return `its engine now has version ${engineVersion}`;
  const engineStart = host?.report?.engineStart;
  if (work.engineStart && engineStart && engineStart.marker !== work.engineStart.marker)
    return 'its engine restarted';
  return host && engineOutages.hasOutageSince(host.id, new Date(work.command?.startedAt ?? work.since))
    ? 'its agent reported that its engine was away'
    : null;
};

const detectAbsence = async (
  { read }: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  { nodeId, work }: MaintainedNode,
  hasReconnected: boolean,
): Promise<string | null> => {
  const nodes = (await read.fresh(clusterId).catch(ignoreFailure))?.nodes ?? [];
  const node = nodes.find(({ id }) => id === nodeId);
  // After an election every node is briefly UNKNOWN, so only DOWN counts.
  if (node?.status.state === 'DOWN') return 'the managers saw it Down';
  if (node?.managerStatus?.reachability === 'UNREACHABLE') return 'the managers saw it unreachable';
  // Without a quorum no manager records the absence, but the next leader rewrites every node that is not Down.
  const { raftIndex } = work;
  const hasNewLeader =
    node && raftIndex && nodes.every(({ version, status }) => version > raftIndex || status.state === 'DOWN');
  return hasReconnected && hasNewLeader ? 'its agent was away, and all nodes have registered again' : null;
};

/**
 * Returns the evidence, from the agent's reports or a read of the managers, or null. An absence counts, so that the
 * deadline for the node's return starts; `isRestartDisproved` checks it after that return.
 * @param hasReconnected whether the agent's connection was interrupted, so that its reports may have a gap.
 */
export const detectRestart = async (
  deps: MaintenanceDeps,
  plan: MaintenancePlan,
  node: MaintainedNode,
  hasReconnected: boolean,
): Promise<string | null> => {
  const proof = findRestartProof(deps, node);
  if (proof !== null) return proof;
  const absence = await detectAbsence(deps, plan, node, hasReconnected);
  if (absence !== null) node.work.absence = absence;
  return absence;
};

/** Whether a node that proceeded because of its absence has returned with an engine that certainly kept running. */
export const isRestartDisproved = (deps: MaintenanceDeps, node: MaintainedNode): boolean => {
  const { absence, wentOn, engineStart: before } = node.work;
  const after = deps.hosts.findByMember(node.nodeId)?.report?.engineStart;
  if (!before || !after || !absence || absence !== wentOn?.why) return false;
  return findRestartProof(deps, node) === null && (after.isReliable || after.streamId === before.streamId);
};
