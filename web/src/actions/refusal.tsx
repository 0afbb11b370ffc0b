// Says that Skep refuses a change, and why.

import type { LiveOperation } from '../live/store.ts';
import { FailureText, SubjectList } from '../ui/failure-text.tsx';
import { NextStepRow } from '../ui/next-steps.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { isOverridable } from './action.ts';
import { listOtherFailedTargets } from './failed-targets.ts';
import { type CodedFinding, groupFindings, listFindings } from './group-findings.ts';
import { listRefusalCauses } from './refusal-causes.ts';

type Props = { operation: LiveOperation };

/** Shows what neither the row of a service nor the safe way says about a failed safety check. */
const GuardDetails = ({ guard, clusterId }: { guard: CodedFinding; clusterId: string | undefined }) => {
  const subjects = <SubjectList subjects={guard.subjects} clusterId={clusterId} />;
  const hasSteps = guard.nextSteps.length > 0 || guard.subjects.some(({ nextStep }) => nextStep);
  if (!hasSteps && !(guard.isFolded && guard.subjects.some(({ detail }) => detail))) return subjects;
  // Further steps can give something up, so they must not be offered ahead of the safe way.
  return (
    <details className="past">
      <summary>Details</summary>
      {subjects}
      {guard.nextSteps.map((step) => (
        <NextStepRow key={step.text} step={step} clusterId={clusterId} />
      ))}
    </details>
  );
};

const GuardRefusal = ({ operation }: Props) => {
  const findings = listFindings(operation);
  const causes = listRefusalCauses(findings.filter(({ isGuard }) => isGuard));
  const general = groupFindings(findings).general.filter(({ isGuard }) => isGuard);
  const renderCause = (cause: string) => <ServerText text={cause} />;
  const findCode = (cause: string | undefined) => general.find(({ title }) => title === cause)?.code;
  return (
    <div className="warning bad refusal" role="alert">
      {causes.length === 1 ? (
        <b data-code={findCode(causes[0])}>Skep refuses this because {renderCause(causes[0] ?? '')}.</b>
      ) : (
        <>
          <b>Skep refuses this because:</b>
          <ul className="causes">
            {causes.map((cause) => (
              <li key={cause} data-code={findCode(cause)}>
                {renderCause(cause)}
              </li>
            ))}
          </ul>
        </>
      )}
      {general.map((guard) => (
        <GuardDetails
          key={`${guard.code} ${guard.message}`}
          guard={guard}
          clusterId={operation.cluster?.id}
        />
      ))}
    </div>
  );
};

/** Renders nothing for a dry run that succeeded. */
export const Refusal = ({ operation }: Props) => {
  const { state, failure, cluster } = operation;
  if (state === 'SUCCEEDED') return null;
  if (isOverridable(operation)) return <GuardRefusal operation={operation} />;
  return (
    <div className="warning bad refusal" role="alert" data-code={failure?.code}>
      <FailureText
        heading={state === 'REFUSED' ? 'Skep refuses this.' : undefined}
        failure={failure ?? { message: 'This is not possible now.' }}
        clusterId={cluster?.id}
      />
      {listOtherFailedTargets(operation).map(({ id, name, failure: targetFailure }) => (
        <p key={`${id} ${name}`}>
          {name}: <ServerText text={targetFailure?.title ?? ''} />
        </p>
      ))}
    </div>
  );
};
