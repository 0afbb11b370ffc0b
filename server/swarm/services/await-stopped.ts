// Waits for the containers of a service without replicas to stop. Docker counts the service as scaled before that,
// while a database may still write to its volume.

import { formatNames } from '../../../shared/format-names.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure, remedy } from '../../platform/failure.ts';
import { withMessage } from '../../platform/finding.ts';
import { formatNextStep, nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { ObservedNode } from '../clusters/cluster.ts';
import { hasNotEnded, isEnding } from '../tasks/tasks.ts';
import type { ServicesDeps } from './deps.ts';

const pollIntervalMs = 250;

const formatFirstHostnames = (nodes: readonly ObservedNode[]): string =>
  formatNames([...new Set(nodes.map(({ hostname }) => hostname))].sort(), 3);

/**
 * A node that is down cannot report its tasks, so it causes a warning.
 * @throws Failure NOT_CONVERGED at the deadline.
 */
export const awaitStoppedTasks = async (
  { services, clusters }: ServicesDeps,
  run: Run,
  target: Target,
  { clusterId, deadlineSeconds }: { clusterId: string; deadlineSeconds: number },
): Promise<void> => {
  const { id, name } = target;
  const poll = async (): Promise<ObservedNode[] | 'cancelled' | null> => {
    if (run.cancel.aborted) return 'cancelled';
    const read = await services.one(clusterId, id ?? '').catch(catchFailure);
    if (read instanceof Failure) return null;
    const nodes = (read?.tasks ?? [])
      .filter((task) => hasNotEnded(task) && isEnding(task))
      .flatMap(({ nodeId }) => clusters.find(clusterId)?.nodes.get(nodeId ?? '') ?? []);
    return nodes.every(({ status }) => status.state === 'DOWN') ? nodes : null;
  };
  const deadline = computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds);
  const downNodes =
    (await poll()) ??
    (await run.step('await stop', id ?? name, (updateStep) => {
      const waitReason = `the tasks of ${name} have not stopped yet`;
      updateStep(waitReason, { waitReason });
      return waitFor(run, poll, { deadline, intervalMs: pollIntervalMs });
    }));
  if (downNodes === 'cancelled')
    return skipTarget(target, `${run.cancel.reason}; Docker still stops ${name}`);
  const step = nextStep('See its tasks', skep.listTasks(name));
  if (downNodes === null)
    throw new Failure(
      'NOT_CONVERGED',
      `${name} has 0 replicas, but its tasks did not stop before the deadline`,
      remedy(formatNextStep(step), step),
    );
  if (downNodes.length === 0) return;
  const title = `${name} may still run on ${formatFirstHostnames(downNodes)}, which the managers cannot reach`;
  run.warn(withMessage({ code: 'STOP_NOT_CONFIRMED', target: id, title, nextSteps: [step] }));
};
