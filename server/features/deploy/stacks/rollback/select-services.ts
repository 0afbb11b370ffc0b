// Selects the services that a rollback writes. A write would start a `once` service, so that is left alone, unless
// it can be restored at 0 replicas.

import { kindLabel } from '../../../../../shared/kind-settings.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { hasNotEnded, type Task } from '../../../../swarm/tasks/tasks.ts';
import type { VersionContent, VersionService } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import type { StepReason } from '../plan/step.ts';
import { isSameRelease, withoutReplicas } from '../releases/release.ts';
import { createNetworkNameResolver, isJobSpec, type StackState } from '../stack-state.ts';
import type { RestoredKind } from './restored-kinds.ts';

export type ServiceSelection = {
  restored: VersionService[];
  /** The services that are neither written, created nor removed. */
  leftAlone: Set<string>;
  /** What the plan says about a service if it is written. */
  reasons: Map<string, StepReason>;
  warnings: Warning[];
};

export const selectServices = (
  target: VersionContent,
  current: StackState,
  kinds: ReadonlyMap<string, RestoredKind>,
  tasks: ReadonlyMap<string, readonly Task[]>,
): ServiceSelection => {
  const selection: ServiceSelection = {
    restored: [],
    leftAlone: new Set(),
    reasons: new Map(),
    warnings: [],
  };
  const [live, stored] = [indexByName(current.services), indexByName(target.services)];
  const networkName = createNetworkNameResolver(current);
  const differs = (name: string): boolean =>
    !isSameRelease(live.get(name)?.spec, stored.get(name)?.spec, networkName);
  const leaveAlone = (name: string, message: string): void => {
    selection.leftAlone.add(name);
    if (differs(name))
      selection.warnings.push({ code: 'JOB_NOT_ROLLED_BACK', message, target: live.get(name)?.id ?? name });
  };

  const jobs = new Set(
    [...current.services, ...target.services].filter(({ spec }) => isJobSpec(spec)).map(({ name }) => name),
  );
  for (const name of jobs)
    leaveAlone(name, `the job ${name} is left alone, because restoring a job would run it`);
  for (const service of target.services.filter(({ name }) => !jobs.has(name))) {
    const { name, spec } = service;
    const kind = kinds.get(name);
    const isRunning = Boolean(live.get(name)?.runningTasks) || (tasks.get(name) ?? []).some(hasNotEnded);
    if (kind === 'once')
      leaveAlone(
        name,
        `${name} is a one-time service and is left alone, because restoring it would run it again; if it is a server, deploy it with the label ${kindLabel}=server`,
      );
    else if (kind !== 'scheduled') selection.restored.push(service);
    else if (isRunning || !differs(name))
      leaveAlone(name, `${name} is left alone, because restoring it would end its current run`);
    else selection.restored.push({ ...service, spec: withoutReplicas(spec) });

    if (kind === 'scheduled') selection.reasons.set(name, 'SCHEDULED_NOT_STARTED');
    if (kind === 'periodic') selection.reasons.set(name, 'PERIODIC_RUNS');
    if (kind === 'unknown') {
      const message = `${name} is created and started again; if it is meant to run only once, deploy it with the label ${kindLabel}=once`;
      selection.warnings.push({ code: 'RUNS_AGAIN', message, target: name });
    }
  }
  return selection;
};
