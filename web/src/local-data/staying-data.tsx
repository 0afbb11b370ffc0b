// Shows why a decommission cannot move all data, with a button to give up the data of each such service.
import { Alternative, type SaferAlternative } from '../actions/dry-run-result.tsx';
import type { ServiceFindings } from '../actions/group-findings.ts';
import { ImpactTable } from '../impact/impact-table.tsx';
import type { LiveOperation } from '../live/store.ts';
import { Button } from '../ui/button.tsx';
import type { FindingSubject } from '../ui/finding.ts';
import { NextStepRow } from '../ui/next-steps.tsx';
import type { PlannedMove } from './planned-moves.ts';

type Props = {
  failure: NonNullable<LiveOperation['failure']>;
  /** The data that can move. */
  moves: readonly PlannedMove[];
  clusterId: string | undefined;
  alternative: SaferAlternative | null;
  onLeave: (service: string) => void;
};

const toFindings = (code: string, subject: FindingSubject): ServiceFindings => ({
  subject,
  notes: [{ code, text: subject.detail ?? 'cannot move', isGuard: false, isRisk: true, explainsFate: true }],
  remedies: [],
});

export const StayingData = ({
  failure: { code, title, subjects, nextSteps },
  moves,
  clusterId,
  alternative,
  onLeave,
}: Props) => {
  // The buttons take the place of the step with flags.
  const manualSteps = nextSteps.filter(({ flags }) => !flags);
  return (
    <>
      <div className="warning bad refusal" role="alert">
        <b>Skep refuses this because {title}.</b>
      </div>
      {alternative && (
        <div className="safe-ways">
          <Alternative {...alternative} />
        </div>
      )}
      <ImpactTable
        impact={null}
        findings={new Map(subjects.map((subject) => [subject.name, toFindings(code, subject)]))}
        moves={moves}
        isBrief
        renderRemedy={({ subject: { name } }) => (
          <Button isRisky label={`Give up the data of ${name}`} onClick={() => onLeave(name)}>
            Give up the data…
          </Button>
        )}
      />
      {manualSteps.length > 0 && (
        <details className="past">
          <summary>How to keep this data</summary>
          <div className="group">
            {manualSteps.map((step) => (
              <NextStepRow key={step.text} step={step} clusterId={clusterId} />
            ))}
          </div>
        </details>
      )}
    </>
  );
};
