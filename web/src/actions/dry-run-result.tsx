// Shows the result of an action's dry run: the safe way, a summary, one row for each service, and other warnings.

import { ImpactTable } from '../impact/impact-table.tsx';
import { summarizeImpact } from '../impact/summarize-impact.ts';
import type { LiveOperation } from '../live/store.ts';
import { listPlannedMoves } from '../local-data/planned-moves.ts';
import { Button } from '../ui/button.tsx';
import { FailureText } from '../ui/failure-text.tsx';
import type { FindingStep } from '../ui/finding.ts';
import { NextStepRow } from '../ui/next-steps.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { listOtherFailedTargets } from './failed-targets.ts';
import { FindingList } from './finding-list.tsx';
import { groupFindings, listFindings, losesFaultTolerance } from './group-findings.ts';
import { MinorEffects, splitEffects } from './minor-effects.tsx';
import { RemedyButton, type RemedyProps } from './remedy-button.tsx';

/** A safer alternative that achieves the same goal. */
export type SaferAlternative = {
  title: string;
  text: string;
  button: string;
  onChoose: () => void;
  /** Makes it the main button. */
  isPreferred?: boolean;
  disabledReason?: string | null;
  /** Selects the suggestion of the server whose place it takes. */
  replaces?: (step: FindingStep) => boolean;
};

export const Alternative = ({
  title,
  text,
  button,
  onChoose,
  isPreferred,
  disabledReason,
}: SaferAlternative) => (
  <div className="next-step">
    <span>
      <b>{title}</b>
      <br />
      <span className="quiet">{text}</span>
    </span>
    <Button variant={isPreferred ? 'main' : undefined} disabledReason={disabledReason} onClick={onChoose}>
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
  const moves = state === 'SUCCEEDED' || guards.length > 0 ? listPlannedMoves(dryRun) : [];
  const { main, minor } = splitEffects(
    { services: impact?.services ?? [], findings: listFindings(dryRun) },
    moves.length > 0,
  );
  const { services, general, safeSteps } = groupFindings(main.findings);
  const otherSteps = alternative?.replaces ? [] : safeSteps;
  const summary =
    impact &&
    summarizeImpact(impact, {
      foldedServices: minor?.services.map(({ name }) => name) ?? null,
      showsTolerance: !losesFaultTolerance(main.findings),
    });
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
              {name}: <ServerText text={targetFailure?.title ?? ''} />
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
        impact={main}
        findings={services}
        moves={moves}
        isBrief={minor !== null}
        isDataListed={general.some(({ code }) => code === 'DATA_STAYS')}
        renderRemedy={(findings) =>
          findings.remedies[0] &&
          !alternative?.replaces?.(findings.remedies[0]) && (
            <RemedyButton findings={findings} clusterId={cluster?.id} {...remedyProps} />
          )
        }
      />
      <FindingList findings={general} clusterId={cluster?.id} />
      {minor && <MinorEffects effects={minor} clusterId={cluster?.id} />}
    </>
  );
};
