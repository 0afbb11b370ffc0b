// Offers approvals for the running stacks of a cluster that was just adopted.

import { getErrorMessage } from '../../shared/error-message.ts';
import { sh } from '../../shared/shell-quote.ts';
import { CliError } from '../cli-error.ts';
import { confirm } from '../confirm.ts';
import { type ExitStatus, exitStatusFromOperation } from '../exit-codes.ts';
import { StackRequirementsDocument } from '../generated/documents.ts';
import { describeFailure } from '../output/format-failure.ts';
import type { ActionOptions } from '../run-action.ts';
import type { Session } from '../session.ts';
import {
  createProposal,
  formatProposal,
  formatRootFlags,
  listApproved,
  type ProposalItem,
} from './proposal.ts';
import { formatApprovedCount, sendProposal } from './send-proposal.ts';

type OfferOptions = ActionOptions & { approve?: boolean };

const listStacks = (items: readonly ProposalItem[]): string[] => [
  ...new Set(items.map(({ stack }) => stack)),
];

/** Without --approve, an older server or a failed read only means that there is no offer. */
const fetchProposal = async (
  session: Session,
  cluster: string,
  options: OfferOptions,
): Promise<ProposalItem[]> => {
  try {
    const { stackRequirements } = await session.request(StackRequirementsDocument, { input: { cluster } });
    return createProposal(stackRequirements ?? []);
  } catch (error) {
    if (!options.approve) return [];
    const message = `The stacks were not approved: ${getErrorMessage(error)}`;
    throw new CliError('failed', 'PARTIAL', message, 'Run the command again');
  }
};

/** Ctrl-C declines the offer: the adoption itself is done. */
const askToApprove = (session: Session, proposal: readonly ProposalItem[]): Promise<boolean> =>
  confirm(
    `Approve ${formatApprovedCount(proposal)}, so that anyone who can deploy these stacks can use them. Continue?`,
    'Add --approve',
    session.signal,
  ).catch((error: unknown) => {
    if (error instanceof CliError && error.code === 'INTERRUPTED') return false;
    throw error;
  });

const approveStacks = async (
  session: Session,
  cluster: string,
  proposal: readonly ProposalItem[],
  { reason, idempotencyKey: key }: OfferOptions,
): Promise<boolean> => {
  let hasSucceeded = true;
  for (const stack of listStacks(listApproved(proposal))) {
    const items = proposal.filter((item) => item.stack === stack);
    const options = { ...(reason && { reason }), ...(key && { idempotencyKey: `${key} ${stack}` }) };
    const { operation } = await sendProposal(session, { cluster, stack }, items, options);
    if (exitStatusFromOperation(operation) !== 'succeeded') {
      session.err(describeFailure(operation));
      hasSucceeded = false;
    } else if (!session.quiet) session.err(`Approved ${formatApprovedCount(items)} for ${stack}.`);
  }
  return hasSucceeded;
};

/** Prints to standard error, because scripts read the name of the cluster from standard output. */
export const offerApprovals = async (
  session: Session,
  cluster: string,
  options: OfferOptions,
): Promise<ExitStatus> => {
  const { approve = false, dryRun = false, yes = false } = options;
  const proposal = await fetchProposal(session, cluster, options);
  const offered = listApproved(proposal);
  const { confirm: mayConfirm, isCi } = session.settings;
  const mayAsk = mayConfirm && !isCi && !yes && !dryRun && session.isTerminal && process.stdin.isTTY === true;
  const mustAsk = !approve && mayAsk && offered.length > 0;
  if (mustAsk || (approve && !session.quiet && proposal.length > 0)) session.err(formatProposal(proposal));
  if (!approve && !(mustAsk && (await askToApprove(session, proposal)))) {
    if (offered.length > 0)
      session.hint(
        `teams and pipelines need approvals to deploy ${listStacks(offered).join(', ')}; review them: skep stack approve STACK`,
      );
    return 'succeeded';
  }
  if (dryRun) return 'succeeded';
  const hasSucceeded = await approveStacks(session, cluster, proposal, options);
  for (const stack of listStacks(proposal)) {
    const rootFlags = formatRootFlags(proposal.filter((item) => item.stack === stack));
    if (rootFlags)
      session.hint(`to give someone root on the hosts: ${sh`skep stack approve ${stack}`} ${rootFlags}`);
  }
  const refused = proposal.filter(({ action, kind }) => action === 'refuse' && kind !== null);
  if (refused.length > 0)
    session.err(
      `Not approved: ${refused.map(({ description, stack }) => `${description} for ${stack}`).join(', ')}`,
    );
  return hasSucceeded && !(approve && refused.length > 0) ? 'succeeded' : 'failed';
};
