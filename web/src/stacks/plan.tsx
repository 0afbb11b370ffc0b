// Shows a deployment's plan: the changes to each service, network, secret and config, and what would fail to
// start.
import type { PlanStackQuery } from '../../generated/documents.ts';
import { formatEnum, formatJsonValue, plural } from '../ui/format.ts';

export type StackPlan = NonNullable<PlanStackQuery['planStack']>;
type Step = StackPlan['steps'][number];

const actionLabels = {
  CREATE: ['New', 'busy'],
  UPDATE: ['Changed', 'busy'],
  REMOVE: ['Removed', 'bad'],
  KEEP: ['Unchanged', 'quiet'],
} as const;

const StepDiff = ({ changes }: { changes: Step['changes'] }) => (
  <pre className="diff">
    {changes.flatMap(({ path, old, new: next }) => [
      old !== null && <span key={`- ${path}`} className="old">{`- ${path}: ${formatJsonValue(old)}`}</span>,
      next !== null && <span key={`+ ${path}`} className="new">{`+ ${path}: ${formatJsonValue(next)}`}</span>,
    ])}
  </pre>
);

const StepView = ({ step }: { step: Step }) => {
  const { kind, name, action, changes, restarts, waits, problems } = step;
  const [text, className] = actionLabels[action];
  return (
    <details className="open" data-step={name} data-action={action}>
      <summary>
        <span>
          <b>{name}</b> {kind !== 'SERVICE' && <span className="quiet">{formatEnum(kind)}</span>}
        </span>
        <span className={className}>{text}</span>
      </summary>
      <div>
        {changes.length > 0 && action === 'UPDATE' && <StepDiff changes={changes} />}
        <p className="note">
          {restarts > 0
            ? `${plural(restarts, 'running task')} ${restarts === 1 ? 'is' : 'are'} replaced or ended.`
            : 'No running task is touched.'}
        </p>
        {[...problems, ...(waits ? [waits] : [])].map((problem) => (
          <p key={problem} className="bad">
            {problem}
          </p>
        ))}
      </div>
    </details>
  );
};

export const StackPlanView = ({ plan: { steps, warnings } }: { plan: StackPlan }) => {
  const changed = steps.filter(({ action }) => action !== 'KEEP');
  const unchangedNames = steps.filter(({ action }) => action === 'KEEP').map(({ name }) => name);
  const blocked = steps.filter(({ problems, waits }) => problems.length > 0 || waits);
  return (
    <>
      {changed.map((step) => (
        <StepView key={`${step.kind} ${step.name}`} step={step} />
      ))}
      {unchangedNames.length > 0 && <p className="note">Unchanged: {unchangedNames.join(', ')}.</p>}
      {blocked.map(({ name, line, problems, waits }) => (
        <div key={name} className="warning bad" role="alert">
          <b>{problems.length > 0 ? `${name} cannot be deployed` : `${name} will not start`}</b>
          <p>
            {line && `Line ${line}: `}
            {[...problems, waits].filter(Boolean).join('; ')}
          </p>
        </div>
      ))}
      {warnings.map(({ file, line, path, message }) => (
        <div key={`${file} ${line} ${path} ${message}`} className="warning">
          Line {line}: {path && <code>{path}</code>} {message}
        </div>
      ))}
    </>
  );
};
