// The button for a step of a problem. It runs a mutation, opens a page or form, or shows a command.

import { useLocation } from 'wouter';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createMutationAction } from '../actions/mutation.ts';
import { useCanOpenPage } from '../frame/page-guard.tsx';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { findStepDialog } from './step-dialogs.tsx';
import { getStepLink, type ProblemStep } from './step-link.ts';

/** Whether the button says all about the step. Otherwise the problem also shows its text, which may name risks. */
export const isSelfExplanatory = ({ text, mutation, view }: ProblemStep): boolean =>
  view?.kind === 'SERVICE_LOGS' || (mutation !== null && text.length <= 36 && !/[.,] |\(/.test(text));

type Props = { problem: ProblemSummary; step: ProblemStep; variant?: 'main' | undefined };

const CommandButton = ({ step: { text, command }, variant }: Omit<Props, 'problem'>) => {
  const openDialog = useDialog();
  return (
    command && (
      <Button
        variant={variant}
        label={`Show command: ${text}`}
        onClick={() =>
          openDialog((close) => (
            <Dialog
              title="Command"
              text={`${text}.`}
              onClose={close}
              footer={<Button onClick={close}>Close</Button>}
            >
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

export const StepButton = ({ problem, step, variant }: Props) => {
  const { text, command, mutation, view } = step;
  const request = useRequest();
  const openDialog = useDialog();
  const canOpenPage = useCanOpenPage();
  const [path, navigate] = useLocation();
  const checkPermission = usePermission({ cluster: problem.clusterId, stack: problem.stack });
  const dialog = findStepDialog(step, problem);
  if (dialog)
    return (
      <Button
        disabledReason={checkPermission(dialog.permission)}
        variant={variant}
        onClick={() => openDialog(dialog.render)}
      >
        {dialog.label}
      </Button>
    );
  // Leaving is the first half of its step. The list of nodes then offers to join the host.
  const isLeave = mutation?.name === 'leaveSwarm';
  const context = `Problem: ${problem.what}.`;
  const action =
    mutation &&
    createMutationAction(
      request,
      mutation,
      isSelfExplanatory(step)
        ? { title: text, meaning: context }
        : { meaning: `${context} ${text}.`, ...(isLeave && { confirm: problem.subject.name }) },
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
              onStart={() => isLeave && navigate(`/nodes?show=free&cluster=${problem.clusterId ?? ''}`)}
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
        {action.title}
      </Button>
    );
  const link = view && getStepLink(view, problem);
  if (!link || !canOpenPage(link.href.replace(/\?.*/, '')))
    return <CommandButton step={step} variant={variant} />;
  return (
    <>
      {link.href !== path && (
        <LinkButton
          href={link.href}
          variant={variant}
          disabledReason={checkPermission(link.permission ?? null)}
        >
          {link.label}
        </LinkButton>
      )}
      {/* The text of the step may refer to its command, or to values that only the command has. */}
      {!isSelfExplanatory(step) && <CommandButton step={step} />}
    </>
  );
};
