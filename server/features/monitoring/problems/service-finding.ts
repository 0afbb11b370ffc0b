// What the detectors of a service's tasks, runs and updates share.
import type { NodeStates } from '../../../swarm/services/kinds/run-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { TaskExplainer } from '../../../swarm/services/task-explainer.ts';
import type { DetectedProblem } from './problem.ts';

export type DetectionContext = {
  clusterId: string;
  explainTask: TaskExplainer;
  now: Date;
  nodes?: NodeStates;
};

/** These detectors share one topic, so that a service keeps one problem while its symptoms change. */
export const identifyFinding = (
  { id, name }: Service,
  { clusterId }: DetectionContext,
): Pick<DetectedProblem, 'topic' | 'clusterId' | 'subject'> => ({
  topic: 'service',
  clusterId,
  subject: { kind: 'SERVICE', id, name },
});
