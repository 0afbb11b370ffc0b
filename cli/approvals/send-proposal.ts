// Sends the approvals of a list that the user has seen.
import { ApproveStackDocument } from '../generated/documents.ts';
import { type ActionOptions, performAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { listApproved, type ProposalItem, toResourceInputs } from './proposal.ts';

/** The request carries the list itself, so a service that changed after it was shown gains nothing. */
export const sendProposal = (
  session: Session,
  { cluster, stack }: { cluster: string; stack: string },
  proposal: readonly ProposalItem[],
  options: ActionOptions,
) =>
  performAction(
    session,
    ApproveStackDocument,
    { cluster, stack, resources: toResourceInputs(proposal) },
    options,
    { reviewed: new Set() },
  );

export const formatApprovedCount = (proposal: readonly ProposalItem[]): string => {
  const { length } = listApproved(proposal);
  return `${length} ${length === 1 ? 'resource' : 'resources'}`;
};
