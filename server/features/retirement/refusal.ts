// The refusal of a decommission that would leave data behind which its caller has not named.

import { groupBy } from '../../../shared/group-by.ts';
import { maxSubjects } from '../../../shared/max-subjects.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { Failure } from '../../platform/failure.ts';
import { formatSubject, serviceSubject } from '../../platform/finding.ts';
import { formatNames } from '../../platform/format-names.ts';
import { type NextStep, nextStep, repeatStep } from '../../platform/next-step.ts';
import { suggestUnpin } from '../../swarm/services/pins/next-steps.ts';
import type { MovePlanning } from '../move/plan.ts';
import type { NeededData } from './needed-data.ts';

/** The steps of one service can be a whole recipe, so several services only get a pointer to theirs. */
const listRemedies = (refusals: MovePlanning['refusals']): NextStep[] => {
  const [only] = refusals.length === 1 ? refusals : [];
  if (only)
    return [...(only.failure.details.nextSteps ?? (only.failure.hint ? [nextStep(only.failure.hint)] : []))];
  return refusals
    .filter(({ failure }) => failure.hint !== null)
    .slice(0, maxSubjects)
    .map(({ name }) => nextStep(`See how to move ${name}`, sh`skep service move ${name} --dry-run`));
};

/** The title of NOT_MOVABLE only says that a service cannot move. Its subjects say why. */
const describeCause = ({ code, message, details: { subjects = [] } }: Failure): string =>
  code === 'NOT_MOVABLE' && subjects.length > 0 ? subjects.map(formatSubject).join('; ') : message;

export const createStayingDataFailure = (
  staying: readonly NeededData[],
  refusals: MovePlanning['refusals'],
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
      serviceId === null ? 'the service was removed' : failure ? describeCause(failure) : withoutRefusal;
    const places = formatNames(
      data.map(({ description }) => description),
      3,
    );
    return serviceSubject({ serviceId, name }, `would leave the ${places} behind: ${cause}`);
  });
  const title = `Skep cannot move the data of ${formatNames(names, 3)}`;
  const unpinSteps = names
    .filter(isPinned)
    .slice(0, maxSubjects)
    .map((name) => suggestUnpin(`To leave the data of ${name}, unpin it first`, name));
  const leave = repeatStep(
    `If ${formatNames(names, 3)} can do without this data, leave it`,
    names.map((name) => sh`--leave-data ${name}`).join(' '),
  );
  return new Failure(
    'NOT_MOVABLE',
    `${title}. ${subjects.map(formatSubject).join('. ')}`,
    `move the data yourself, or use leaveData: [${names.join(', ')}]`,
    {
      title,
      subjects,
      nextSteps: [...listRemedies(refusals.filter(({ name }) => names.includes(name))), ...unpinSteps, leave],
    },
  );
};
