// A start-first update by docker stays pending on a pin of one replica, and only a rollback or a stop ends it safely. After
// any other write, Swarm stops the old task, which frees the limit, and may start a new one without waiting for it
// (swarmkit manager/orchestrator/update/updater.go, `useExistingTask` and `removeOldTasks`).

import { isDeepStrictEqual } from 'node:util';
import { followsPin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { mutationStep, type NextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Task } from '../../../tasks/tasks.ts';
import type { ServiceRead } from '../../read.ts';
import type { Service } from '../../swarm-service.ts';

/** Only start-first gives one slot two tasks that are meant to run. */
const hasPendingSuccessor = (tasks: readonly Task[]): boolean => {
  const desired = tasks.filter(({ desiredState }) => desiredState === 'RUNNING');
  return desired.some(
    ({ state, slot }) =>
      state === 'PENDING' && desired.some((old) => old.state === 'RUNNING' && old.slot === slot),
  );
};

export const hasBlockedUpdate = ({ service, tasks }: { service: Service; tasks: readonly Task[] }): boolean =>
  service.maxReplicasPerNode === 1 &&
  service.replicas === 1 &&
  followsPin(service) &&
  hasPendingSuccessor(tasks);

/** Such a write keeps the running task, and only removes the pending one. */
export const revertsBlockedUpdate = (read: ServiceRead, spec: ServiceSpec): boolean =>
  hasBlockedUpdate(read) && isDeepStrictEqual(spec.TaskTemplate, read.stored.previous?.TaskTemplate);

export const suggestEndingBlockedUpdate = (name: string): NextStep =>
  mutationStep(
    'Roll the update back, which keeps the running task. Then repeat the update with the order stop-first',
    skep.rollBackService(name),
  );
