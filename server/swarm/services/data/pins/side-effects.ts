// Warns about what follows from a running task whose placement differs from that of its pinned service (moved-tasks.ts).

import { formatNames } from '../../../../../shared/format-names.ts';
import { hasPin, toPinConstraint } from '../../../../../shared/service-pins.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { withMessage } from '../../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { getStackName } from '../../../clusters/object-rules/stack-scope.ts';
import { listTasksWithOlderCredentials } from '../../moved-tasks.ts';
import type { ServiceRead } from '../../read.ts';
import type { Service } from '../../swarm-service.ts';
import type { PinDeps } from './resolve.ts';

/** The task after the restart has the pin's placement, so docker would replace it again when it drops the pin. */
const adviseOnStackFile = ({ service, stored }: ServiceRead): NextStep[] =>
  getStackName(service) === null || hasPin(stored.spec)
    ? []
    : [
        nextStep(
          `If docker deploys its stack, add the constraint ${toPinConstraint(service.name)} to the stack file. Otherwise, the next deployment with new credentials restarts it without its pin`,
        ),
      ];

export const warnOfRestart = (
  { registries }: PinDeps,
  clusterId: string,
  read: ServiceRead,
): (Warning & { title: string })[] => {
  if (listTasksWithOlderCredentials(read, registries.list(clusterId)).length === 0) return [];
  const { service } = read;
  return [
    withMessage({
      code: 'MAY_RESTART',
      target: service.id,
      title: `Docker may restart ${service.name}, because its registry credentials may have changed since its task started`,
      nextSteps: adviseOnStackFile(read),
    }),
  ];
};

export const toRestartedWarning = (before: ServiceRead): Warning =>
  withMessage({
    code: 'CREDENTIALS_RESTART_TASKS',
    target: before.service.id,
    title: `Docker restarts ${before.service.name}, because its registry credentials or ports have changed since its task started`,
    nextSteps: adviseOnStackFile(before),
  });

/** Only the services that publish a port are named. A problem reports any change that Docker has ignored. */
export const adviseOnPorts = (services: readonly Pick<Service, 'name' | 'ports'>[]): NextStep[] => {
  const names = services.flatMap(({ name, ports }) => (ports.length > 0 ? name : []));
  return names.length > 0
    ? [
        nextStep(
          `Change the ports of ${formatNames(names, 3)} with Skep, because Docker applies them only in a forced update`,
        ),
      ]
    : [];
};

export const warnOfIgnoredPorts = (service: Service): Warning[] =>
  adviseOnPorts([service]).map((step) =>
    withMessage({
      code: 'PORTS_NEED_RESTART',
      target: service.id,
      title: `after the pin, Docker ignores new ports of ${service.name} until its task is replaced`,
      nextSteps: [step],
    }),
  );
