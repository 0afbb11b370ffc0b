// What promote.ts and demote.ts share. The safety checks are in role-rules.ts, and the raft arithmetic is in
// clusters/health/quorum.ts.

import type { ProbePorts } from '../../hosts/preflight/probe-ports.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { markUnchanged } from '../../operations/unchanged.ts';
import type { ClusterDeps } from '../clusters/deps.ts';
import { getCurrentQuorum, isReachable } from '../clusters/health/quorum.ts';
import type { NodeObservation, NodeRole } from '../clusters/observe/observation.ts';
import type { ClusterReader, FreshRead } from '../clusters/observe/read.ts';
import type { NodeUpdater } from './change.ts';
import type { ReadJoinAddresses } from './join-addresses.ts';
import type { FindNodes } from './reference.ts';
import type { RoleSettler } from './settle.ts';
import { waitForWorkerCertificate } from './worker-certificate.ts';

export type RoleDeps = Pick<ClusterDeps, 'managers' | 'clusters' | 'hosts' | 'commands' | 'db'> & {
  probePorts: ProbePorts;
  find: FindNodes;
  change: NodeUpdater;
  settle: RoleSettler;
  read: ClusterReader;
  joinAddresses: ReadJoinAddresses;
};

/** Only one role change runs in a cluster at a time. */
export const roleLock = (clusterId: string): readonly string[] => [`role:${clusterId}`];

/** Sorts the operation's targets into execution order. */
export const sortTargets = (run: Run, ids: readonly string[]): void => {
  run.operation.targets.sort((a, b) => ids.indexOf(a.id ?? '') - ids.indexOf(b.id ?? ''));
};

/** Summarizes the managers' state for a step's detail. */
export const describeQuorum = ({ nodes }: FreshRead): string => {
  const { managers, reachable } = getCurrentQuorum(nodes);
  const leader = nodes.find(({ managerStatus }) => managerStatus?.leader)?.hostname;
  return `${reachable} of ${managers} managers are reachable, ${leader ? `${leader} is the leader` : 'with no leader yet'}`;
};

export const isWorkingManager = (node: NodeObservation): boolean =>
  node.role === 'MANAGER' && isReachable(node);
export const isWorker = ({ role, managerStatus }: NodeObservation): boolean =>
  role === 'WORKER' && managerStatus === null;

/** Waits until a demoted node has a worker's certificate. */
export const finishDemotion = async (
  deps: Omit<RoleDeps, 'find'>,
  run: Run,
  clusterId: string,
  nodeId: string,
  before: NodeObservation | null,
): Promise<void> => {
  await waitForWorkerCertificate(deps, run, clusterId, nodeId, before);
  deps.settle.confirmDemotion(nodeId);
};

export const reportAlreadyInRole = (run: Run, target: Target, role: NodeRole): void => {
  if (run.resumed) return;
  markUnchanged(run, target);
  run.warn({
    code: `ALREADY_${role}`,
    message: `${target.name} is already a ${role.toLowerCase()}`,
    target: target.id,
  });
};
