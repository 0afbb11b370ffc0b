// Selects the services that a rollback writes. A write would start a `once` service, so that is left alone, unless
// it can be restored at 0 replicas.

import { kindLabel } from '../../../../../shared/kind-settings.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { combineByCause, type ServiceWarning } from '../../../../operations/shared-cause.ts';
import type { WarningCode } from '../../../../operations/warning-codes.ts';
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
  const selection: Omit<ServiceSelection, 'warnings'> = {
    restored: [],
    leftAlone: new Set(),
    reasons: new Map(),
  };
  const [live, stored] = [indexByName(current.services), indexByName(target.services)];
  const networkName = createNetworkNameResolver(current);
  const differs = (name: string): boolean =>
    !isSameRelease(live.get(name)?.spec, stored.get(name)?.spec, networkName);
  const warnings: ServiceWarning[] = [];
  const warn = (code: WarningCode, name: string, target: string, label: string, text: string): void => {
    const service = { serviceId: live.get(name)?.id ?? null, name };
    warnings.push({ code, message: `${label} ${text}`, target, service, cause: `the service ${text}` });
  };
  const leaveAlone = (name: string, text: string, label = name): void => {
    selection.leftAlone.add(name);
    if (differs(name)) warn('JOB_NOT_ROLLED_BACK', name, live.get(name)?.id ?? name, label, text);
  };

  const jobs = new Set(
    [...current.services, ...target.services].filter(({ spec }) => isJobSpec(spec)).map(({ name }) => name),
  );
  for (const name of jobs)
    leaveAlone(name, 'is left alone, because restoring a job would run it', `the job ${name}`);
  for (const service of target.services.filter(({ name }) => !jobs.has(name))) {
    const { name, spec } = service;
    const kind = kinds.get(name);
    const isRunning = Boolean(live.get(name)?.runningTasks) || (tasks.get(name) ?? []).some(hasNotEnded);
    if (kind === 'once')
      leaveAlone(
        name,
        `is a one-time service and is left alone, because restoring it would run it again; if it is a server, deploy it with the label ${kindLabel}=server`,
      );
    else if (kind !== 'scheduled') selection.restored.push(service);
    else if (isRunning || !differs(name))
      leaveAlone(name, 'is left alone, because restoring it would end its current run');
    else selection.restored.push({ ...service, spec: withoutReplicas(spec) });

    if (kind === 'scheduled') selection.reasons.set(name, 'SCHEDULED_NOT_STARTED');
    if (kind === 'periodic') selection.reasons.set(name, 'PERIODIC_RUNS');
    if (kind === 'unknown') {
      const text = `is created and started again; if it is meant to run only once, deploy it with the label ${kindLabel}=once`;
      warn('RUNS_AGAIN', name, name, name, text);
    }
  }
  return { ...selection, warnings: combineByCause(warnings) };
};
