// Runs `skep stack approve`: lists what a stack uses outside of itself, asks, and approves that list.

import { sh } from '../../shared/shell-quote.ts';
import { CliError, notFoundError, usageError } from '../cli-error.ts';
import type { FileOptions } from '../commands/stack-options.ts';
import { confirm } from '../confirm.ts';
import type { ExitStatus } from '../exit-codes.ts';
import { StackRequirementsDocument, StacksDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { type ActionOptions, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';
import { readStackSource, readVariables } from '../stack-source.ts';
import {
  createProposal,
  formatProposal,
  formatRootFlags,
  listApproved,
  type ProposalItem,
  type Requirement,
} from './proposal.ts';
import { formatApprovedCount, sendProposal } from './send-proposal.ts';

export type ApproveOptions = FileOptions & { fromVersion?: number; root?: string[]; for?: string[] };

const validateOptions = (options: ApproveOptions): void => {
  if ((options.root === undefined) !== (options.for === undefined))
    throw usageError('--root and --for go together.', 'Example: --root /var/run/docker.sock --for proxy-ci');
  if (options.composeFile && options.fromVersion !== undefined)
    throw usageError('Use either --compose-file or --from-version.');
  if (!options.composeFile && (options.variablesFile || options.hostFolder !== undefined))
    throw usageError('--variables-file and --host-folder need --compose-file.');
};

const readFiles = async (
  session: Session,
  stack: string,
  options: ApproveOptions,
  env: NodeJS.ProcessEnv,
) => {
  const input = {
    stack,
    paths: (options.composeFile ?? []).flat(),
    env: readVariables(options, env, session.err),
    hostFolder: options.hostFolder,
    ignoreAttachments: true,
  };
  const { files, variables, folder } = (await readStackSource(session, input, () => resolveCluster(session)))
    .source;
  return { files, variables, folder };
};

const fetchRequirements = async (
  session: Session,
  stack: string,
  options: ApproveOptions,
  env: NodeJS.ProcessEnv,
): Promise<{ cluster: string; requirements: Requirement[] }> => {
  const source = options.composeFile && (await readFiles(session, stack, options, env));
  const { id: cluster } = await resolveCluster(session);
  const input = { cluster, stack, version: options.fromVersion, ...source };
  const { stackRequirements: requirements } = await session.request(StackRequirementsDocument, { input });
  const exists = async (): Promise<boolean> =>
    (source ?? options.fromVersion) !== undefined ||
    ((await session.request(StacksDocument, { cluster })).stacks ?? []).some(({ name }) => name === stack);
  if (requirements === null || (requirements.length === 0 && !(await exists())))
    throw notFoundError(
      `Nothing found in stack: ${stack}`,
      requirements && sh`For a new stack, name its file: skep stack approve ${stack} -c stack.yml`,
    );
  return { cluster, requirements };
};

/** Reports what stays without an approval, so that a script does not take a partial list for the whole. */
const reportRemaining = (
  session: Session,
  proposal: readonly ProposalItem[],
  hasChanged: boolean,
): ExitStatus => {
  const remaining = proposal.filter(({ action }) => action === 'skip' || action === 'refuse');
  if (remaining.length === 0) return 'succeeded';
  session.err(`Not approved: ${remaining.map(({ description }) => description).join(', ')}`);
  if (remaining.some(({ action }) => action === 'refuse'))
    session.hint('if you lack a permission for it, ask an owner to run this command');
  const rootFlags = formatRootFlags(proposal);
  if (rootFlags) session.hint(`to give someone root on the hosts, add ${rootFlags}`);
  return hasChanged ? 'failed' : 'refused';
};

export const approveStack = async (
  session: Session,
  stack: string,
  options: ApproveOptions & ActionOptions,
  env: NodeJS.ProcessEnv,
): Promise<ExitStatus> => {
  validateOptions(options);
  const { cluster, requirements } = await fetchRequirements(session, stack, options, env);
  const proposal = createProposal(requirements, { names: options.root ?? [], grantees: options.for ?? [] });
  const isJson = session.format === 'json';
  const hasApprovals = listApproved(proposal).length > 0;
  const mustAsk = hasApprovals && !options.yes && !options.dryRun;
  if (proposal.length > 0 && (mustAsk || !(isJson || session.quiet)))
    (mustAsk ? session.err : session.out)(formatProposal(proposal));
  if (!hasApprovals) {
    if (isJson) session.out(JSON.stringify({ requirements: proposal, operation: null }, null, 2));
    const status = reportRemaining(session, proposal, false);
    if (status === 'succeeded' && !isJson && !session.quiet) session.out(`${stack} needs no new approval.`);
    return status;
  }
  const question = `Approve ${formatApprovedCount(proposal)} for ${stack}. Continue?`;
  if (mustAsk && !(await confirm(question, 'Add --yes', session.signal)))
    throw new CliError('refused', 'DECLINED', 'The list was not confirmed, so nothing was approved.');
  const result = await sendProposal(session, { cluster, stack }, proposal, options);
  const payload = { requirements: proposal, operation: result.operation };
  const status = await reportResult(session, { ...result, payload }, () => [
    session.quiet ? stack : `Approved ${formatApprovedCount(proposal)} for ${stack}.`,
  ]);
  return status === 'succeeded' ? reportRemaining(session, proposal, !options.dryRun) : status;
};
