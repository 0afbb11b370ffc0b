// Chooses the one button of a problem, and the items of its menu.
import type { ReactNode } from 'react';
import { useLocation } from 'wouter';
import type { Permission } from '../../../shared/permissions.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { lazyComponent } from '../frame/lazy-component.tsx';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useHosts } from '../hosts/use-hosts.ts';
import { useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { findCopySteps } from './copy-steps.ts';
import { listDataLabelActions } from './data-label-actions.ts';
import { getSubjectHref, type ProblemStep } from './step-link.ts';
import { StepsDialog } from './steps-dialog.tsx';
import { type StepControl, useStepControl } from './use-step-control.tsx';

const ChooseCopyDialog = lazyComponent(() => import('../local-data/choose-copy-dialog.tsx'));
const ReplaceDialog = lazyComponent(() => import('../hosts/replace-dialog.tsx'));
const SilenceDialog = lazyComponent(() => import('./silence-dialog.tsx'));

type ProblemControls = {
  /**
   * Takes the next step, or shows how to take it. It is never the alternative, which may give up a node or its data.
   * It is null if the step is only a sentence.
   */
  button: StepControl | null;
  menu: StepControl[];
};

const canSilence = ({ severity, isPlanned, causedById, silencedUntil }: ProblemSummary): boolean =>
  severity !== 'NOTE' && !isPlanned && causedById === null && silencedUntil === null;

/** @param isOnSubjectPage omits the controls that lead to the page of the problem's subject. */
export const useProblemControls = (problem: ProblemSummary, isOnSubjectPage: boolean): ProblemControls => {
  const { kind, what, subject, clusterId, stack, nextStep, alternativeStep, precautionStep } = problem;
  const request = useRequest();
  const openDialog = useDialog();
  const [path] = useLocation();
  const checkPermission = usePermission({ cluster: clusterId, stack });
  const toControl = (
    title: string,
    permission: Permission | null,
    render: (close: () => void) => ReactNode,
  ): StepControl => ({
    title,
    disabledReason: checkPermission(permission),
    onChoose: () => openDialog(render),
  });
  const unlessHere = (control: StepControl | null): StepControl | null =>
    control?.onChoose === path ? null : control;

  const options = { origin: problem, context: `Problem: ${what}.`, checkPermission };
  // The disk's page is useful even if the step is a command for the host.
  const view: ProblemStep['view'] =
    kind === 'DISK_FULL' && !isOnSubjectPage ? { kind: 'NODE_DISK', ref: null } : nextStep.view;
  const next = unlessHere(useStepControl({ ...nextStep, view }, options));
  const alternative = unlessHere(useStepControl(alternativeStep, options));
  const precaution = useStepControl(precautionStep, options);
  const canReplace = kind === 'NODE_DOWN' && alternativeStep?.view?.kind === 'NODE_DECOMMISSION';
  const silentHost = useHosts({ pause: !canReplace }).hosts.find(
    ({ node, status }) => canReplace && node?.id === subject.id && status !== 'CONNECTED',
  );

  const steps = alternativeStep ? [nextStep, alternativeStep] : [nextStep];
  const showSteps = (label: string, title = label): StepControl =>
    toControl(label, null, (close) => <StepsDialog title={title} steps={steps} onClose={close} />);
  const subjectHref = isOnSubjectPage ? null : getSubjectHref(problem);
  const copySteps = findCopySteps(problem);
  const findAction = (): StepControl | null => {
    if (copySteps)
      return toControl('Choose a copy', 'service:write', (close) => (
        <ChooseCopyDialog problem={problem} steps={copySteps} onClose={close} />
      ));
    // The page of a node that is down has a guide with all steps.
    if (kind === 'NODE_DOWN' && alternativeStep && subjectHref)
      return { title: 'How to get it back', onChoose: subjectHref };
    return next;
  };
  const listAlternatives = (): (StepControl | null)[] => {
    // The dialog that chooses a copy covers both steps.
    if (copySteps) return [];
    const labelControls = listDataLabelActions(request, problem).map((action) =>
      toControl(action.title, action.permission, (close) => <ActionDialog action={action} onClose={close} />),
    );
    return labelControls.length > 0 ? labelControls : [alternative];
  };

  const action = findAction();
  const isManual = !action && nextStep.command !== null;
  const menu = [
    precaution,
    silentHost &&
      toControl('Replace', 'host:update', (close) => (
        <ReplaceDialog hostId={silentHost.id} onClose={close} />
      )),
    ...listAlternatives(),
    !action && subjectHref !== null && { title: `Open ${subject.name}`, onChoose: subjectHref },
    !isManual && steps.some(({ command }) => command) && showSteps('Show command', 'Command'),
    canSilence(problem) &&
      toControl('Silence', 'problem:silence', (close) => <SilenceDialog problem={problem} onClose={close} />),
  ];
  return { button: isManual ? showSteps('How to fix') : action, menu: menu.flatMap((item) => item || []) };
};
