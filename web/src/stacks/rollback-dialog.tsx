// The dialog that rolls a stack back. It shows the changes from the plan, and the effect on tasks from the impact.
import { useState } from 'react';
import { RollbackStackDocument, type RollbackStackMutation } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { PlanSteps } from './plan.tsx';

/** @param to the version. By default, the server chooses the last good one. */
export default ({
  cluster,
  name,
  to = null,
  onClose,
}: {
  cluster: string;
  name: string;
  to?: number | null;
  onClose: () => void;
}) => {
  const request = useRequest();
  const [report, setReport] = useState<RollbackStackMutation['act']['stackReport']>(null);
  const target = to ?? report?.restoredVersion ?? null;
  const action: Action = {
    title: 'Roll back',
    subject: target === null ? name : `${name} to version ${target}`,
    meaning: 'Deploys the earlier version again. Jobs and other one-time services are not started.',
    permission: 'service:write',
    key: JSON.stringify([cluster, name, to]),
    run: async (args) => {
      // Naming the version that was shown keeps a deployment in the meantime from changing the target.
      const input = { cluster, stack: name, to: args.dryRun ? to : target, ...args };
      const { act } = await request(RollbackStackDocument, { input });
      if (args.dryRun) setReport(act.stackReport);
      return act;
    },
  };
  return (
    <ActionDialog action={action} onClose={onClose}>
      {report && (
        <div>
          <PlanSteps steps={report.steps.filter(({ action }) => action !== 'KEEP')} predictsTasks={false} />
        </div>
      )}
    </ActionDialog>
  );
};
