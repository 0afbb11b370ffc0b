// Expresses an impact analysis as the effect of an operation, with advice. All functions are pure.

import type { Warning } from '../../../operations/operation.ts';
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import {
  getNames,
  hasGap,
  isUnplaceable,
  maxDetailed,
  type TaskEffect,
  warnIfAny,
} from '../../../operations/task-effect.ts';
import { formatNames } from '../../../platform/format-names.ts';
import { warnAboutDataRisks } from './data-risks.ts';
import type { DrainOptions } from './displace.ts';
import type { ImpactAnalysis } from './impact.ts';
import { disposableLabel, formatLocalData } from './local-data.ts';
import { isGlobal } from './state.ts';

/** @param advice what to do about it, without the hint at the label. */
export const warnAboutMissedData = (
  {
    serviceId,
    name,
    isCertain,
    localData,
  }: Pick<ServiceImpact, 'name' | 'isCertain' | 'localData'> & { serviceId: string | null },
  advice: string,
): Warning => ({
  code: 'LOCAL_DATA',
  message: `${name} ${isCertain ? 'starts' : 'may start'} on another node without its data: ${formatNames([...new Set(localData.map(formatLocalData))], 3)}. ${advice}. If the data is disposable, add the service label ${disposableLabel}=true`,
  target: serviceId,
});

/** Returns all warnings about data. `advice` applies to data that is left behind. */
export const warnAboutLocalData = (
  { services }: Pick<ImpactAnalysis, 'services'>,
  advice: string | ((service: ServiceImpact) => string),
): Warning[] => {
  const leaving = services.filter(({ fate }) => fate === 'LEAVES_DATA');
  const rest = leaving.slice(maxDetailed);
  return [
    ...leaving
      .slice(0, maxDetailed)
      .map((service) => warnAboutMissedData(service, typeof advice === 'string' ? advice : advice(service))),
    ...warnIfAny('LOCAL_DATA', rest, `${formatNames(getNames(rest))} also leave data behind`),
    ...warnAboutDataRisks(services),
  ];
};

export const toDrainEffect = (
  analysis: ImpactAnalysis,
  { graceful = false, isTemporary, pinnedServiceIds, plainServiceIds }: DrainOptions = {},
): TaskEffect => {
  const withGap = analysis.services.filter(hasGap);
  const pinned = getNames(withGap.filter(({ serviceId }) => pinnedServiceIds?.has(serviceId)));
  const moving = getNames(withGap.filter(({ serviceId }) => !pinnedServiceIds?.has(serviceId)));
  const stopping = getNames(analysis.services.filter((item) => isGlobal(item) && item.minRunning === 0));
  // With start-first, two tasks would write to the same data at the next update. That includes anonymous data, once
  // it is in a named volume.
  const [stateless] = getNames(
    withGap.filter(
      (item) =>
        moving.includes(item.name) &&
        item.localData.length === 0 &&
        !item.droppedData?.length &&
        !item.exclusiveMounts?.length &&
        !isUnplaceable(item) &&
        !plainServiceIds?.has(item.serviceId),
    ),
  );
  const startFirstAdvice = stateless
    ? `. To start the new task first, run: skep service update --update-order start-first ${stateless}`
    : '';
  const gapAdvice = graceful
    ? startFirstAdvice
    : '. A graceful drain (--graceful) moves tasks by their update policy';
  const gracefulAdvice = isTemporary
    ? 'A graceful maintenance (--graceful) keeps a service with its data, or refuses if it cannot'
    : 'A graceful drain (--graceful) refuses that';
  const dataAdvice = graceful ? 'Move the data first' : gracefulAdvice;
  return {
    analysis,
    warnings: [
      ...warnAboutLocalData(analysis, dataAdvice),
      ...warnIfAny(
        'SERVICE_GAP',
        moving,
        `all running tasks of ${formatNames(moving)} are on these nodes; the services pause, because a new task starts only after the old one has stopped${gapAdvice}`,
      ),
      ...warnIfAny(
        'SERVICE_GAP',
        pinned,
        `the tasks of ${formatNames(pinned)} stay with their data; the services pause until their node is back`,
      ),
      ...warnIfAny(
        'GLOBAL_STOPS',
        stopping,
        `${formatNames(stopping)} runs one task per node and will not run elsewhere`,
      ),
    ],
  };
};
