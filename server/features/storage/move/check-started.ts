// Checks that a moved service runs on the target. Convergence alone also holds at 0 replicas, after an exit with code
// 0, and on any node once a deployment with docker has dropped the pin.
import { Failure } from '../../../platform/failure.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { isRunning } from '../../../swarm/tasks/tasks.ts';
import type { MoveDeps } from './deps.ts';
import type { MoveRecord } from './store.ts';

/**
 * @param read the read on which the service has converged.
 * @throws Failure CHANGED_BY_OTHERS, NOT_CONVERGED
 */
export const assertRunsOnTarget = (
  { clusters }: MoveDeps,
  { clusterId, target, services }: MoveRecord,
  { service, tasks }: ServiceRead,
): void => {
  const running = tasks.filter(isRunning);
  const strayNodeId = running.find(({ nodeId }) => nodeId !== target.nodeId)?.nodeId;
  if (strayNodeId) {
    const hostname = clusters.find(clusterId)?.nodes.get(strayNodeId)?.hostname ?? strayNodeId;
    throw new Failure(
      'CHANGED_BY_OTHERS',
      `${service.name} runs on ${hostname} without it, because its pin was removed or changed`,
      'see: skep problems',
    );
  }
  if (running.length > 0 || services.some(({ id, replicas }) => id === service.id && replicas === 0)) return;
  const outcome = service.replicas === 0 ? 'was scaled to 0 before it ran' : 'exited soon after it started';
  throw new Failure('NOT_CONVERGED', `${service.name} ${outcome} there`);
};
