// Expresses an impact analysis as the effect of an operation, with advice. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Warning } from '../../../operations/operation.ts';
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import {
  getNames,
  hasGap,
  isUnplaceable,
  listSubjects,
  type TaskEffect,
  toUnplacedSubject,
  warnAboutEach,
  warnIfAny,
} from '../../../operations/task-effect.ts';
import {
  type FindingDetails,
  formatSubject,
  type Subject,
  serviceSubject,
} from '../../../platform/finding.ts';
import { type NextStep, repeatStep } from '../../../platform/next-step.ts';
import { warnAboutDataRisks } from './data-risks.ts';
import type { DrainOptions } from './displace.ts';
import type { ImpactAnalysis } from './impact.ts';
import { disposableLabel, formatLocalData } from './local-data.ts';
import {
  copyDataStep,
  gracefulMaintenanceStep,
  type NamedNode,
  suggestCopyingData,
  suggestDisposable,
  suggestKeepingWithData,
  suggestMaintenance,
  suggestMovingVolumes,
  suggestStartFirst,
} from './remedies.ts';
import { isGlobal } from './state.ts';

/** `text` is the advice in the message. `steps` keep the data, and `giveUp` replaces the step that declares it disposable. */
export type DataAdvice = { text: string; steps: readonly NextStep[]; giveUp?: NextStep };

type MissedData = Pick<ServiceImpact, 'name' | 'isCertain' | 'localData'> & { serviceId: string | null };

const moveDataFirst: DataAdvice = { text: 'Move the data first', steps: [copyDataStep] };

export const toPinAdvice = (step: NextStep): DataAdvice => ({
  text: `To keep it there, run: ${step.command}`,
  steps: [step],
});

/** Puts the pin before the other steps if the service can have one. */
const withPinFirst = ({ name, pinHosts }: ServiceImpact, advice: DataAdvice): DataAdvice =>
  pinHosts ? { ...advice, steps: [suggestKeepingWithData(name, pinHosts), ...advice.steps] } : advice;

/** The guard and the warning LOCAL_DATA describe a service alike, so that clients show it once. */
export const describeMissedData = (
  service: MissedData,
  { steps, giveUp = suggestDisposable(service) }: Omit<DataAdvice, 'text'>,
): Required<Omit<FindingDetails, 'isMultiline'>> & { subjects: [Subject] } => {
  const { name, isCertain, localData } = service;
  const data = formatNames([...new Set(localData.map(formatLocalData))], 3);
  const detail = `${isCertain ? 'starts' : 'may start'} on another node without its data: ${data}`;
  return {
    title: `${name} ${isCertain ? 'would' : 'may'} start without its data`,
    subjects: [serviceSubject(service, detail, steps[0])],
    nextSteps: [...steps, giveUp],
  };
};

export const warnAboutMissedData = (service: MissedData, advice: DataAdvice): Warning => {
  const details = describeMissedData(service, advice);
  return {
    code: 'LOCAL_DATA',
    dataRisk: 'STARTS_WITHOUT_DATA',
    message: `${formatSubject(details.subjects[0])}. ${advice.text}. If the data is disposable, add the service label ${disposableLabel}=true`,
    target: service.serviceId,
    ...details,
  };
};

/** Returns all warnings about data. `getAdvice` applies to data that is left behind. */
export const warnAboutLocalData = (
  { services }: Pick<ImpactAnalysis, 'services'>,
  getAdvice: (service: ServiceImpact) => DataAdvice = (service) => withPinFirst(service, moveDataFirst),
): Warning[] => [
  ...warnAboutEach(
    services.filter(({ fate }) => fate === 'LEAVES_DATA'),
    (service) => warnAboutMissedData(service, getAdvice(service)),
    'also leave data behind',
  ),
  ...warnAboutDataRisks(services),
];

/**
 * Returns the ways to take nodes away from a service with local data, the safest first.
 * @param services all that the change affects.
 */
export const suggestKeepingData = (
  service: ServiceImpact,
  nodes: readonly NamedNode[],
  { graceful, isTemporary, isRemoval }: DrainOptions,
  services: readonly ServiceImpact[],
): NextStep[] => {
  const moveSteps = suggestMovingVolumes(service, isRemoval);
  if (!isRemoval && !isTemporary) return [suggestMaintenance(nodes), ...moveSteps];
  if (isTemporary && !graceful) return [gracefulMaintenanceStep];
  if (moveSteps.length > 0) return moveSteps;
  const unmovable = services.filter(
    (item) => item.fate === 'LEAVES_DATA' && suggestMovingVolumes(item).length === 0,
  );
  return [suggestCopyingData(isRemoval && unmovable.includes(service) ? unmovable : [service])];
};

/** @param nodes the nodes that are drained. */
export const toDrainEffect = (
  analysis: ImpactAnalysis,
  options: DrainOptions = {},
  nodes: readonly NamedNode[] = [],
): TaskEffect => {
  const { graceful = false, isTemporary, stayingServiceIds, plainServiceIds } = options;
  const withGap = analysis.services.filter(hasGap);
  const pinned = withGap.filter(({ serviceId }) => stayingServiceIds?.has(serviceId));
  const moving = withGap.filter(({ serviceId }) => !stayingServiceIds?.has(serviceId));
  const stopping = analysis.services.filter((item) => isGlobal(item) && item.minRunning === 0);
  // With start-first, two tasks would write to the same data at the next update. That includes anonymous data, once
  // it is in a named volume.
  const canStartFirst = (item: ServiceImpact): boolean =>
    item.localData.length === 0 &&
    !item.droppedData?.length &&
    !item.exclusiveMounts?.length &&
    !isUnplaceable(item) &&
    !plainServiceIds?.has(item.serviceId);
  const [stateless] = getNames(moving.filter(canStartFirst));
  const startFirstAdvice = stateless
    ? `. To start the new task first, run: ${suggestStartFirst(stateless).command}`
    : '';
  const gapAdvice = graceful
    ? startFirstAdvice
    : '. A graceful drain (--graceful) moves tasks by their update policy';
  const gracefulAdvice = isTemporary
    ? 'A graceful maintenance (--graceful) keeps a service with its data, or refuses if it cannot'
    : 'A graceful drain (--graceful) refuses that';
  const toGapSubject = (item: ServiceImpact): Subject =>
    isUnplaceable(item)
      ? toUnplacedSubject(item, isTemporary)
      : serviceSubject(
          item,
          'pauses until its new task runs',
          graceful && canStartFirst(item) ? suggestStartFirst(item.name) : undefined,
        );
  const listNames = (services: readonly ServiceImpact[], max?: number): string =>
    formatNames(getNames(services), max);
  return {
    analysis,
    warnings: [
      ...warnAboutLocalData(analysis, (service) => {
        const advice = {
          text: graceful ? moveDataFirst.text : gracefulAdvice,
          steps: suggestKeepingData(service, nodes, options, analysis.services),
        };
        // A graceful drain and a removal refuse to stop a pinned service, so a pin would only lead to the next refusal.
        return graceful || options.isRemoval ? advice : withPinFirst(service, advice);
      }),
      ...warnIfAny(
        'SERVICE_GAP',
        moving,
        `all running tasks of ${listNames(moving)} are on these nodes; the services pause, because a new task starts only after the old one has stopped${gapAdvice}`,
        {
          title: `${listNames(moving, 3)} would be interrupted`,
          subjects: listSubjects(moving, toGapSubject),
          nextSteps:
            stateless && !graceful
              ? [repeatStep('Drain gracefully, which moves tasks by their update policy', '--graceful')]
              : [],
        },
      ),
      ...warnIfAny(
        'SERVICE_GAP',
        pinned,
        `the tasks of ${listNames(pinned)} stay with their data; the services pause until their node is back`,
        {
          title: `${listNames(pinned, 3)} would be down during the maintenance`,
          subjects: listSubjects(pinned, (item) =>
            serviceSubject(item, 'stays with its data, and is down until its node is back'),
          ),
        },
      ),
      ...warnIfAny(
        'GLOBAL_STOPS',
        stopping,
        `${listNames(stopping)} runs one task per node and will not run elsewhere`,
        {
          title: `${listNames(stopping, 3)} would have no task left`,
          subjects: listSubjects(stopping, (item) =>
            serviceSubject(item, 'runs one task per node and will not run elsewhere'),
          ),
        },
      ),
    ],
  };
};
