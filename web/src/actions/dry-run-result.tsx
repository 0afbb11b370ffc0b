// Shows the result of an action's dry run: the safe way, and a summary, one row for each service, and other warnings.

import { ImpactTable } from '../impact/impact-table.tsx';
import { summarizeImpact } from '../impact/summarize-impact.ts';
import type { LiveOperation } from '../live/store.ts';
import { listPlannedMoves } from '../local-data/planned-moves.ts';
import { Button } from '../ui/button.tsx';
import { canRunStep, type FindingStep } from '../ui/finding.ts';
import { NextStepRow } from '../ui/next-steps.tsx';
import { isOverridable } from './action.ts';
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

export const SafeWays = ({
  dryRun,
  alternative,
}: {
  dryRun: LiveOperation;
  alternative: SaferAlternative | null;
}) => {
  const steps = alternative?.replaces ? [] : groupFindings(listFindings(dryRun)).safeSteps;
  // After a refusal, the first safe action is the main button of the dialog.
  const isRefused = dryRun.state === 'REFUSED';
  const mainStep = isRefused && !alternative?.isPreferred ? steps.find(canRunStep) : undefined;
  return (
    (alternative || steps.length > 0) && (
      <div className="safe-ways">
        {steps.length > 0 && <b>The safe way</b>}
        {steps.map((step) => (
          <NextStepRow
            key={step.text}
            step={step}
            clusterId={dryRun.cluster?.id}
            variant={step === mainStep ? 'main' : undefined}
          />
        ))}
        {alternative && <Alternative isPreferred={isRefused && !mainStep} {...alternative} />}
      </div>
    )
  );
};

export const DryRunResult = ({
  dryRun,
  alternative,
  remedyProps,
  listsGuards = false,
}: {
  /** The operation that the dry run returned. */
  dryRun: LiveOperation;
  alternative: SaferAlternative | null;
  /** Lets the dialog return and check again after the remedy for one service. */
  remedyProps: RemedyProps;
  /** Also lists the failed safety checks, for a dialog whose refusal omits their subjects. */
  listsGuards?: boolean;
}) => {
  const { impact, guards, state, cluster } = dryRun;
  const moves = state === 'SUCCEEDED' || guards.length > 0 ? listPlannedMoves(dryRun) : [];
  const { main, minor } = splitEffects(
    { services: impact?.services ?? [], findings: listFindings(dryRun) },
    moves.length > 0,
  );
  const { services, general } = groupFindings(main.findings);
  const summary =
    impact &&
    summarizeImpact(impact, {
      foldedServices: minor?.services.map(({ name }) => name) ?? null,
      showsTolerance: !losesFaultTolerance(main.findings),
    });
  return (
    <>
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
      <FindingList
        findings={general.filter(({ isGuard }) => !isGuard || listsGuards || !isOverridable(dryRun))}
        clusterId={cluster?.id}
      />
      {minor && <MinorEffects effects={minor} clusterId={cluster?.id} />}
    </>
  );
};
