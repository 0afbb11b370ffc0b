// Shows what following would do to each stack, and confirms exactly that.
import { useState } from 'react';
import { useLocation } from 'wouter';
import {
  type FollowAction,
  getFollowAction,
  listFollowProblems,
  listNeededApprovals,
  toFollowedStack,
} from '../../../../shared/follow-plan.ts';
import { type FollowPlanFieldsFragment, FollowStackDocument } from '../../../generated/documents.ts';
import { createAction } from '../../actions/action.ts';
import { ActionDialog } from '../../actions/action-dialog.tsx';
import { useRequest } from '../../live/live.tsx';
import { Checkbox } from '../../ui/field.tsx';
import { plural } from '../../ui/format.ts';
import { Hint } from '../../ui/hint.tsx';
import { toggleItem } from '../../ui/list-fields.tsx';
import { DescriptionList } from '../../ui/page.tsx';
import { StackPlanView } from '../plan.tsx';
import type { FollowInput } from './follow-draft.ts';

export type FollowPlan = FollowPlanFieldsFragment;
type Preview = FollowPlan['stacks'][number];

const actionLabels: Record<FollowAction, readonly [className: string, text: string]> = {
  deploy: ['busy', 'New stack'],
  'take over': ['quiet', 'Taken over without a restart'],
  update: ['busy', 'Changes the running stack'],
  keep: ['quiet', 'No changes'],
  wait: ['warn', 'Waits for variables'],
  refuse: ['bad', 'Cannot be followed'],
};

/** The server's hints name the flags of `skep`. */
const hintsByStatus: Readonly<Record<string, string>> = {
  RELATIVE_MOUNT: 'Under More options, deliver the files as configs, or enter a host folder.',
  MISSING_FILE: 'Correct the path, commit the file, or upload it under More options.',
};

const getHint = ({ status, missingVariables, plan }: Preview): string | null => {
  const variablesHint = missingVariables.length > 0 && 'Enter the values under Variables.';
  const hasOnlyVariablesHint = status === 'MISSING_VARIABLES' || status === 'CANNOT_DEPLOY';
  if (!hasOnlyVariablesHint && !hintsByStatus[status]) return plan.hint;
  return [hintsByStatus[status], variablesHint].filter(Boolean).join('\n');
};

/** `skep` shares the query of this plan, so it has only the messages that released servers have too. */
const toFinding = <Warning extends { message: string }>(warning: Warning) => ({
  ...warning,
  title: warning.message,
  subjects: [],
  nextSteps: [],
});

export const StackPreview = ({ preview }: { preview: Preview }) => {
  const { stack, plan, newVariables } = preview;
  const action = getFollowAction(preview);
  const [className, text] = actionLabels[action];
  const approvals = listNeededApprovals(preview);
  const problems = listFollowProblems(preview);
  // The problems are shown once, above the steps.
  const steps = plan.steps.map((step) => ({ ...step, problems: [] }));
  return (
    <li data-stack={stack}>
      <h3>
        {stack} <span className={className}>{text}</span>
      </h3>
      {problems.length > 0 && (
        <div className={action === 'wait' ? 'warning' : 'warning bad'}>
          {problems.map((problem) => (
            <div key={problem}>{problem}</div>
          ))}
          <Hint text={getHint(preview)} />
        </div>
      )}
      <DescriptionList
        facts={{
          Restarts: plan.restarts > 0 && plural(plan.restarts, 'task'),
          'Gets the variables': newVariables.length > 0 && newVariables.join(', '),
          'Needs approvals':
            approvals.length > 0 &&
            approvals.map(({ description, rootReason }) => (
              <div key={description}>
                {description}
                {rootReason && <b className="bad"> (amounts to root)</b>}
              </div>
            )),
        }}
      />
      <StackPlanView
        plan={{
          steps,
          refusalHint: null,
          warnings: plan.warnings.map(toFinding),
          clusterWarnings: plan.clusterWarnings.map(toFinding),
        }}
        hasSeveralFiles
      />
    </li>
  );
};

export const FollowDialog = ({
  input,
  plan,
  onClose,
}: {
  input: FollowInput;
  plan: FollowPlan;
  onClose: () => void;
}) => {
  const [, navigate] = useLocation();
  const [accepted, setAccepted] = useState<readonly string[]>([]);
  const { common, options, manual } = input;
  const approvals = plan.stacks.flatMap((preview) =>
    listNeededApprovals(preview).map(({ description, rootReason }) => ({
      label: `${preview.stack} may use the ${description}`,
      rootReason,
    })),
  );
  const roots = approvals.filter(({ rootReason }) => rootReason !== null);
  const stacks = plan.stacks.map((preview) => ({ ...toFollowedStack(preview), ...options, manual }));
  const only = stacks.length === 1 ? stacks[0]?.stack : undefined;
  const action = createAction(
    useRequest(),
    FollowStackDocument,
    { ...common, commit: plan.commit.id, stacks },
    {
      title: 'Follow',
      subject: `${common.repository} for ${only ?? plural(stacks.length, 'stack')}`,
      meaning: `${approvals.length > 0 ? `Gives the ${plural(approvals.length, 'approval')} of the plan, and deploys` : 'Deploys'} the commit. Anyone who can push to ${common.repository} then decides what runs.`,
      permission: 'repository:write',
    },
  );
  return (
    <ActionDialog
      action={action}
      incompleteReason={
        roots.some(({ label }) => !accepted.includes(label)) && 'Accept what amounts to root first.'
      }
      onClose={onClose}
      onStart={() =>
        navigate(
          only
            ? `/stacks/${common.cluster}/${encodeURIComponent(only)}`
            : `/stacks?cluster=${common.cluster}`,
        )
      }
    >
      {roots.map(({ label, rootReason }) => (
        <Checkbox
          key={label}
          label={label}
          text={<b className="bad">Anyone who can push gets root on the hosts: {rootReason}.</b>}
          isOn={accepted.includes(label)}
          onChange={(isOn) => setAccepted(toggleItem(accepted, label, isOn))}
        />
      ))}
    </ActionDialog>
  );
};
