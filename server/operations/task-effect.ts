// Turns the predicted effect of an action on tasks into the impact and the warnings of its operation.

import { formatNames } from '../../shared/format-names.ts';
import { maxSubjects } from '../../shared/max-subjects.ts';
import type { ServiceSpec } from '../../shared/service-spec.ts';
import { type FindingDetails, formatSubject, type Subject, serviceSubject } from '../platform/finding.ts';
import { type NextStep, nextStep, stepView } from '../platform/next-step.ts';
import { skep } from '../platform/steps/skep.ts';
import type { Impact, Warning } from './operation.ts';
import type { ServiceImpact } from './service-impact.ts';
import type { WarningCode } from './warning-codes.ts';

/** The services of which tasks stop or start, the worst first, and what could not be checked for any of them. */
export type TaskAnalysis = { services: ServiceImpact[]; unchecked: string[] };

type NodeRole = 'WORKER' | 'MANAGER';

/** What a request sets, for the rules that check the resulting state beside the predictions. */
export type RequestedState = {
  /** The requested nodes as they are afterwards. One that leaves the swarm counts as drained. */
  nodes?: readonly {
    id: string;
    role: NodeRole;
    observedRole: NodeRole;
    availability: 'ACTIVE' | 'PAUSE' | 'DRAIN';
    labels: Record<string, string>;
  }[];
  /** The hosts that join as active nodes. */
  joins?: readonly { hostId: string; role: NodeRole; labels: readonly { key: string; value: string }[] }[];
  /** The existing services that change. `spec` is null for a removal. */
  services?: readonly { id: string; spec: ServiceSpec | null; startsTasks: boolean }[];
  newServices?: readonly ServiceSpec[];
  /** The services that the request itself takes care of, such as by moving their data. */
  settledServiceIds?: readonly string[];
};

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
  /** The specs of the services could not be read, so the warnings lack the risks to data. */
  hasUnknownMounts?: boolean;
  /** Absent if nothing lasting is requested, as in a maintenance. */
  requested?: RequestedState;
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
const maxDetailed = 10;

export const getNames = (services: readonly Pick<ServiceImpact, 'name'>[]): string[] =>
  services.map(({ name }) => name).sort();
/** A service that is already down has no gap, because the change does not cause it. */
export const hasGap = ({ mode, fate, minRunning, tasksStopping }: ServiceImpact): boolean =>
  !mode.startsWith('GLOBAL') && fate !== 'UNAFFECTED' && tasksStopping > 0 && minRunning === 0;
export const isUnplaceable = ({ tasksUnplaced }: ServiceImpact): boolean => tasksUnplaced > 0;
export const listStoppedServices = ({ services }: TaskAnalysis): string[] =>
  getNames(services.filter(({ isStopped }) => isStopped));

/** For a risk that exists already, or that the request settles. */
export const withoutDataRisk = ({ dataRisk: _, ...warning }: Warning): Warning => warning;

export const warnIfAny = (
  code: WarningCode,
  items: readonly unknown[],
  message: string,
  details: FindingDetails = {},
): Warning[] => (items.length === 0 ? [] : [{ code, message, target: null, ...details }]);

/** Lists the services in the order of `getNames`, so that those which a message names are among them. */
export const listSubjects = <Service extends { name: string }>(
  services: readonly Service[],
  toSubject: (service: Service) => Subject,
): Subject[] =>
  [...services]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, maxSubjects)
    .map(toSubject);

/** Gives each of the first services a warning of its own, and the others one together. */
export const warnAboutEach = <Service extends { name: string }>(
  services: readonly Service[],
  warn: (service: Service) => Warning,
  restText: string,
): Warning[] => {
  const warnings = services.slice(0, maxDetailed).map(warn);
  const rest = services.slice(maxDetailed).sort((a, b) => (a.name < b.name ? -1 : 1));
  if (!warnings[0] || rest.length === 0) return warnings;
  const message = `${formatNames(rest.map(({ name }) => name))} ${restText}`;
  const subjects = rest.slice(0, maxSubjects).flatMap((service) => warn(service).subjects ?? []);
  const { code } = warnings[0];
  const atRisk = rest.find((service) => warn(service).dataRisk);
  const dataRisk = atRisk && warn(atRisk).dataRisk;
  return [...warnings, { code, message, target: null, subjects, ...(dataRisk && { dataRisk }) }];
};

/** Only a running service can be moved for certain, because its host may be gone otherwise. */
export const suggestPlacement = ({
  name,
  pinnedTo,
  runningBefore,
}: Pick<ServiceImpact, 'name' | 'pinnedTo'> & { runningBefore?: number }): NextStep => {
  if (!pinnedTo) return nextStep(`Let ${name} run on another node`, null, stepView('SERVICE_EDITOR', name));
  return runningBefore && pinnedTo.length === 1
    ? nextStep(`Move ${name} to another node, together with its data`, skep.moveService(name))
    : nextStep(
        `Copy or restore the data of ${name} on another host, then pin it there`,
        skep.pinService(name, ['HOST']),
      );
};

/** Several guards and warnings report a service that stays down. They describe it alike, so that clients show it once. */
export const describeStop = (service: ServiceImpact): { title: string; subjects: [Subject] } => {
  const { name, isCertain, reason } = service;
  const outcome = isCertain ? 'stops and stays down' : 'may stop and stay down';
  const detail = `${outcome}: ${reason ?? 'no other active node matches it'}`;
  return {
    title: `${name} ${outcome}`,
    subjects: [serviceSubject(service, detail, suggestPlacement(service))],
  };
};

/** Describes a service that has no task until its node returns from maintenance. */
const toWaitingSubject = (service: ServiceImpact): Subject =>
  serviceSubject(service, 'is down until its node is back');

/** @param isTemporary see `TaskEffect`. */
export const toUnplacedSubject = (service: ServiceImpact, isTemporary = false): Subject => {
  const { staysDown, isCertain, tasksUnplaced, reason } = service;
  if (staysDown) return isTemporary ? toWaitingSubject(service) : describeStop(service).subjects[0];
  const tasks = `${tasksUnplaced} ${tasksUnplaced === 1 ? 'task' : 'tasks'}`;
  const detail = `${isCertain ? 'has' : 'may have'} no node for ${tasks}${reason ? `: ${reason}` : ''}`;
  return serviceSubject(service, detail, isTemporary ? undefined : suggestPlacement(service));
};

/** Lists everything that could not be checked, each with its service. */
export const listUnchecked = ({ services, unchecked }: TaskAnalysis): string[] => [
  ...unchecked,
  ...services.flatMap(({ name, unchecked: items }) => items.map((item) => `${item} (${name})`)),
];

const warnAboutUnplaceable = ({ services }: TaskAnalysis, isTemporary = false): Warning[] => {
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
    {
      title: `not all tasks of ${formatNames(getNames(unplaceable), 3)} can start${place}`,
      subjects: listSubjects(unplaceable, (service) => toUnplacedSubject(service, isTemporary)),
    },
  );
};

const warnAboutUnchecked = (analysis: TaskAnalysis): Warning[] => {
  const unchecked = listUnchecked(analysis);
  return warnIfAny('PREVIEW_INCOMPLETE', unchecked, `Skep could not check ${formatNames(unchecked, 5)}`, {
    nextSteps: [
      nextStep(
        'Check it yourself: an agent may be offline or outdated, or lack access. One in a container cannot see host folders',
      ),
    ],
  });
};

const warnAboutStop = (service: ServiceImpact): Warning => {
  const details = describeStop(service);
  const message = formatSubject(details.subjects[0]);
  return { code: 'SERVICE_STOPS', message, target: service.serviceId, ...details };
};

export const warnAboutStops = ({ services }: TaskAnalysis): Warning[] =>
  warnAboutEach(
    services.filter(({ staysDown }) => staysDown),
    warnAboutStop,
    'also stay down',
  );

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
    ...(isExplained ? [] : warnAboutUnplaceable(analysis, isTemporary)),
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
      stoppedServices: listStoppedServices(analysis),
      services: analysis.services,
      unchecked: listUnchecked(analysis),
    }),
  };
};
