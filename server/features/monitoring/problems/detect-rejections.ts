// Reports the nodes that reject tasks, and lists the problems of services under the fault of a node that causes them.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { hasFailed } from '../../../swarm/services/rollout/rollout-status.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { explainRejections, isDataPlaneError } from '../../../swarm/tasks/explain-rejections.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { mayWaitForImage } from '../node-faults/pulls.ts';
import { isRejection } from '../node-faults/rejections.ts';
import { getAddressProblemId } from './detect-addresses.ts';
import { type DetectedProblem, getTopicProblemId } from './problem.ts';

type Deps = { hosts: Pick<Hosts, 'findByMember'>; state: Pick<SwarmState, 'service' | 'tasks'> };

/** A fault is dated by its confirmation, which waits for repeated failures or for pulls that time out. */
const maxConfirmationMs = 600_000;

export const detectRejections = (
  { hosts, state }: Deps,
  cluster: Cluster,
  node: ObservedNode,
): DetectedProblem[] => {
  const { id, hostname, availability, faults } = node;
  if (!faults?.tasks) return [];
  const { reason, next } = explainRejections(faults.tasks, hosts.findByMember(id)?.name ?? hostname);
  const names = faults.tasks.tasks.flatMap(
    ({ serviceId }) => state.service(cluster.id, serviceId)?.name ?? [],
  );
  const isActive = availability === 'ACTIVE';
  const pause = skep.setAvailability('PAUSE', [id]);
  return [
    {
      kind: 'TASKS_REJECTED',
      severity: isActive ? 'ERROR' : 'WARNING',
      clusterId: cluster.id,
      subject: { kind: 'NODE', id, name: hostname },
      what: `${hostname} rejects tasks${names.length > 0 ? ` of ${formatNames(names.sort(), 3)}` : ''}`,
      since: new Date(faults.tasks.since),
      earliestOnset: new Date(Date.parse(faults.tasks.since) - maxConfirmationMs),
      cause: reason,
      next,
      ...(isActive && {
        alternative: mutationStep(`Until it is repaired, keep new tasks off ${hostname}`, pause, cluster.id),
      }),
      coveredBy: node.status.state === 'DOWN' ? getTopicProblemId('node', id) : null,
      graceMs: 0,
    },
  ];
};

const findCauseId = ({ hosts }: Deps, { nodes }: Cluster, task: Task): string | null => {
  const node = nodes.get(task.nodeId ?? '');
  if (!node?.faults) return null;
  if (node.faults.address && isDataPlaneError(task.error ?? '')) return getAddressProblemId(node.id);
  const host = node.faults.disk && hosts.findByMember(node.id);
  if (host && /no space left on device/i.test(task.error ?? ''))
    return getTopicProblemId('DISK_FULL', host.id);
  const isListed = node.faults.tasks?.tasks.some(({ serviceId }) => serviceId === task.serviceId);
  return isListed && isRejection(task) ? getTopicProblemId('TASKS_REJECTED', node.id) : null;
};

const findStalledPullId = ({ nodes }: Cluster, tasks: readonly Task[]): string | null => {
  const stalled = tasks.find(
    (task) => mayWaitForImage(task) && nodes.get(task.nodeId ?? '')?.faults?.pull !== undefined,
  );
  return stalled?.nodeId ? getTopicProblemId('PULL_STALLED', stalled.nodeId) : null;
};

/** A service that has last failed in another way has a problem of its own. */
export const linkToNodeFault = (deps: Deps, cluster: Cluster, finding: DetectedProblem): DetectedProblem => {
  if (finding.unavailableNodeIds) return finding;
  const tasks = deps.state.tasks(cluster.id, finding.subject.id);
  const [lastFailed] = tasks
    .filter(hasFailed)
    .sort((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt));
  const isWaiting = finding.kind === 'TASKS_MISSING' || finding.kind === 'UPDATE_STUCK';
  const causedBy =
    (isWaiting && findStalledPullId(cluster, tasks)) ||
    (lastFailed && findCauseId(deps, cluster, lastFailed));
  return causedBy ? { causedBy, ...finding } : finding;
};
