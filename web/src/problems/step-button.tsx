// The button for a step of a problem or finding.
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import { useCluster } from '../frame/cluster.ts';
import { Button, LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { StepButtonProps } from '../ui/next-steps.tsx';
import { StepsDialog } from './steps-dialog.tsx';
import { type StepControl, useStepControl } from './use-step-control.tsx';

export const ControlButton = ({
  control: { title, disabledReason, onChoose },
  variant,
}: Pick<StepButtonProps, 'variant'> & { control: StepControl }): ReactNode =>
  typeof onChoose === 'string' ? (
    <LinkButton href={onChoose} variant={variant} disabledReason={disabledReason}>
      {title}
    </LinkButton>
  ) : (
    <Button variant={variant} disabledReason={disabledReason} onClick={onChoose}>
      {title}
    </Button>
  );

/** The server has checked the viewer's permissions for the step of a finding. */
export const FindingStepButton = ({
  step,
  clusterId,
  subject,
  variant,
  ...props
}: StepButtonProps): ReactNode => {
  const currentCluster = useCluster();
  const openConsoleDialog = useDialog();
  const { openDialog = openConsoleDialog } = props;
  const [path] = useLocation();
  const origin = {
    clusterId: clusterId ?? currentCluster?.id ?? null,
    subject: { id: subject?.subjectId ?? '', name: subject?.name ?? '' },
  };
  const control = useStepControl(step, { ...props, origin, checkPermission: () => null });
  if (control) return control.onChoose !== path && <ControlButton control={control} variant={variant} />;
  return (
    step.command && (
      <Button
        variant={variant}
        label={`Show command: ${step.text}`}
        onClick={() => openDialog((close) => <StepsDialog title="Command" steps={[step]} onClose={close} />)}
      >
        Show command
      </Button>
    )
  );
};
