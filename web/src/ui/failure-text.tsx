// Shows a failure: its cause, one line for each subject, and what to do.

import type { Finding, FindingSubject } from './finding.ts';
import { formatNamesOrCount } from './format.ts';
import { Hint } from './hint.tsx';
import { NextStepRow } from './next-steps.tsx';
import { ServerText } from './server-text.tsx';

type Props = {
  failure: Finding & { code?: string; hint?: string | null };
  clusterId?: string | undefined;
  /** Precedes the cause, which is otherwise the heading itself. */
  heading?: string | undefined;
};

export const SubjectList = ({
  subjects,
  clusterId,
}: {
  subjects: readonly FindingSubject[];
  clusterId: string | undefined;
}) => {
  const listed = subjects.filter(({ detail, nextStep }) => detail ?? nextStep);
  return (
    listed.length > 0 && (
      <ul className="subjects">
        {listed.map((subject) => (
          <li key={`${subject.kind} ${subject.name} ${subject.detail}`}>
            <strong>{subject.name}</strong> {subject.detail}
            {subject.nextStep && (
              <NextStepRow step={subject.nextStep} subject={subject} clusterId={clusterId} />
            )}
          </li>
        ))}
      </ul>
    )
  );
};

export const FailureText = ({ failure, clusterId, heading }: Props) => {
  const { code, message, title = message, subjects = [], nextSteps = [], hint } = failure;
  // Several lines are a list, such as the errors of a stack file.
  const [cause = '', ...lines] = title.split('\n').filter(Boolean);
  // The subjects of a partial failure are its failed targets. Those without a detail failed for the first cause.
  const failedNames = code === 'PARTIAL' ? subjects.flatMap(({ name, detail }) => (detail ? [] : name)) : [];
  return (
    <>
      <b>{heading ?? <ServerText label="Error" text={cause} />}</b>
      {heading && (
        <div>
          <ServerText label="Cause" text={cause} />
        </div>
      )}
      {lines.length > 0 && <p className="failure-details">{lines.join('\n')}</p>}
      {failedNames.length > 0 && <p>Failed: {formatNamesOrCount(failedNames, 'object', 8)}.</p>}
      <SubjectList subjects={subjects} clusterId={clusterId} />
      {nextSteps.length === 0 && <Hint text={hint} />}
      {nextSteps.map((step) => (
        <NextStepRow key={step.text} step={step} clusterId={clusterId} />
      ))}
    </>
  );
};
