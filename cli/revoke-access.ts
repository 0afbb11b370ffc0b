// `--revoke-access`: shows what a user or key leaves behind, asks, and then revokes it.
import type { Command } from 'commander';
import { notFoundError, usageError } from './cli-error.ts';
import { type ExitStatus, exitStatusFromOperation } from './exit-codes.ts';
import {
  RemainingAccessDocument,
  type RemainingAccessQuery,
  RevokeAccessDocument,
} from './generated/documents.ts';
import { formatTable, formatTimeAgo } from './output/print.ts';
import { type PrintedWarnings, printWarnings } from './output/warnings.ts';
import { mayAskUser, requireConfirmation } from './review-change.ts';
import {
  type ActionDocument,
  type ActionOptions,
  type CommonInput,
  type MutationPayload,
  performAction,
  reportResult,
} from './run-action.ts';
import { runInSequence } from './run-sequence.ts';
import type { Session } from './session.ts';
import { collectText } from './values.ts';

export type RevokeAccessOptions = { revokeAccess?: boolean; keep?: string[] };

type RemainingAccess = NonNullable<RemainingAccessQuery['remainingAccess']>;
type Item = RemainingAccess['items'][number];

/** A change of the account that belongs to the same command. */
type AccountChange = (accountId: string, isAfterRevocation: boolean) => Promise<ExitStatus>;

const kindLabels: Readonly<Record<string, string>> = {
  API_KEY: 'API key',
  INVITATION: 'invitation',
  ENROLMENT: 'install command',
  JOIN_TOKEN: 'join token',
} satisfies Partial<Record<Item['kind'], string>>;

export const addRevokeAccessOptions = (command: Command): Command =>
  command
    .option(
      '--revoke-access',
      'also revoke the keys, invitations and install commands that it created, and rotate the join tokens that it revealed',
    )
    .option(
      '--keep <item>',
      'with --revoke-access: a name or id that stays valid; can be repeated',
      collectText,
    );

/** @throws CliError BAD_USAGE */
export const revokesAccess = ({ revokeAccess = false, keep }: RevokeAccessOptions): boolean => {
  if (keep && !revokeAccess) throw usageError('--keep requires --revoke-access.');
  return revokeAccess;
};

const formatPlan = (items: readonly Item[], keep: readonly string[]): string => {
  const formatAction = ({ kind, itemId, name }: Item): string => {
    if (keep.some((kept) => kept === itemId || kept.trim().toLowerCase() === name.toLowerCase()))
      return 'keep';
    return kind === 'JOIN_TOKEN' ? 'rotate' : 'revoke';
  };
  return formatTable(
    ['ACTION', 'KIND', 'NAME', 'ID', 'LAST USED'],
    items.map((item) => [
      formatAction(item),
      kindLabels[item.kind] ?? item.kind,
      item.name,
      item.kind === 'API_KEY' || item.kind === 'ENROLMENT' ? item.itemId : '',
      item.kind === 'API_KEY' ? formatTimeAgo(item.lastUsedAt) || 'never' : '',
    ]),
  );
};

/** Leaves out the warnings of the change, because the revocation reports what remains in the end. */
export const createAccountChange =
  <Input extends CommonInput, Payload extends MutationPayload>(
    session: Session,
    document: ActionDocument<Input, Payload>,
    toInput: (accountId: string) => Omit<Input, keyof CommonInput>,
    options: ActionOptions,
  ): AccountChange =>
  async (accountId, isAfterRevocation) => {
    const result = await performAction(session, document, toInput(accountId), options, {
      reviewed: new Set(),
    });
    // The one JSON document is that of the revocation, or of a failure that prevents it.
    const omitsJson =
      session.format === 'json' &&
      (isAfterRevocation || exitStatusFromOperation(result.operation) === 'succeeded');
    return reportResult(omitsJson ? { ...session, out: () => undefined } : session, {
      ...result,
      operation: { ...result.operation, warnings: [] },
    });
  };

/** @param reference the id of a key, or the name or id of a user. */
export const runRevokeAccess = async (
  session: Session,
  reference: string,
  options: RevokeAccessOptions & ActionOptions,
  {
    keepHolder = false,
    before,
    after,
  }: { keepHolder?: boolean; before?: AccountChange | undefined; after?: AccountChange } = {},
): Promise<ExitStatus> => {
  const { remainingAccess } = await session.request(RemainingAccessDocument, { holder: reference });
  if (!remainingAccess)
    throw notFoundError(`There is no user ${reference}.`, 'List accounts: skep account ls');
  const { holder, hasAccount } = remainingAccess;
  const { keep = [] } = options;
  const input = { holder: holder.actorId, keepHolder, keep };
  const dryRun = await performAction(session, RevokeAccessDocument, input, { ...options, dryRun: true });
  if (dryRun.operation.failure) return reportResult(session, dryRun);

  const items = remainingAccess.items.filter(({ isRevocable }) => isRevocable);
  const asks = items.length > 0 && !options.dryRun && session.isTerminal && mayAskUser(session, options);
  if (items.length > 0 && (asks || !session.quiet)) session.err(formatPlan(items, keep));
  const reviewed: PrintedWarnings = new Set();
  if (asks) {
    printWarnings(session, dryRun.operation.warnings, reviewed);
    session.hint('To keep one of them, add --keep NAME');
    await requireConfirmation(session);
  }
  const revoke = async (): Promise<ExitStatus> => {
    const result = options.dryRun
      ? dryRun
      : await performAction(session, RevokeAccessDocument, input, options, { reviewed });
    return reportResult(session, result, () => [holder.name]);
  };
  return runInSequence(session, options, [
    ...(before ? [() => before(holder.actorId, false)] : []),
    revoke,
    ...(after && hasAccount ? [() => after(holder.actorId, true)] : []),
  ]);
};
