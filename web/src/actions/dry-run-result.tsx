// Shows the result of an action's dry run: impact figures, affected services, warnings, and guards that can
// be overridden.

import { requiresConfirmation } from '../../../shared/confirmation.ts';
import type { Guard } from '../../generated/documents.ts';
import { ImpactTable } from '../impact/impact-table.tsx';
import type { LiveOperation } from '../live/store.ts';
import { FailureText } from '../ui/failure-text.tsx';
import { Checkbox } from '../ui/field.tsx';
import { plural } from '../ui/format.ts';
import { labelMessage } from '../ui/label-message.ts';

type Impact = NonNullable<LiveOperation['impact']>;
type Figure = { value: string | number; text: string; isBad?: boolean };

const formatChange = (before: number | null, after: number | null): string =>
  before === after ? String(after) : `${Math.max(0, before ?? 0)} → ${Math.max(0, after ?? 0)}`;

/** Returns at most three figures, the most important first. */
const getFigures = (impact: Impact): Figure[] => {
  const { managersBefore, managersAfter, toleratesBefore, toleratesAfter } = impact;
  const { tasksMoving, servicesWithGap: interrupted, unplaceable } = impact;
  const figures: (Figure | false)[] = [
    managersBefore !== managersAfter && {
      value: formatChange(managersBefore, managersAfter),
      text: 'managers',
    },
    toleratesBefore !== toleratesAfter && {
      value: formatChange(toleratesBefore, toleratesAfter),
      text: 'manager failures tolerated',
      isBad: (toleratesAfter ?? 1) <= 0,
    },
    Boolean(unplaceable?.length) && {
      value: unplaceable?.length ?? 0,
      text: unplaceable?.length === 1 ? 'service fits nowhere else' : 'services fit nowhere else',
      isBad: true,
    },
    tasksMoving !== null && { value: tasksMoving, text: tasksMoving === 1 ? 'task moves' : 'tasks move' },
    interrupted != null && {
      value: interrupted.length,
      text: interrupted.length === 1 ? 'service is interrupted' : 'services are interrupted',
    },
  ];
  return figures.filter((figure) => figure !== false).slice(0, 3);
};

const ImpactDetails = ({ impact }: { impact: Impact }) => {
  const { standaloneContainers } = impact;
  return (
    <>
      <ImpactTable impact={impact} />
      {standaloneContainers ? (
        <p className="small quiet">
          {plural(standaloneContainers, 'container')} outside the swarm{' '}
          {standaloneContainers === 1 ? 'stays' : 'stay'}.
        </p>
      ) : null}
    </>
  );
};

export const DryRunResult = ({
  dryRun,
  overridden,
  onOverride,
}: {
  /** The operation that the dry run returned. */
  dryRun: LiveOperation;
  overridden: readonly Guard[];
  onOverride: (guards: Guard[]) => void;
}) => {
  const { impact, warnings, guards, state, failure, targets } = dryRun;
  const figures = impact ? getFigures(impact) : [];
  const targetErrors = targets.flatMap(({ name, failure: targetFailure }) =>
    targetFailure && targetFailure.message !== failure?.message ? [`${name}: ${targetFailure.message}`] : [],
  );
  return (
    <>
      {/* Refusals come first, because the impact can be longer than the window. */}
      {guards.map(({ guard, message }) => (
        <div key={guard} className="warning bad" data-code={guard}>
          <b>{labelMessage('Warning', message)}</b>
          <Checkbox
            label={guard === 'MANAGER_OUTAGE' ? 'Accept the outage' : 'Do it anyway'}
            text="The audit log will show that you overrode this warning."
            isOn={overridden.includes(guard)}
            onChange={(isOn) =>
              onOverride(isOn ? [...overridden, guard] : overridden.filter((other) => other !== guard))
            }
          />
        </div>
      ))}
      {state !== 'SUCCEEDED' && guards.length === 0 && (
        <div className="warning bad" role="alert" data-code={failure?.code}>
          <FailureText message={failure?.message ?? 'This is not possible now.'} hint={failure?.hint} />
          {targetErrors.map((line) => line && <p key={line}>{line}</p>)}
        </div>
      )}
      {figures.length > 0 && (
        <div className="cost">
          {figures.map(({ value, text, isBad }) => (
            <div key={text}>
              <b className={isBad ? 'bad' : undefined}>{value}</b>
              {text}
            </div>
          ))}
        </div>
      )}
      {impact && <ImpactDetails impact={impact} />}
      {warnings.map(({ code, message, target }) => (
        <div
          key={`${code} ${target} ${message}`}
          className={requiresConfirmation({ code }) ? 'warning bad' : 'warning'}
          data-code={code}
        >
          {labelMessage('Warning', message)}
        </div>
      ))}
    </>
  );
};
