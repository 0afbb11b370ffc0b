// Turns the predicted effect of an action on tasks into the impact and the warnings of its operation.
import { formatNames } from '../platform/format-names.ts';
import type { Impact, Warning } from './operation.ts';
import type { ServiceImpact } from './service-impact.ts';

/** The services of which tasks stop or start, the worst first, and what could not be checked for any of them. */
export type TaskAnalysis = { services: ServiceImpact[]; unchecked: string[] };

export type TaskEffect = {
  /** Null if the services were not analyzed. */
  analysis: TaskAnalysis | null;
  /** The warnings that need more than the analysis: data, and advice that fits the action. */
  warnings: readonly Warning[];
  standaloneContainers?: number | null;
  /** The operation itself brings the stopped tasks back, as a maintenance does. */
  isTemporary?: boolean;
  /** The operation waits for the new tasks and reports their failure, so what is unchecked needs no warning. */
  isVerified?: boolean;
};

/** The effect of a request that leaves every running task alone. */
export const noEffect: TaskEffect = { analysis: null, warnings: [] };

export const noImpact: Impact = {
  managersBefore: null,
  managersAfter: null,
  reachableAfter: null,
  toleratesBefore: null,
  toleratesAfter: null,
  tasksMoving: null,
  servicesWithGap: null,
  unplaceable: null,
  standaloneContainers: null,
};

/** This many services get a warning or a reason of their own. The impact lists all of them. */
export const maxDetailed = 10;

export const getNames = (services: readonly ServiceImpact[]): string[] =>
  services.map(({ name }) => name).sort();
/** A service that is already down has no gap, because the change does not cause it. */
export const hasGap = ({ mode, fate, minRunning, tasksStopping }: ServiceImpact): boolean =>
  !mode.startsWith('GLOBAL') && fate !== 'UNAFFECTED' && tasksStopping > 0 && minRunning === 0;
export const isUnplaceable = ({ tasksUnplaced }: ServiceImpact): boolean => tasksUnplaced > 0;

export const warnIfAny = (code: string, items: readonly unknown[], message: string): Warning[] =>
  items.length === 0 ? [] : [{ code, message, target: null }];

/** Lists everything that could not be checked, each with its service. */
export const listUnchecked = ({ services, unchecked }: TaskAnalysis): string[] => [
  ...unchecked,
  ...services.flatMap(({ name, unchecked: items }) => items.map((item) => `${item} (${name})`)),
];

const warnAboutUnplaceable = ({ services }: TaskAnalysis): Warning[] => {
  const unplaceable = services.filter(isUnplaceable);
  const reasons = unplaceable.slice(0, maxDetailed).map(({ name, reason }) => `${name}: ${reason}`);
  const condition = unplaceable.some(({ isCertain }) => isCertain)
    ? ''
    : ', depending on the nodes that Docker chooses';
  const place = unplaceable.some(({ tasksMoving }) => tasksMoving > 0) ? ' elsewhere' : '';
  return warnIfAny(
    'UNPLACEABLE',
    unplaceable,
    `not all tasks of ${formatNames(getNames(unplaceable))} can start${place}${condition}. ${reasons.join('; ')}`,
  );
};

const warnAboutUnchecked = (analysis: TaskAnalysis): Warning[] => {
  const unchecked = listUnchecked(analysis);
  return warnIfAny('PREVIEW_INCOMPLETE', unchecked, `Skep could not check ${formatNames(unchecked, 5)}`);
};

const warnAboutStops = ({ services }: TaskAnalysis): Warning[] => {
  const stopping = services.filter(({ staysDown }) => staysDown);
  const rest = stopping.slice(maxDetailed);
  return [
    ...stopping.slice(0, maxDetailed).map(({ serviceId, name, isCertain, reason }) => ({
      code: 'SERVICE_STOPS',
      message: `${name} ${isCertain ? 'stops and stays' : 'may stop and stay'} down: ${reason ?? 'no other active node matches it'}`,
      target: serviceId,
    })),
    ...warnIfAny('SERVICE_STOPS', rest, `${formatNames(getNames(rest))} also stay down`),
  ];
};

/** The codes of the warnings that `withEffectWarnings` derives from an analysis. */
export const derivedCodes: readonly string[] = ['SERVICE_STOPS', 'UNPLACEABLE', 'PREVIEW_INCOMPLETE'];

/** Adds the warnings about the effect to the other warnings of an action. */
export const withEffectWarnings = (others: readonly Warning[], effect: TaskEffect): Warning[] => {
  const { analysis, isTemporary, isVerified } = effect;
  const warnings = [...others, ...effect.warnings];
  if (analysis === null) return warnings;
  // These warnings of a service change give the cause for each node.
  const isExplained =
    isVerified && warnings.some(({ code }) => code === 'NO_NODE_FITS' || code === 'TOO_LITTLE_ROOM');
  return [
    ...warnings,
    ...(isExplained ? [] : warnAboutUnplaceable(analysis)),
    ...(isTemporary ? [] : warnAboutStops(analysis)),
    ...(isVerified ? [] : warnAboutUnchecked(analysis)),
  ];
};

/** Adds the numbers about tasks to those about managers. */
export const toImpact = (
  { analysis, standaloneContainers }: TaskEffect,
  managers: Impact | null,
): Impact | null => {
  if (analysis === null && standaloneContainers === undefined) return managers;
  return {
    ...(managers ?? noImpact),
    standaloneContainers: standaloneContainers ?? null,
    ...(analysis && {
      tasksMoving: analysis.services.reduce((sum, { tasksMoving }) => sum + tasksMoving, 0),
      servicesWithGap: getNames(analysis.services.filter(hasGap)),
      unplaceable: getNames(analysis.services.filter(isUnplaceable)),
      services: analysis.services,
      unchecked: listUnchecked(analysis),
    }),
  };
};
