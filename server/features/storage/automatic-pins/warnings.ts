// The warnings that name the automatic pins of an operation, and the services that stay without a pin.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Warning } from '../../../operations/operation.ts';
import { getNames, listSubjects } from '../../../operations/task-effect.ts';
import type { Subject } from '../../../platform/finding.ts';
import { serviceSubject, withMessage } from '../../../platform/finding.ts';
import type { NextStep } from '../../../platform/next-step.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { disposableLabel } from '../../../swarm/nodes/impact/local-data.ts';
import { adviseOnPorts } from '../../../swarm/services/data/pins/side-effects.ts';
import type { UnpinnedService } from '../../../swarm/services/data/pins/unpinned.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';

/** A pin costs a service its failover, so every warning about a new pin says how a cache keeps it. */
export const cacheAdvice = `To end the pin of a cache, add the service label ${disposableLabel}=true`;

const toSubject = ({ id, name }: Pick<Service, 'id' | 'name'>, detail: string, step?: NextStep): Subject =>
  serviceSubject({ serviceId: id, name }, detail, step);

type NamedService = Pick<Service, 'id' | 'name'>;

export type AddedPin = NamedService & Pick<Service, 'ports'> & { hostName: string; tie: string | undefined };

const warnAboutLostFailover = (pins: readonly AddedPin[]): Warning[] => {
  const [first, second] = pins;
  if (!first) return [];
  const title = second
    ? `Skep pins ${formatNames(getNames(pins))} to their data, so they wait while their hosts are down`
    : `Skep pins ${first.name} to its data, so it waits while its host is down`;
  const subjects = listSubjects(pins, (pin) => toSubject(pin, `stays on ${pin.hostName}`));
  return [
    withMessage({
      code: 'PIN_ADDED',
      target: null,
      title,
      subjects,
      nextSteps: [nextStep(cacheAdvice), ...adviseOnPorts(pins)],
    }),
  ];
};

/** A tied service waits for its host already, so its pin costs it nothing. */
const warnAboutPinnedTies = (pins: readonly AddedPin[]): Warning[] => {
  if (pins.length === 0) return [];
  const title = `Skep pins ${formatNames(getNames(pins))}, so that no new task starts beside an old one after a network cut`;
  const subjects = listSubjects(pins, (pin) =>
    toSubject(pin, `is already tied to ${pin.hostName} by ${pin.tie}`),
  );
  return [withMessage({ code: 'PIN_ADDED', target: null, title, subjects, nextSteps: adviseOnPorts(pins) })];
};

export const warnAboutAddedPins = (pins: readonly AddedPin[]): Warning[] => [
  ...warnAboutLostFailover(pins.filter(({ tie }) => tie === undefined)),
  ...warnAboutPinnedTies(pins.filter(({ tie }) => tie !== undefined)),
];

export const warnAboutRemovedPin = ({ id, name }: NamedService, hasTieEnded = false): Warning =>
  withMessage({
    code: 'PIN_REMOVED',
    target: id,
    title: `${name} ${hasTieEnded ? 'is no longer tied to its earlier host' : 'no longer needs local data'}, so its automatic pin has ended`,
    subjects: [toSubject({ id, name }, 'can start on any node that its constraints allow')],
  });

export const warnAboutFailedPin = ({ id, name }: NamedService, reason: string): Warning =>
  withMessage({
    code: 'PIN_FAILED',
    target: id,
    title: `Skep could not change the pin of ${name} yet: ${reason}`,
    subjects: [serviceSubject({ serviceId: id, name })],
    nextSteps: [nextStep('Skep tries again. Until it succeeds, see', skep.listProblems())],
  });

/** Continues the name of the service. */
const describeRisk = ({ service, message, skipReason }: UnpinnedService): string => {
  const detail = message.slice(service.name.length + 1);
  return skipReason === null ? detail : `has unpinned local data, and ${detail}`;
};

/** @param nextSteps apply to all of the services. */
export const warnAboutUnpinnedServices = (
  cluster: Cluster,
  unpinned: readonly UnpinnedService[],
  nextSteps: readonly NextStep[],
): Warning[] => {
  if (unpinned.length === 0) return [];
  const named = unpinned.map((item) => ({ ...item, name: item.service.name }));
  return [
    withMessage({
      code: 'UNPINNED_DATA',
      target: null,
      title: `after a failure, Swarm can still start ${formatNames(getNames(named))} without ${unpinned.length === 1 ? 'its' : 'their'} data`,
      subjects: listSubjects(named, (item) =>
        // A service cannot be pinned before the adoption.
        toSubject(item.service, describeRisk(item), cluster.adoptedAt ? item.nextSteps[0] : undefined),
      ),
      nextSteps,
    }),
  ];
};
