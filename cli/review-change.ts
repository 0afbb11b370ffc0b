// Shows the warnings of a change before it is sent, and asks if data or a running service is at risk.
import { listWarningsToConfirm } from '../shared/confirmation.ts';
import { formatSortedNames } from '../shared/format-names.ts';
import { CliError } from './cli-error.ts';
import { confirm } from './confirm.ts';
import type { OperationFieldsFragment } from './generated/documents.ts';
import { type Finding, getCause } from './output/format-finding.ts';
import { type PrintedWarnings, printWarnings } from './output/warnings.ts';
import type { Session } from './session.ts';

export const mayAskUser = ({ settings }: Session, { yes = false }: { yes?: boolean }): boolean =>
  !yes && settings.confirm && process.stdin.isTTY === true;

/** @throws CliError DECLINED */
export const requireConfirmation = async (session: Session, question = 'Continue?'): Promise<void> => {
  if (!(await confirm(question, 'Add --yes', session.signal)))
    throw new CliError('refused', 'DECLINED', 'The change was not confirmed, so it was not made.');
};

/** An override spares the question about its own risk, but not about the services that stop. */
export const getQuestion = (dryRun: OperationFieldsFragment): string | null => {
  const { impact, warnings } = dryRun;
  const subjects = warnings.flatMap(({ code, subjects = [] }: Finding & { code: string }) =>
    code === 'SERVICE_STOPS' ? subjects : [],
  );
  const names = new Set([
    ...(impact?.stoppedServices ?? []),
    ...subjects.flatMap(({ kind, name }) => (kind === 'SERVICE' ? name : [])),
  ]);
  if (names.size === 0) return listWarningsToConfirm(dryRun).length > 0 ? 'Continue?' : null;
  const isUncertain = impact?.services?.some(({ name, isCertain }) => names.has(name) && !isCertain);
  return `This ${isUncertain ? 'may stop' : 'stops'} ${formatSortedNames(names)}. Continue?`;
};

/**
 * A refused dry run does not end the command: the request may repeat an idempotency key, and the audit log should
 * show its refusal.
 * @throws CliError DECLINED
 */
export const reviewChange = async (
  session: Session,
  dryRun: OperationFieldsFragment,
  options: { yes?: boolean },
  printed: PrintedWarnings,
): Promise<void> => {
  const mayAsk = mayAskUser(session, options);
  // Only the stacks whose data is at risk wait, and the sync deploys the others.
  const runsInPart = dryRun.action === 'syncRepository' && dryRun.failure?.code === 'PROTECTED_DATA';
  if (dryRun.failure && !runsInPart) {
    // The obstacle may be gone a moment later, and the change would then run without a question.
    if (!mayAsk || !dryRun.failure.retryable || dryRun.guards.length > 0) return;
    session.err(`Warning: Skep cannot check this change now: ${getCause(dryRun.failure)}`);
    return requireConfirmation(session);
  }
  // NODES_EXCLUDED is a detail for --dry-run, which the change itself does not report.
  const warnings = dryRun.warnings.filter(({ code }) => code !== 'NODES_EXCLUDED');
  printWarnings(session, warnings, printed);
  const question = getQuestion(dryRun);
  if (mayAsk && question !== null) await requireConfirmation(session, question);
};
