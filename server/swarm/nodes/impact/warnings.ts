// Expresses an impact analysis as the impact and the warnings of an operation. All functions are pure.
import type { Impact, Warning } from '../../../operations/operation.ts';
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import { noImpact } from '../role-rules.ts';
import type { DrainOptions } from './displace.ts';
import { formatNames } from './format-names.ts';
import type { ImpactAnalysis } from './impact.ts';
import { disposableLabel, formatLocalData } from './local-data.ts';
import { isGlobal } from './state.ts';

/** This many services get a warning or a reason of their own. The impact lists all of them. */
const maxDetailed = 10;

const getNames = (services: readonly ServiceImpact[]): string[] => services.map(({ name }) => name).sort();
const hasGap = (service: ServiceImpact): boolean => !isGlobal(service) && service.minRunning === 0;
const isUnplaceable = ({ tasksUnplaced }: ServiceImpact): boolean => tasksUnplaced > 0;

const warnIfAny = (code: string, items: readonly unknown[], message: string): Warning[] =>
  items.length === 0 ? [] : [{ code, message, target: null }];

/** Lists everything that could not be checked, each with its service. */
export const listUnchecked = ({ services, unchecked }: ImpactAnalysis): string[] => [
  ...unchecked,
  ...services.flatMap(({ name, unchecked: items }) => items.map((item) => `${item} (${name})`)),
];

export const toImpact = (analysis: ImpactAnalysis): Impact => ({
  ...noImpact,
  tasksMoving: analysis.services.reduce((sum, { tasksMoving }) => sum + tasksMoving, 0),
  servicesWithGap: getNames(analysis.services.filter(hasGap)),
  unplaceable: getNames(analysis.services.filter(isUnplaceable)),
  services: analysis.services,
  unchecked: listUnchecked(analysis),
});

/** @param advice what to do about it, without the hint at the label. */
export const warnAboutLocalData = (
  { services }: Pick<ImpactAnalysis, 'services'>,
  advice: string | ((service: ServiceImpact) => string),
): Warning[] => {
  const leaving = services.filter(({ fate }) => fate === 'LEAVES_DATA');
  const formatHint = (service: ServiceImpact): string =>
    `${typeof advice === 'string' ? advice : advice(service)}. If the data is disposable, add the service label ${disposableLabel}=true`;
  const rest = leaving.slice(maxDetailed);
  return [
    ...leaving.slice(0, maxDetailed).map((service) => ({
      code: 'LOCAL_DATA',
      message: `${service.name} ${service.isCertain ? 'starts' : 'may start'} on another node without its data: ${formatNames(service.localData.map(formatLocalData), 3)}. ${formatHint(service)}`,
      target: service.serviceId,
    })),
    ...warnIfAny('LOCAL_DATA', rest, `${formatNames(getNames(rest))} also leave data behind`),
  ];
};

export const warnAboutUnplaceable = ({ services }: ImpactAnalysis): Warning[] => {
  const unplaceable = services.filter(isUnplaceable);
  const reasons = unplaceable.slice(0, maxDetailed).map(({ name, reason }) => `${name}: ${reason}`);
  const condition = unplaceable.some(({ isCertain }) => isCertain)
    ? ''
    : ', depending on the nodes that Docker chooses';
  return warnIfAny(
    'UNPLACEABLE',
    unplaceable,
    `not all tasks of ${formatNames(getNames(unplaceable))} can start elsewhere${condition}. ${reasons.join('; ')}`,
  );
};

export const warnAboutUnchecked = (analysis: ImpactAnalysis): Warning[] => {
  const unchecked = listUnchecked(analysis);
  return warnIfAny('PREVIEW_INCOMPLETE', unchecked, `Skep could not check ${formatNames(unchecked, 5)}`);
};

/** Returns the impact and the warnings of a drain. */
export const toPreview = (
  analysis: ImpactAnalysis,
  { graceful = false, pinnedServiceIds, plainServiceIds }: DrainOptions = {},
): { impact: Impact; warnings: Warning[] } => {
  const withGap = analysis.services.filter(hasGap);
  const pinned = getNames(withGap.filter(({ serviceId }) => pinnedServiceIds?.has(serviceId)));
  const moving = getNames(withGap.filter(({ serviceId }) => !pinnedServiceIds?.has(serviceId)));
  const stopping = getNames(analysis.services.filter((item) => isGlobal(item) && item.minRunning === 0));
  // With start-first, two tasks would share the local data at the next update.
  const [stateless] = getNames(
    withGap.filter(
      (item) =>
        moving.includes(item.name) &&
        item.localData.length === 0 &&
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
  const dataAdvice = graceful ? 'Move the data first' : 'A graceful drain (--graceful) refuses that';
  return {
    impact: toImpact(analysis),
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
      ...warnAboutUnplaceable(analysis),
      ...warnIfAny(
        'GLOBAL_STOPS',
        stopping,
        `${formatNames(stopping)} runs one task per node and will not run elsewhere`,
      ),
      ...warnAboutUnchecked(analysis),
    ],
  };
};
