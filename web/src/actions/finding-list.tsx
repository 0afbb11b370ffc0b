// Lists warnings and failed safety checks, each with its subjects and next steps.

import { SubjectList } from '../ui/failure-text.tsx';
import { type FindingStep, uniqueSteps } from '../ui/finding.ts';
import { labelMessage } from '../ui/label-message.ts';
import { NextStepRow } from '../ui/next-steps.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { Mark } from '../ui/state.tsx';
import type { CodedFinding } from './group-findings.ts';

type Props = { findings: readonly CodedFinding[]; clusterId: string | undefined };

export const FindingList = ({ findings, clusterId }: Props) =>
  findings.length > 0 && (
    <ul className="findings" aria-label="Warnings">
      {findings.map(({ code, message, title, subjects, nextSteps, isRisk, isFolded }) => {
        // The subject lists the data, so it says more than the title.
        const namesData =
          ['DATA_STAYS', 'PROTECTED_DATA'].includes(code) && subjects.length === 1 && subjects[0]?.detail;
        const renderStep = (step: FindingStep) => (
          <NextStepRow key={step.text} step={step} clusterId={clusterId} />
        );
        const details = (
          <>
            <SubjectList subjects={subjects} clusterId={clusterId} />
            {nextSteps.map(renderStep)}
          </>
        );
        return (
          <li key={`${code} ${message}`} data-code={code}>
            <Mark is={isRisk ? 'bad' : 'warn'} />
            {namesData ? (
              <details className="past">
                <summary>
                  {subjects[0]?.name} {subjects[0]?.detail}
                </summary>
                {uniqueSteps([subjects[0]?.nextStep ?? [], nextSteps].flat()).map(renderStep)}
              </details>
            ) : (isFolded && subjects.length > 0) || code === 'PREVIEW_INCOMPLETE' ? (
              <details className="past">
                <summary>{labelMessage('Warning', title)}</summary>
                {details}
              </details>
            ) : (
              <div>
                <ServerText label="Warning" text={title} />
                {details}
              </div>
            )}
          </li>
        );
      })}
    </ul>
  );
