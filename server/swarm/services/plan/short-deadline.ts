// Warns when a change cannot succeed, because its deadline ends before a new task has stayed up for the monitor period.
import { formatNames } from '../../../../shared/format-names.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { Warning } from '../../../operations/operation.ts';
import { getNames, warnAboutEach } from '../../../operations/task-effect.ts';
import { serviceSubject } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';

/** How long an operation waits for new tasks. With `detach`, it does not wait. */
export type TaskWait = { deadlineSeconds: number; detach?: boolean };

/** @param started the services that get new tasks. `serviceId` is null for a new service. */
export const warnAboutShortDeadline = (
  started: readonly { serviceId: string | null; spec: ServiceSpec }[],
  { deadlineSeconds, detach }: TaskWait,
): Warning[] => {
  const services = started
    .filter(({ spec: { Mode } }) => !detach && !Mode?.ReplicatedJob && !Mode?.GlobalJob)
    .map(({ serviceId, spec }) => ({
      serviceId,
      name: String(spec.Name),
      monitorSeconds: (spec.UpdateConfig?.Monitor ?? 0) / 1e9,
    }))
    .filter(({ monitorSeconds }) => monitorSeconds >= deadlineSeconds);
  // Clients show warnings with the same title once.
  const title = `the deadline is too short for ${formatNames(getNames(services), 3)}`;
  return warnAboutEach(
    services,
    (service) => {
      const detail = `must stay up for its monitor period of ${service.monitorSeconds} s, but the deadline is ${deadlineSeconds} s`;
      return {
        code: 'DEADLINE_TOO_SHORT',
        message: `${service.name} ${detail}, so the change fails even if the service is healthy`,
        target: service.serviceId,
        title,
        subjects: [serviceSubject(service, detail)],
        nextSteps: [
          nextStep('Use a deadline that is longer than the monitor period, or shorten that period'),
        ],
      };
    },
    'also need a longer deadline',
  );
};
