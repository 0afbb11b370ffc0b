// Turns a step of a problem or finding into a control, which runs a mutation or opens a page or form.

import { useLocation } from 'wouter';
import { formatTargetNames } from '../../../shared/activity/phrase.ts';
import { formatNamesOrCount } from '../../../shared/wording.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createMutationAction } from '../actions/mutation.ts';
import { useCanOpenPage } from '../frame/page-guard.tsx';
import { useHosts } from '../hosts/use-hosts.ts';
import { useRequest } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import type { CheckPermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { StepButtonProps } from '../ui/next-steps.tsx';
import { findStepDialog } from './step-dialogs.tsx';
import { getStepLink, type ProblemStep, type StepOrigin } from './step-link.ts';

/** Serves as a button or as a menu item. `onChoose` is a function or the URL of a page. */
export type StepControl = { title: string; disabledReason?: string | null; onChoose: (() => void) | string };

type Options = Pick<StepButtonProps, 'openDialog' | 'onStart'> & {
  origin: StepOrigin;
  /** Names the problem. The step of a finding has none. */
  context?: string;
  checkPermission: CheckPermission;
};

/** Whether the button says all about the step. A longer text may name risks. */
export const isSelfExplanatory = ({ text, mutation, view }: ProblemStep): boolean =>
  view?.kind === 'SERVICE_LOGS' || (mutation !== null && text.length <= 36 && !/[.,] |\(/.test(text));

/** A dry run reports only the tasks that stop, so it has no impact for a label that lets waiting tasks start. */
const LabelEffect = ({ dryRun, service }: { dryRun: LiveOperation; service: string }) => {
  const { action, state, warnings, impact, targets } = dryRun;
  const isHarmless = state === 'SUCCEEDED' && warnings.length === 0 && !impact?.services?.length;
  return (
    action === 'updateNodeLabels' &&
    isHarmless && (
      <p className="impact-summary">
        {service && `${service} can then run on ${formatTargetNames(targets)}. `}No running task stops.
      </p>
    )
  );
};

/** @returns null if the console cannot take the step, or the viewer cannot open its page. */
export const useStepControl = (
  step: ProblemStep | null,
  { origin, context, checkPermission, onStart, ...options }: Options,
): StepControl | null => {
  const request = useRequest();
  const openConsoleDialog = useDialog();
  const { openDialog = openConsoleDialog } = options;
  const canOpenPage = useCanOpenPage();
  const [, navigate] = useLocation();
  // Leaving is the first half of its step. The list of nodes then offers to join the host.
  const leavingIds =
    step?.mutation?.name === 'leaveSwarm' ? (step.mutation.input as { hosts: string[] }).hosts : null;
  // The subject of a cloned node has the name of the host that may stay.
  const leavesSubject = leavingIds?.includes(origin.subject.id);
  const { hosts } = useHosts({ pause: leavesSubject !== false });
  if (!step) return null;
  const { text, mutation, view } = step;
  const dialog = findStepDialog(step, origin);
  if (dialog)
    return {
      title: text.startsWith(dialog.label) && isSelfExplanatory(step) ? text : dialog.label,
      disabledReason: checkPermission(dialog.permission),
      onChoose: () => openDialog(dialog.render),
    };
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
  if (action) {
    const names = leavingIds?.map((id) => hosts.find((host) => host.id === id)?.name ?? id);
    return {
      title:
        names && !leavesSubject ? `Remove ${formatNamesOrCount(names, 'host')} from the swarm` : action.title,
      disabledReason: checkPermission(action.permission),
      onChoose: () =>
        openDialog((close) => (
          <ActionDialog
            action={action}
            renderNotice={(dryRun) => <LabelEffect dryRun={dryRun} service={origin.subject.name} />}
            onClose={close}
            onStart={(operation) => {
              onStart?.(operation);
              if (leavingIds) navigate(`/nodes?show=free&cluster=${origin.clusterId ?? ''}`);
            }}
          />
        )),
    };
  }
  const link = view && getStepLink(view, origin);
  if (!link || !canOpenPage(link.href.replace(/\?.*/, ''))) return null;
  return {
    title: (!context && link.findingLabel) || link.label,
    disabledReason: checkPermission(link.permission ?? null),
    onChoose: link.href,
  };
};
