// The one button in the row of a service. It takes the safest step, or lists the steps if that one is manual.
import { Button } from '../ui/button.tsx';
import { Dialog, type OpenDialog } from '../ui/dialog.tsx';
import { canRunStep } from '../ui/finding.ts';
import { NextStepButton, NextStepRow, type StepButtonProps } from '../ui/next-steps.tsx';
import type { ServiceFindings } from './group-findings.ts';

export type RemedyProps = Pick<StepButtonProps, 'clusterId' | 'onStart'> & { openDialog: OpenDialog };

export const RemedyButton = ({
  findings: { subject, remedies },
  ...props
}: RemedyProps & { findings: ServiceFindings }) => {
  const [first] = remedies;
  if (!first) return null;
  if (canRunStep(first)) return <NextStepButton step={first} subject={subject} {...props} />;
  const label = first.ask ? `Ask ${first.ask}` : 'How to fix';
  const showSteps = (): void =>
    props.openDialog((close) => (
      <Dialog
        title={`What to do about ${subject.name}`}
        onClose={close}
        footer={<Button onClick={close}>Back</Button>}
      >
        {remedies.map((step) => (
          <NextStepRow key={step.text} step={step} subject={subject} {...props} />
        ))}
      </Dialog>
    ));
  return (
    <Button label={`${label}: ${subject.name}`} onClick={showSteps}>
      {label}
    </Button>
  );
};
