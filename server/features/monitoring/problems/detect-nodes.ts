// Turns the diagnosis of a node into its problem. The faults of a host that the managers have not noticed yet are in
// detect-hosts.ts.

import type { Hosts } from '../../../hosts/registry.ts';
import { mutationStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { diagnoseNode, isListedMissing } from '../../../swarm/clusters/health/diagnose-node.ts';
import { reachabilityGraceMs } from '../../../swarm/clusters/health/health-delays.ts';
import { findAddressChange, isSwarmError } from '../../../swarm/clusters/health/host-faults.ts';
import { type HealthCause, healthCauses } from '../../../swarm/clusters/health/node-health.ts';
import { getNodeRemedy } from '../../../swarm/clusters/health/node-remedies.ts';
import { removeUnfinishedJoins } from '../../../swarm/membership/join/unfinished-joins.ts';
import { type DetectedProblem, getTopicProblemId } from './problem.ts';

export type CauseAndSteps = Pick<
  DetectedProblem,
  'cause' | 'briefCause' | 'next' | 'alternative' | 'precaution'
>;

/** With these causes, the engine still runs the tasks that the managers start elsewhere. */
const cutOffCauses: ReadonlySet<HealthCause> = new Set(['NO_HEARTBEAT', 'ADDRESS_CHANGED']);
/** With these causes, a machine that is off looks like one that is cut off. */
const silentCauses: ReadonlySet<HealthCause> = new Set(['HOST_UNREACHABLE', 'MISSING']);
/** With these causes, a node that the managers have not lost has no problem of its host. */
const connectionCauses: ReadonlySet<HealthCause> = new Set([
  'MANAGER_UNREACHABLE',
  'NOT_MANAGER',
  'FORMER_MANAGER',
  'ADDRESS_CHANGED',
]);

/**
 * @param connectionGraceMs how long a lost connection is tolerated.
 * @param addTasks adds what is known about the tasks of a node that is down, and still runs them or may do so.
 */
export const detectNodeProblems = (
  cluster: Cluster,
  node: ObservedNode,
  hosts: Pick<Hosts, 'find' | 'findByMember' | 'list'>,
  connectionGraceMs: number,
  addTasks: (explanation: CauseAndSteps, isCutOff: boolean) => CauseAndSteps = (explanation) => explanation,
): DetectedProblem[] => {
  const { state, cause } = diagnoseNode(cluster, node, hosts);
  if (cause === null) return [];
  const { id, hostname, status } = node;
  const base = {
    topic: 'node',
    clusterId: cluster.id,
    subject: { kind: 'NODE' as const, id, name: hostname },
    since: node.downSince ? new Date(node.downSince) : null,
  };
  const warning = {
    ...base,
    severity: 'WARNING' as const,
    cause: healthCauses[cause],
    graceMs: connectionGraceMs,
  };
  if (cause === 'JOIN_UNFINISHED')
    return [
      {
        ...warning,
        subject: { ...base.subject, name: id },
        kind: 'NODE_DISCONNECTED',
        what: `node ${id} has never connected`,
        next: removeUnfinishedJoins(cluster.id, [id]),
      },
    ];
  if (cause === 'AWAITING_HEARTBEAT')
    return [
      {
        ...warning,
        kind: 'NODE_DISCONNECTED',
        what: `the state of ${hostname} is unknown`,
        next: viewStep('See it and its tasks', skep.listNodeTasks(id)),
      },
    ];
  if (cause === 'REJOINED')
    return [
      {
        ...warning,
        kind: 'NODE_STALE',
        what: `an old node of ${hostname} is still listed`,
        next: mutationStep('Remove the old node', skep.decommission(id), cluster.id),
      },
    ];
  const isMissing = state === 'DOWN' && isListedMissing(node);
  if (!isMissing && !connectionCauses.has(cause)) return [];
  // detect-addresses.ts reports a confirmed loss of the address.
  if (!isMissing && cause === 'ADDRESS_CHANGED' && node.faults?.address) return [];
  const { reason, ...steps } = getNodeRemedy(cluster, node, hosts, cause);
  if (!isMissing)
    return [
      {
        ...warning,
        ...steps,
        kind: 'NODE_DISCONNECTED',
        what: `${hostname} does not count for the quorum`,
        cause: reason,
        coveredBy: getTopicProblemId('cluster', cluster.id),
      },
    ];
  const host = hosts.findByMember(id);
  const isCutOff = cutOffCauses.has(cause) && !findAddressChange({ node, host });
  const explanation = {
    ...steps,
    cause: isCutOff ? `${reason}. Its tasks may run there and on other nodes, too` : reason,
  };
  // A drained worker had no tasks and no vote, so only its entry in the list is left to remove.
  const isOrderlyLeave = cause === 'LEFT_SWARM' && node.availability === 'DRAIN' && !node.managerStatus;
  return [
    {
      ...base,
      kind: 'NODE_DOWN',
      severity: isOrderlyLeave ? 'WARNING' : 'ERROR',
      what: isOrderlyLeave ? `${hostname} has left, but its node is still listed` : `${hostname} is down`,
      ...(isCutOff || silentCauses.has(cause) ? addTasks(explanation, isCutOff) : explanation),
      graceMs: status.state === 'DOWN' ? Math.min(5_000, connectionGraceMs) : reachabilityGraceMs,
      coveredBy: host && isSwarmError(cause) ? getTopicProblemId('host', host.id) : null,
    },
  ];
};
