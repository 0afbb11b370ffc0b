// Warns about the settings of a pinned service with which its hold is late or has a price. All functions are pure.

import { defaultRestartPolicy, getStopGraceSeconds } from '../../../../../shared/service-defaults.ts';
import { hasPin, slowStopGraceSeconds } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { serviceSubject, withMessage } from '../../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';

/** A hold normally lands within a fraction of this time after the node is Down. */
const minRestartDelaySeconds = 1;

const toRestartDelayWarning = (target: string, name: string): Warning =>
  withMessage({
    code: 'SHORT_RESTART_DELAY',
    target,
    title: `${name} restarts almost without a delay, so after a network cut, its new task may start before Skep holds its pin`,
    subjects: [serviceSubject({ serviceId: target, name })],
    nextSteps: [
      nextStep(
        'Use Docker’s default delay, also in its stack file. This restarts the service',
        skep.updateService(name, { 'restart-delay': `${defaultRestartPolicy.Delay / 1e9}s` }),
      ),
      suggestHostPort(name),
    ],
  });

const suggestHostPort = (name: string): NextStep =>
  nextStep(
    'Or publish an unused port in host mode. Swarm starts no task on a node until the old task has freed that port',
    skep.updateService(name, { 'publish-add': 'mode=host,published=PORT,target=PORT' }),
  );

const toSlowStopWarning = (target: string, name: string, spec: ServiceSpec): Warning => {
  const outcome =
    { rollback: ' and rolls back', continue: '' }[spec.UpdateConfig?.FailureAction ?? ''] ?? ' and pauses';
  return withMessage({
    code: 'SLOW_STOP',
    target,
    title: `${name} may take ${getStopGraceSeconds(spec)} s to stop, but an update waits only a minute for the old task`,
    subjects: [
      serviceSubject(
        { serviceId: target, name },
        `has its pin held if it stops that slowly. Swarm then counts the update as failed${outcome}`,
      ),
    ],
    nextSteps: [
      nextStep(`Use a stop grace period below ${slowStopGraceSeconds} s, if that is enough for ${name}`),
      suggestHostPort(name),
    ],
  });
};

const listHoldWarnings = (target: string, spec: ServiceSpec | null): Warning[] => {
  if (!spec || !hasPin(spec)) return [];
  const { name, mounts, hostPorts = [], restarts } = toImpactService(target, spec);
  // Swarm treats a fixed host port as a lock.
  if (hostPorts.length > 0 || !mounts.some(({ isExclusive }) => isExclusive)) return [];
  const delaySeconds = Number(spec.TaskTemplate?.RestartPolicy?.Delay ?? defaultRestartPolicy.Delay) / 1e9;
  return [
    ...(restarts !== 'NEVER' && delaySeconds < minRestartDelaySeconds
      ? [toRestartDelayWarning(target, name)]
      : []),
    ...(getStopGraceSeconds(spec) >= slowStopGraceSeconds ? [toSlowStopWarning(target, name, spec)] : []),
  ];
};

/** Each warning comes once: with the pin, or with the change that adds the setting. */
export const warnAboutHoldLimits = (
  current: { id: string; spec: ServiceSpec } | null,
  spec: ServiceSpec | null,
): Warning[] => {
  const target = current?.id ?? spec?.Name ?? '';
  return listHoldWarnings(target, spec).filter(({ code }) =>
    listHoldWarnings(target, current?.spec ?? null).every((known) => known.code !== code),
  );
};
