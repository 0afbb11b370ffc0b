// What a stack uses outside of itself, and the approvals that it has.
import { StackApprovalsDocument, type StackRequirementsQuery } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';

export type Requirement = NonNullable<StackRequirementsQuery['stackRequirements']>[number];

/** Whether an approval would add something. One that amounts to root can always get more users. */
export const isOpen = ({ approvals }: Requirement): boolean =>
  approvals.every(({ grantees }) => grantees !== null);

export const canApprove = (requirement: Requirement): boolean =>
  isOpen(requirement) && requirement.obstacle === null;

/** @param stack nothing is requested while it is empty. */
export const useStackApprovals = (cluster: string, stack: string) => {
  const { data, ...rest } = useLiveQuery(
    StackApprovalsDocument,
    { cluster, stack },
    { topics: ['operation'], pause: stack === '' },
  );
  return { approvals: data?.stackApprovals ?? [], ...rest };
};
