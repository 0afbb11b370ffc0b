// The failures of an operation that waits for a service's tasks.

import { kindLabel } from '../../../../shared/kind-settings.ts';
import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import { Failure, type FailureCode } from '../../../platform/failure.ts';
import { type FindingDetails, serviceSubject } from '../../../platform/finding.ts';
import type { Task } from '../../tasks/tasks.ts';
import type { HoldWait } from '../data/pins/hold-wait.ts';
import { getServiceKind } from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import {
  getRolloutStatus,
  getUpdateState,
  hasExitedForGood,
  isFinishedRun,
  isJob,
} from './rollout-status.ts';
import {
  type DescribeFullSubnet,
  earlyExitReason,
  findFailedTask,
  summarizeTaskErrors,
} from './task-errors.ts';

/** `tasks` are those of `read` that are relevant to the change. */
export type RolloutEvidence = {
  read: ServiceRead;
  tasks: readonly Task[];
  isOverdue(task: Task): boolean;
  describeFullSubnet: DescribeFullSubnet;
  /** Set while the pin of the service is held. */
  hold?: HoldWait | null;
};

const listReasons = ({ read, tasks, isOverdue, describeFullSubnet, hold }: RolloutEvidence): string[] => {
  const reasons = summarizeTaskErrors(read.service, tasks, isOverdue, describeFullSubnet, { hold, read });
  // Without the earlier tasks, the exit of a server that is not restarted looks like a finished run.
  const { kind, isCertain } = getServiceKind(read);
  return kind === 'server' && !isCertain && tasks.some((task) => hasExitedForGood(read.service, task))
    ? [
        ...new Set([...reasons, earlyExitReason]),
        `if it is meant to end, add the service label ${kindLabel}=once`,
      ]
    : reasons;
};

const nameService = ({ read: { service } }: RolloutEvidence, code: FailureCode): FindingDetails => ({
  subjects: [{ ...serviceSubject({ serviceId: service.id, name: service.name }), code }],
});

const createFailure = (
  evidence: RolloutEvidence,
  code: FailureCode,
  message: string,
  hint = sh`see its tasks: skep service ps ${evidence.read.service.name}`,
): Failure => {
  const reasons = listReasons(evidence);
  const task = findFailedTask(evidence.read.service, evidence.tasks);
  return new Failure(code, reasons.length > 0 ? `${message}: ${reasons.join('; ')}` : message, hint, {
    ...nameService(evidence, code),
    ...(task && { task }),
  });
};

export const describePausedUpdate = (name: string): string => `the update of ${name} is paused`;

/**
 * Describes an update that Docker has paused or rolled back.
 * @param reason Docker's message.
 */
export const createUpdateFailure = (evidence: RolloutEvidence, reason: string): Failure => {
  const { service } = evidence.read;
  const { name } = service;
  const state = getUpdateState(service);
  const [code, summary, hint] =
    state === 'rollback_completed'
      ? (['ROLLED_BACK', `${name} was rolled back`, undefined] as const)
      : state === 'paused'
        ? ([
            'UPDATE_PAUSED',
            describePausedUpdate(name),
            sh`roll it back: skep service rollback ${name}; or correct it; or try again: skep service update --force ${name}`,
          ] as const)
        : (['UPDATE_PAUSED', `the rollback of ${name} is paused`, 'update it again'] as const);
  const isCausedByCompletion =
    !findFailedTask(service, evidence.tasks) &&
    evidence.tasks.some((task) => isFinishedRun(evidence.read, task));
  // Docker's message only names the id of the task, so it is left out if the tasks show the cause.
  const hasCause = listReasons(evidence).length > 0;
  return isCausedByCompletion
    ? new Failure(
        code,
        `${summary}: a task ended with exit code 0, which Swarm counts as a failure during an update`,
        sh`make it a job, or let its updates continue: skep service update --update-failure-action continue ${name}`,
        nameService(evidence, code),
      )
    : createFailure(evidence, code, hasCause ? summary : `${summary}: ${reason}`, hint);
};

/** @param reason why the wait ends. */
export const createNotConvergedFailure = (evidence: RolloutEvidence, reason: string): Failure => {
  const { service } = evidence.read;
  const { done, desired, isReached } = getRolloutStatus(evidence.read);
  const state = getUpdateState(service);
  const verb = isJob(service) ? 'have completed' : 'run';
  const goal = getServiceKind(evidence.read).kind === 'once' ? 'ended' : 'stayed up for the monitor time';
  const unstable = isReached ? ` before they ${goal}` : '';
  return createFailure(
    evidence,
    'NOT_CONVERGED',
    `${done} of ${desired} tasks of ${service.name} ${verb}, but ${reason}${unstable}${state && state !== 'completed' ? ` (${state})` : ''}`,
  );
};

export const createRepeatedCrashFailure = (evidence: RolloutEvidence): Failure =>
  createFailure(evidence, 'NOT_CONVERGED', `${evidence.read.service.name} started, but keeps crashing`);

export const createRunFailure = (evidence: RolloutEvidence): Failure =>
  createFailure(
    evidence,
    'NOT_CONVERGED',
    `the last run of ${evidence.read.service.name} failed, and the next one is after the deadline`,
  );

export const createNewRunFailure = (evidence: RolloutEvidence): Failure =>
  createFailure(evidence, 'NOT_CONVERGED', `a new run of ${evidence.read.service.name} failed`);

/** For a failure that an earlier change left behind. An automatic rollback replaces hints, so the message has the command. */
export const withRerunAdvice = ({ code, message, hint, details }: Failure, name: string): Failure =>
  new Failure(
    code,
    `${message}; this change did not run it again, because its tasks are unchanged; to run it: skep service update --force ${quoteForShell(name)}`,
    hint,
    details,
  );

export const createJobFailure = (evidence: RolloutEvidence): Failure => {
  const { name } = evidence.read.service;
  const { done, desired } = getRolloutStatus(evidence.read);
  const completions = desired > 1 ? ` after ${done} of ${desired} completions` : '';
  return createFailure(evidence, 'JOB_FAILED', `the job ${name} failed${completions}`);
};
