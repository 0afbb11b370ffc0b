// Shows a fleet document's plan: its steps in order, the differences that cannot be fixed, and the objects
// that it does not declare.

import { describeAction } from '../../../shared/activity/verbs.ts';
import { isPermission } from '../../../shared/permissions.ts';
import type { PlanFleetQuery } from '../../generated/documents.ts';
import { usePermission } from '../session/viewer.tsx';
import { capitalize, formatEnum, plural } from '../ui/format.ts';
import { Mark } from '../ui/state.tsx';
import { FleetDifferences } from './differences.tsx';

export type FleetPlan = NonNullable<PlanFleetQuery['planFleet']>;

export const describePlanStep = ({ mutation, kind, name }: FleetPlan['steps'][number]): string =>
  capitalize(describeAction(mutation, [{ kind, name }], 'base'));

export const FleetPlanView = ({ plan }: { plan: FleetPlan }) => {
  const { inSync, steps, differences, undeclared, skippedLineHosts } = plan;
  const checkPermission = usePermission();
  const findPermissionError = ({ permission, additionalPermissions }: FleetPlan['steps'][number]) =>
    [permission, ...additionalPermissions]
      .filter(isPermission)
      .map((name) => checkPermission(name))
      .find(Boolean);
  const unchangeable = differences.filter(({ changeable }) => !changeable);
  const skipped = differences.filter(({ isSkipped, path }) => isSkipped && path !== 'namedBy');
  const kinds = [...new Set(undeclared.map(({ kind }) => kind))];
  return (
    <div className="group" data-in-sync={inSync}>
      {inSync && (
        <div className="check">
          <Mark is="done" />
          <span>The cluster matches this document. There is nothing to do.</span>
        </div>
      )}
      {unchangeable.length > 0 && (
        <div className="warning bad">
          <b>{plural(unchangeable.length, 'difference')} that Skep cannot fix</b>
          <p>
            Docker cannot change an existing network or the mode of a service. Remove these objects, and apply
            the document again.
          </p>
          <FleetDifferences differences={unchangeable} label="Differences that Skep cannot fix" />
        </div>
      )}
      {skipped.length > 0 && (
        <div className="warning">
          <b>{plural(skipped.length, 'difference')} that Skep skips</b>
          <p>
            {skipped.some(({ actual }) => actual !== 'COPIED') &&
              'Some hosts do not answer. Start them, or decommission them if they are gone. '}
            {skipped.some(({ actual }) => actual === 'COPIED') &&
              'Several hosts run the same node. Its problem says how to take the clone out.'}
          </p>
          <FleetDifferences differences={skipped} label="Differences that Skep skips" />
        </div>
      )}
      {skippedLineHosts.length > 0 && (
        <div className="warning">
          <b>{plural(skippedLineHosts.length, 'host')} that Skep skips</b>
          <p>
            A machine that joins by an install command can choose its name and engine labels. To manage one,
            check it, then give it a <code>host</code> entry with its id:{' '}
            {skippedLineHosts.map(({ hostId, name }) => `${name} (${hostId})`).join(', ')}.
          </p>
        </div>
      )}
      {steps.map((step) => (
        <details key={step.key} className="open" data-step={step.key}>
          <summary>
            <b>{describePlanStep(step)}</b>
            <span className={findPermissionError(step) ? 'bad' : 'quiet'}>
              {findPermissionError(step) ?? plural(step.differences.length, 'difference')}
            </span>
          </summary>
          <div>
            <FleetDifferences differences={step.differences} label={describePlanStep(step)} />
          </div>
        </details>
      ))}
      {undeclared.length > 0 && (
        <p className="small quiet">
          Not in the document, and left as they are:{' '}
          {kinds
            .map((kind) => {
              const names = undeclared.filter((item) => item.kind === kind).map(({ name }) => name);
              return `${plural(names.length, formatEnum(kind))} (${names.join(', ')})`;
            })
            .join('; ')}
          .
        </p>
      )}
    </div>
  );
};
