// Turns the predicted effect of an action on tasks into the impact and the warnings of its operation.
import { formatNames } from '../platform/format-names.ts';
import type { Impact, Warning } from './operation.ts';
import type { ServiceImpact } from './service-impact.ts';

/** The services of which tasks stop or start, the worst first, and what could not be checked for any of them. */
export type TaskAnalysis = { services: ServiceImpact[]; unchecked: string[] };

export type TaskEffect = {
  /** Null if the services were not analyzed. */
  analysis: TaskAnalysis | null;
  /** What the analysis does not show. These replace derived warnings of the same code and target. */
  warnings: readonly Warning[];
  standaloneContainers?: number | null;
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
export const hasGap = ({ mode, minRunning }: ServiceImpact): boolean =>
  !mode.startsWith('GLOBAL') && minRunning === 0;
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
  return warnIfAny(
    'UNPLACEABLE',
    unplaceable,
    `not all tasks of ${formatNames(getNames(unplaceable))} can start elsewhere${condition}. ${reasons.join('; ')}`,
  );
};

const warnAboutUnchecked = (analysis: TaskAnalysis): Warning[] => {
  const unchecked = listUnchecked(analysis);
  return warnIfAny('PREVIEW_INCOMPLETE', unchecked, `Skep could not check ${formatNames(unchecked, 5)}`);
};

export const listEffectWarnings = ({ analysis, warnings }: TaskEffect): Warning[] => {
  const derived = analysis ? [...warnAboutUnplaceable(analysis), ...warnAboutUnchecked(analysis)] : [];
  const isReplaced = ({ code, target }: Warning): boolean =>
    warnings.some((other) => other.code === code && other.target === target);
  return [...warnings, ...derived.filter((warning) => !isReplaced(warning))];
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
