// Detects services for which Docker creates no task, so that no failed or waiting task shows the problem.

import { mutationStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { explainUnschedulable } from '../../../swarm/nodes/explain-placement.ts';
import { suggestPlacementStep } from '../../../swarm/nodes/placement-step.ts';
import { groupTasksBySlot } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { findVacatedNodes } from './displaced-tasks.ts';
import type { DetectedProblem } from './problem.ts';
import { type DetectionContext, identifyFinding } from './service-finding.ts';
import { isRunning } from './task-timing.ts';

/** Docker reports nothing for a global service that matches no node: the service simply has no tasks. */
export const detectUnplaceable = (
  service: Service,
  tasks: readonly Task[],
  context: DetectionContext,
): DetectedProblem | null => {
  const { id, name, constraints } = service;
  const { clusterId, explainTask, nodes } = context;
  const needs = { constraints, platforms: [], maxReplicas: 0, nanoCpus: 0, memoryBytes: 0 };
  const placement = explainTask.placement(clusterId, needs, id);
  const reason = explainUnschedulable(placement);
  if (reason === null) return null;
  return {
    ...identifyFinding(service, context),
    kind: 'TASKS_MISSING',
    severity: 'WARNING',
    what: `${name} has no tasks`,
    since: null,
    summary: reason.summary,
    cause: reason.text,
    next: suggestPlacementStep(placement, { cluster: clusterId, service: name }),
    graceMs: 5_000,
    ...findVacatedNodes([...groupTasksBySlot(service, tasks).values()], nodes),
  };
};

/** Tasks on a lost node are not replaced if the service's restart policy disables restarts. */
export const detectUnreplacedTasks = (
  service: Service,
  slots: readonly Task[][],
  running: number,
  context: DetectionContext,
): DetectedProblem | null => {
  const { name, replicas } = service;
  if (service.mode !== 'REPLICATED' || running >= (replicas ?? 0)) return null;
  const cause = 'Docker does not replace the missing tasks, because the service is not to be restarted';
  return {
    ...identifyFinding(service, context),
    kind: 'RESTART_GIVEN_UP',
    severity: running === 0 ? 'ERROR' : 'WARNING',
    what: `${name} has ${running} of ${replicas} tasks`,
    since: null,
    summary: cause,
    cause,
    next: mutationStep('Start them again', skep.forceUpdate(name), context.clusterId),
    graceMs: 60_000,
    ...findVacatedNodes(
      slots.filter((slotTasks) => !slotTasks.some(isRunning)),
      context.nodes,
    ),
  };
};
