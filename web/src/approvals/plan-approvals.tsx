// Shows next to a plan what its files use without an approval, and offers to approve it.
import { useEffect, useState } from 'react';
import { type PlanStackInput, StackRequirementsDocument } from '../../generated/documents.ts';
import { tryRequest } from '../live/transport.ts';
import { capitalize } from '../ui/format.ts';
import { ApproveButton } from './approve-dialog.tsx';
import { canApprove, type Requirement } from './requirements.ts';

/** Errors are not shown, because the plan of the same input has them too. */
const useFileRequirements = (cluster: string, input: PlanStackInput): readonly Requirement[] => {
  const [result, setResult] = useState<{
    input: PlanStackInput;
    requirements: readonly Requirement[];
  } | null>(null);
  useEffect(() => {
    let isStale = false;
    const { stack, files, variables, folder } = input;
    void tryRequest(StackRequirementsDocument, { input: { cluster, stack, files, variables, folder } }).then(
      ({ data }) => isStale || setResult({ input, requirements: data?.stackRequirements ?? [] }),
    );
    return () => {
      isStale = true;
    };
  }, [cluster, input]);
  return result?.input === input ? result.requirements : [];
};

/**
 * Anyone who can approve a resource can also deploy it without an approval, so the offer does not depend on a refusal.
 * @param input what was planned.
 */
export const PlanApprovals = ({
  cluster,
  input,
  isRefused,
}: {
  cluster: string;
  input: PlanStackInput;
  isRefused: boolean;
}) => {
  const requirements = useFileRequirements(cluster, input);
  const missing = requirements.filter(
    ({ kind, isApproved, approvals }) => kind !== null && (isRefused ? !isApproved : approvals.length === 0),
  );
  const mayApprove = missing.some(canApprove);
  if (missing.length === 0 || !(isRefused || mayApprove)) return null;
  return (
    <div className={isRefused ? 'warning' : 'group'} data-approvals>
      <b>Not approved for {input.stack}</b>
      <p>{capitalize(missing.map(({ description }) => description).join(', '))}.</p>
      <p className="note">
        {mayApprove
          ? 'With an approval, teams and pipelines can deploy this without wider permissions.'
          : 'Someone with wider permissions can approve it with this file. The plan then updates.'}
      </p>
      <div>
        <ApproveButton cluster={cluster} requirements={requirements} />
      </div>
    </div>
  );
};
