// The button for a step of a problem or finding. It runs a mutation, opens a page or form, or shows a command.

import { useLocation } from 'wouter';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createMutationAction } from '../actions/mutation.ts';
import { useCluster } from '../frame/cluster.ts';
import { useCanOpenPage } from '../frame/page-guard.tsx';
import type { ProblemSummary } from '../frame/situation.tsx';
import { HostNames } from '../hosts/host-names.tsx';
import { useRequest } from '../live/live.tsx';
import { type CheckPermission, usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog, type OpenDialog, useDialog } from '../ui/dialog.tsx';
import type { StepButtonProps } from '../ui/next-steps.tsx';
import { findStepDialog } from './step-dialogs.tsx';
import { getStepLink, type ProblemStep, type StepOrigin } from './step-link.ts';

/** Whether the button says all about the step. Otherwise the problem also shows its text, which may name risks. */
export const isSelfExplanatory = ({ text, mutation, view }: ProblemStep): boolean =>
  view?.kind === 'SERVICE_LOGS' || (mutation !== null && text.length <= 36 && !/[.,] |\(/.test(text));

type Props = Pick<StepButtonProps, 'variant' | 'openDialog' | 'onStart'> & {
  step: ProblemStep;
  origin: StepOrigin;
  /** Names the problem. The step of a finding has none. */
  context?: string;
  checkPermission: CheckPermission;
};

const CommandButton = ({
  step,
  variant,
  openDialog,
}: Pick<Props, 'step' | 'variant'> & { openDialog: OpenDialog }) => {
  const { text, command } = step;
  return (
    command && (
      <Button
        variant={variant}
        label={`Show command: ${text}`}
        onClick={() =>
          openDialog((close) => (
            <Dialog title="Command" text={`${text}.`} onClose={close}>
              <CopyField text={command} label="command" />
            </Dialog>
          ))
        }
      >
        Show command
      </Button>
    )
  );
};

const RunStepButton = ({ origin, step, context, variant, checkPermission, onStart, ...props }: Props) => {
  const { text, command, mutation, view } = step;
  const request = useRequest();
  const openConsoleDialog = useDialog();
  const { openDialog = openConsoleDialog } = props;
  const canOpenPage = useCanOpenPage();
  const [path, navigate] = useLocation();
  const dialog = findStepDialog(step, origin);
  if (dialog)
    return (
      <Button
        disabledReason={checkPermission(dialog.permission)}
        variant={variant}
        onClick={() => openDialog(dialog.render)}
      >
        {text.startsWith(dialog.label) && isSelfExplanatory(step) ? text : dialog.label}
      </Button>
    );
  // Leaving is the first half of its step. The list of nodes then offers to join the host.
  const isLeave = mutation?.name === 'leaveSwarm';
  // The subject of a copied node has the name of the host that may stay.
  const leavingIds = isLeave ? (mutation.input as { hosts: string[] }).hosts : [];
  const leavesSubject = leavingIds.includes(origin.subject.id);
  const action =
    mutation &&
    createMutationAction(
      request,
      mutation,
      context && isSelfExplanatory(step)
        ? { title: text, meaning: context }
        : {
            meaning: `${context ?? ''} ${text}.`.trim(),
            ...(leavesSubject && { confirm: origin.subject.name }),
          },
    );
  if (action)
    return (
      <Button
        disabledReason={checkPermission(action.permission)}
        variant={variant}
        onClick={() =>
          openDialog((close) => (
            <ActionDialog
              action={action}
              onClose={close}
              onStart={(operation) => {
                onStart?.(operation);
                if (isLeave) navigate(`/nodes?show=free&cluster=${origin.clusterId ?? ''}`);
              }}
            >
              {command && !isLeave && (
                <p className="small quiet long">
                  Same as <code>{command}</code>
                </p>
              )}
            </ActionDialog>
          ))
        }
      >
        {isLeave && !leavesSubject ? (
          <span>
            Remove <HostNames ids={leavingIds} /> from the swarm
          </span>
        ) : (
          action.title
        )}
      </Button>
    );
  const link = view && getStepLink(view, origin);
  if (!link || !canOpenPage(link.href.replace(/\?.*/, '')))
    return <CommandButton step={step} variant={variant} openDialog={openDialog} />;
  return (
    <>
      {link.href !== path && (
        <LinkButton
          href={link.href}
          variant={variant}
          disabledReason={checkPermission(link.permission ?? null)}
        >
          {(!context && link.findingLabel) || link.label}
        </LinkButton>
      )}
      {/* The text of a problem's step may refer to its command, or to values that only the command has. */}
      {context && !isSelfExplanatory(step) && <CommandButton step={step} openDialog={openDialog} />}
    </>
  );
};

export const StepButton = ({
  problem,
  ...props
}: Pick<Props, 'step' | 'variant'> & { problem: ProblemSummary }) => (
  <RunStepButton
    {...props}
    origin={problem}
    context={`Problem: ${problem.what}.`}
    checkPermission={usePermission({ cluster: problem.clusterId, stack: problem.stack })}
  />
);

/** The server has checked the viewer's permissions for the step of a finding. */
export const FindingStepButton = ({ clusterId, subject, ...props }: StepButtonProps) => {
  const currentCluster = useCluster();
  const origin = {
    clusterId: clusterId ?? currentCluster?.id ?? null,
    subject: { id: subject?.subjectId ?? '', name: subject?.name ?? '' },
  };
  return <RunStepButton {...props} origin={origin} checkPermission={() => null} />;
};
