// Shows a deployment's plan: the changes to each service, network, secret and config, what it overwrites, and
// what would fail to start.

import { Fragment } from 'react';
import { formatFileKeys, toFileKey } from '../../../shared/activity/file-keys.ts';
import { type Change, toValueChanges } from '../../../shared/activity/value-changes.ts';
import type { PlanStackQuery, StackStepFieldsFragment } from '../../generated/documents.ts';
import { SubjectList } from '../ui/failure-text.tsx';
import { capitalize, formatEnum, formatNamesOrCount, plural } from '../ui/format.ts';
import { Hint } from '../ui/hint.tsx';
import { NextStepRow } from '../ui/next-steps.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { FieldDiff, ValueChanges } from '../versions/diff.tsx';

export type StackPlan = NonNullable<PlanStackQuery['planStack']>;
type Step = StackStepFieldsFragment;

const actionLabels = {
  CREATE: ['New', 'busy'],
  UPDATE: ['Changed', 'busy'],
  REMOVE: ['Removed', 'bad'],
  KEEP: ['Unchanged', 'quiet'],
} as const;

/** A longer plan starts with its steps folded. */
const maxOpenSteps = 5;

const describeTasks = ({ restarts, stops }: Step): string =>
  [
    restarts > stops && `Restarts ${plural(restarts - stops, 'task')}.`,
    stops > 0 && `Stops ${plural(stops, 'task')}.`,
    restarts === 0 && 'No running task is affected.',
  ]
    .filter(Boolean)
    .join(' ');

const StepDiff = ({ kind, changes }: { kind: Step['kind']; changes: readonly Change[] }) =>
  kind === 'SERVICE' ? (
    <ValueChanges
      changes={toValueChanges(changes).map((change) => ({ ...change, field: toFileKey(change.field) }))}
    />
  ) : (
    <FieldDiff changes={changes} />
  );

const StepView = ({
  step,
  isOpen,
  predictsTasks,
}: {
  step: Step;
  isOpen: boolean;
  predictsTasks: boolean;
}) => {
  const { kind, name, action, changes, note } = step;
  const [text, className] = actionLabels[action];
  return (
    <details className="open" open={isOpen} data-step={name} data-action={action}>
      <summary>
        <span>
          <b>{name}</b> {kind !== 'SERVICE' && <span className="quiet">{formatEnum(kind)}</span>}
        </span>
        <span className={className}>{text}</span>
      </summary>
      <div>
        <StepDiff kind={kind} changes={changes} />
        <p className="note">
          {note && `${capitalize(note)}. `}
          {predictsTasks && describeTasks(step)}
        </p>
      </div>
    </details>
  );
};

/** An unchanged service is listed if there is something to say about it, such as whether its job runs. */
const isListed = ({ action, note }: Step): boolean => action !== 'KEEP' || note !== null;

export const summarizeSteps = (steps: readonly Step[]): string =>
  (['CREATE', 'UPDATE', 'REMOVE'] as const)
    .map(
      (action) => [steps.filter((step) => step.action === action).length, actionLabels[action][0]] as const,
    )
    .flatMap(([count, label]) => (count > 0 ? [`${count} ${label.toLowerCase()}`] : []))
    .join(', ') || (steps.some(({ writes }) => writes) ? '' : 'No changes');

/** @param predictsTasks is false next to an impact, which says what happens to the tasks. */
export const PlanSteps = ({
  steps,
  predictsTasks = true,
}: {
  steps: readonly Step[];
  predictsTasks?: boolean;
}) => {
  const listed = steps.filter(isListed);
  const unchangedNames = steps.filter((step) => !isListed(step)).map(({ name }) => name);
  return (
    <>
      {listed.map((step) => (
        <StepView
          key={`${step.kind} ${step.name}`}
          step={step}
          predictsTasks={predictsTasks}
          isOpen={
            listed.length <= maxOpenSteps &&
            (step.changes.length > 0 || step.restarts > 0 || step.note !== null)
          }
        />
      ))}
      {unchangedNames.length > 0 && <p className="note">Unchanged: {unchangedNames.join(', ')}.</p>}
    </>
  );
};

/** The step above it has the values, so the warning only names the fields. */
const OverwriteWarning = ({ step: { name, action, overwrites } }: { step: Step }) => {
  const isWholeService = overwrites.some(({ path }) => path === 'Name');
  const verb = !isWholeService ? 'changed' : action === 'CREATE' ? 'removed' : 'created';
  return (
    <div className="warning" data-overwrites={name}>
      <b>
        {name} was {verb} outside the file
      </b>
      <p>
        Deploying reverts {isWholeService ? 'this' : <code>{formatFileKeys(overwrites)}</code>}. To keep the
        change, make it in the file too.
      </p>
    </div>
  );
};

const ClusterWarning = ({
  warning: { code, title, subjects, nextSteps },
}: {
  warning: StackPlan['clusterWarnings'][number];
}) => {
  // The list of subjects leaves out those that have only a name.
  const names = subjects.flatMap(({ name, detail, nextStep }) =>
    detail || nextStep || title.includes(name) ? [] : name,
  );
  return (
    <div className="warning" data-code={code}>
      <ServerText
        label="Warning"
        text={names.length > 0 ? `${title}: ${formatNamesOrCount(names, 'service')}` : title}
      />
      <SubjectList subjects={subjects} clusterId={undefined} />
      {nextSteps.map((step) => (
        <NextStepRow key={step.text} step={step} />
      ))}
    </div>
  );
};

/** @param hasSeveralFiles whether a line number needs the name of its file. */
export const StackPlanView = ({
  plan: { steps, warnings, clusterWarnings, refusalHint },
  hasSeveralFiles,
}: {
  plan: StackPlan;
  hasSeveralFiles: boolean;
}) => {
  const formatLine = (file: string | null, line: number | null): string =>
    line === null ? '' : `${hasSeveralFiles ? `${file}, line` : 'Line'} ${line}: `;
  return (
    <>
      <PlanSteps steps={steps} />
      {steps
        .filter(({ overwrites }) => overwrites.length > 0)
        .map((step) => (
          <OverwriteWarning key={step.name} step={step} />
        ))}
      {steps
        .filter(({ problems, waits }) => problems.length > 0 || waits)
        .map(({ kind, name, file, line, problems, waits }) => (
          <div key={`${kind} ${name}`} className="warning bad" role="alert">
            <b>{problems.length > 0 ? `${name} cannot be deployed` : `${name} will not start`}</b>
            <p>
              {formatLine(file, line)}
              {[...problems, waits ?? []].flat().map((text, index) => (
                <Fragment key={text}>
                  {index > 0 && '; '}
                  <ServerText text={text} />
                </Fragment>
              ))}
            </p>
          </div>
        ))}
      {refusalHint && (
        <div className="warning" data-hint>
          <b>What to do</b>
          <Hint text={refusalHint} />
        </div>
      )}
      {clusterWarnings
        .filter(({ code }) => code !== 'OVERWRITES_CHANGES')
        .map((warning) => (
          <ClusterWarning key={warning.message} warning={warning} />
        ))}
      {warnings.map(({ file, line, path, title, nextSteps }) => (
        <div key={`${file} ${line} ${path} ${title}`} className="warning">
          {formatLine(file, line)}
          {path && (
            <>
              <code>{path}</code>:
            </>
          )}{' '}
          <ServerText text={title} />
          {nextSteps
            .filter(({ flags }) => !flags)
            .map((step) => (
              <NextStepRow key={step.text} step={step} />
            ))}
        </div>
      ))}
    </>
  );
};
