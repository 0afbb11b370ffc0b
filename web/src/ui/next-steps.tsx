// Shows the next steps of a finding, each with its button or its command to copy.
import { type ComponentType, createContext, useContext } from 'react';
import { CopyField } from './copy-field.tsx';
import type { OpenDialog } from './dialog.tsx';
import { canRunStep, type FindingStep, type FindingSubject } from './finding.ts';

export type StepButtonProps = {
  step: FindingStep;
  /** Without it, the step belongs to the current cluster. */
  clusterId?: string | undefined;
  subject?: FindingSubject | undefined;
  variant?: 'main' | undefined;
  /** Replaces the console's way to open the step's dialog. */
  openDialog?: OpenDialog | undefined;
  onStart?: ((operation: { id: string }) => void) | undefined;
};

/** The console provides the button, because it opens a dialog that shows findings itself. */
export const StepButtonContext = createContext<ComponentType<StepButtonProps> | null>(null);

export const NextStepButton = (props: StepButtonProps) => {
  const StepButton = useContext(StepButtonContext);
  return StepButton && <StepButton {...props} />;
};

export const NextStepRow = (props: StepButtonProps) => {
  const { step } = props;
  const { text, ask, command } = step;
  return (
    <div className="next-step">
      <span>
        {text}.{ask && ` Ask ${ask}${command ? ' to run this command' : ''}.`}
      </span>
      {canRunStep(step) ? (
        <NextStepButton {...props} />
      ) : (
        command && <CopyField label="command" text={command} />
      )}
    </div>
  );
};
