// Shows steps with their commands to copy.
import { Fragment, type ReactElement } from 'react';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { describeStep } from './problem-text.ts';
import type { ProblemStep } from './step-link.ts';

type Props = { title: string; steps: readonly ProblemStep[]; onClose: () => void };

/** Every step after the first is an alternative to it. */
export const StepsDialog = ({ title, steps, onClose }: Props): ReactElement => (
  <Dialog title={title} onClose={onClose}>
    {steps.map((step, index) => (
      <Fragment key={step.text}>
        <p>
          {index > 0 && 'Alternative: '}
          {describeStep(step)}
        </p>
        {step.command && (
          <CopyField text={step.command} label={index > 0 ? 'alternative command' : 'command'} />
        )}
      </Fragment>
    ))}
  </Dialog>
);
