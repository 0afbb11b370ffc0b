// The refusal of a decommission that would leave data behind which its caller has not named.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { maxSubjects } from '../../../../shared/max-subjects.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { Failure } from '../../../platform/failure.ts';
import { formatSubject, serviceSubject } from '../../../platform/finding.ts';
import {
  formatNextStep,
  mutationStep,
  type NextStep,
  nextStep,
  repeatStep,
} from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { replaceConstraintsStep } from '../../storage/move/host-constraints.ts';
import type { MovePlanning } from '../../storage/move/plan.ts';
import type { NeededData } from './needed-data.ts';

const listOwnSteps = ({ details, hint }: Failure): readonly NextStep[] =>
  details.nextSteps ?? (hint ? [nextStep(hint)] : []);

/**
 * An obstacle that can be removed comes first. The steps for a service that Skep cannot move can be a whole recipe, so
 * several services only get a pointer to theirs.
 */
const listRemedies = (refusals: MovePlanning['refusals']): NextStep[] => {
  const withSteps = refusals.filter(({ failure }) => failure.hint !== null).slice(0, maxSubjects);
  const unmovable = withSteps.filter(({ failure }) => refusals.length > 1 && failure.code === 'NOT_MOVABLE');
  const steps = withSteps
    .filter((refusal) => !unmovable.includes(refusal))
    .flatMap(({ failure }) => listOwnSteps(failure));
  return [
    ...new Map(steps.map((step) => [formatNextStep(step), step])).values(),
    ...unmovable.map(({ name }) =>
      nextStep(`See how to move ${name}`, skep.moveService(name, { 'dry-run': true })),
    ),
  ];
};

const listLeaveSteps = (names: readonly string[], isPinned: (serviceName: string) => boolean): NextStep[] => {
  if (names.length === 0) return [];
  return [
    ...names
      .filter(isPinned)
      .slice(0, maxSubjects)
      .map((name) => mutationStep(`To leave the data of ${name}, unpin it first`, skep.unpinService(name))),
    repeatStep(
      `If ${formatNames(names, 3)} can do without this data, leave it`,
      names.map((name) => sh`--leave-data ${name}`).join(' '),
    ),
  ];
};

/** The title of NOT_MOVABLE only says that a service cannot move. Its subjects say why. */
const describeCause = ({ code, message, details: { subjects = [] } }: Failure): string =>
  code === 'NOT_MOVABLE' && subjects.length > 0 ? subjects.map(formatSubject).join('; ') : message;

const isTie = ({ details }: Failure): boolean =>
  details.nextSteps?.some(({ flags }) => flags === replaceConstraintsStep.flags) ?? false;

/** The first refusal of a group names the constraints of all its services. */
const describeRefusal = (name: string, failure: Failure, refusals: MovePlanning['refusals']): string => {
  const first = refusals.find(
    (other) =>
      isTie(other.failure) && other.failure.details.subjects?.some((subject) => subject.name === name),
  );
  return first && first.name !== name && isTie(failure)
    ? `it moves together with ${first.name}`
    : describeCause(failure);
};

export const createStayingDataFailure = (
  staying: readonly NeededData[],
  { moves, refusals }: Pick<MovePlanning, 'moves' | 'refusals'>,
  isPinned: (serviceName: string) => boolean,
  withoutRefusal = 'it does not run on this data',
): Failure => {
  const byService = [...groupBy(staying, ({ serviceName }) => serviceName)].sort(([a], [b]) =>
    a < b ? -1 : 1,
  );
  const names = byService.map(([name]) => name);
  const subjects = byService.slice(0, maxSubjects).map(([name, data]) => {
    const serviceId = data[0]?.serviceId ?? null;
    const failure = refusals.find((refusal) => refusal.serviceId === serviceId)?.failure;
    const cause =
      serviceId === null
        ? 'the service was removed'
        : failure
          ? describeRefusal(name, failure, refusals)
          : withoutRefusal;
    const places = formatNames(
      data.map(({ description }) => description),
      3,
    );
    // The refusal of a move can end with the same list of data.
    const briefCause = cause.endsWith(`: ${places}`) ? cause.slice(0, -`: ${places}`.length) : cause;
    return serviceSubject({ serviceId, name }, `would leave the ${places} behind: ${briefCause}`);
  });
  const title = `Skep cannot move the data of ${formatNames(names, 3)}`;
  // Leaving the data of these services would also give up the volumes that can move.
  const movable = names.filter((name) =>
    moves.some(
      ({ services, volumes }) => volumes.length > 0 && services.some((service) => service.name === name),
    ),
  );
  // Data that only waits for the permission of a host is not offered to be left.
  const leavable = names.filter(
    (name) =>
      !movable.includes(name) &&
      !refusals.some((refusal) => refusal.name === name && refusal.failure.code === 'NOT_ALLOWED'),
  );
  const remedies = [
    ...movable
      .slice(0, maxSubjects)
      .map((name) =>
        nextStep(
          `Move ${name} with its current data first, then repeat this command`,
          skep.moveService(name),
        ),
      ),
    ...listRemedies(refusals.filter(({ name }) => names.includes(name))),
  ];
  const isTied = refusals.some(({ failure }) => isTie(failure));
  return new Failure(
    'NOT_MOVABLE',
    `${title}. ${subjects.map(formatSubject).join('. ')}`,
    leavable.length > 0
      ? `${isTied ? 'use replaceConstraints, ' : ''}move the data yourself, or use leaveData: [${leavable.join(', ')}]`
      : remedies.map(formatNextStep).join('\n'),
    { title, subjects, nextSteps: [...remedies, ...listLeaveSteps(leavable, isPinned)] },
  );
};
