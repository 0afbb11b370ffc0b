// Shows the result of an action's dry run: the safe way, a summary, one row for each service, and other warnings.
import { ImpactTable } from '../impact/impact-table.tsx';
import { summarizeImpact } from '../impact/summarize-impact.ts';
import type { LiveOperation } from '../live/store.ts';
import { Button } from '../ui/button.tsx';
import { FailureText } from '../ui/failure-text.tsx';
import { NextStepRow } from '../ui/next-steps.tsx';
import { listOtherFailedTargets } from './failed-targets.ts';
import { FindingList } from './finding-list.tsx';
import { groupFindings, listFindings, losesFaultTolerance } from './group-findings.ts';
import { RemedyButton, type RemedyProps } from './remedy-button.tsx';

/** A safer alternative that achieves the same goal. */
export type SaferAlternative = {
  title: string;
  text: string;
  button: string;
  onChoose: () => void;
  /** Makes it the main button. */
  isPreferred?: boolean;
  /** Takes the place of the server's suggestion of this mutation, with this label in the row of a service. */
  replaces?: { mutation: string; label: string };
};

const Alternative = ({ title, text, button, onChoose, isPreferred }: SaferAlternative) => (
  <div className="next-step">
    <span>
      <b>{title}</b>
      <br />
      <span className="quiet">{text}</span>
    </span>
    <Button variant={isPreferred ? 'main' : undefined} onClick={onChoose}>
      {button}
    </Button>
  </div>
);

export const DryRunResult = ({
  dryRun,
  alternative,
  remedyProps,
}: {
  /** The operation that the dry run returned. */
  dryRun: LiveOperation;
  alternative: SaferAlternative | null;
  /** Lets the dialog return and check again after the remedy for one service. */
  remedyProps: RemedyProps;
}) => {
  const { impact, guards, state, failure, cluster } = dryRun;
  const allFindings = listFindings(dryRun);
  const { services, general, safeSteps } = groupFindings(allFindings);
  const otherSteps = alternative?.replaces ? [] : safeSteps;
  const summary = impact && summarizeImpact(impact, { showsTolerance: !losesFaultTolerance(allFindings) });
  return (
    <>
      {state !== 'SUCCEEDED' && guards.length === 0 && (
        <div className="warning bad" role="alert" data-code={failure?.code}>
          <FailureText
            failure={failure ?? { message: 'This is not possible now.' }}
            clusterId={cluster?.id}
          />
          {listOtherFailedTargets(dryRun).map(({ id, name, failure: targetFailure }) => (
            <p key={`${id} ${name}`}>
              {name}: {targetFailure?.title}
            </p>
          ))}
        </div>
      )}
      {(alternative || otherSteps.length > 0) && (
        <div className="safe-ways">
          {otherSteps.length > 0 && <b>The safe way</b>}
          {otherSteps.map((step) => (
            <NextStepRow key={step.text} step={step} clusterId={cluster?.id} />
          ))}
          {alternative && <Alternative {...alternative} />}
        </div>
      )}
      {summary && <p className="impact-summary">{summary}</p>}
      <ImpactTable
        impact={impact}
        findings={services}
        renderRemedy={(findings) =>
          alternative?.replaces && findings.remedies[0]?.mutation?.name === alternative.replaces.mutation ? (
            <Button onClick={alternative.onChoose}>{alternative.replaces.label}</Button>
          ) : (
            <RemedyButton findings={findings} clusterId={cluster?.id} {...remedyProps} />
          )
        }
      />
      <FindingList findings={general} clusterId={cluster?.id} />
    </>
  );
};
