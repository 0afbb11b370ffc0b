// Sends a mutation, waits for its operation to finish and reports the result.
import { randomUUID } from 'node:crypto';
import { formatTime } from '../shared/format-time.ts';
import { isFinal } from '../shared/operation-states.ts';
import { hasControlCharacters, toSingleLine } from '../shared/printable.ts';
import { sh } from '../shared/shell-quote.ts';
import { CliError, interruptedBeforeChange } from './cli-error.ts';
import { type ExitStatus, exitStatusFromOperation } from './exit-codes.ts';
import { createOperationFinder } from './find-operation.ts';
import { followOperation, isServerUnreachable, waitBeforeRetry } from './follow-operation.ts';
import type { Guard, OperationFieldsFragment, TypedDocumentString } from './generated/documents.ts';
import { printFailedTaskLogs } from './output/failed-task-logs.ts';
import { formatFailureAdvice, formatFailureCauses, formatFailureCodes } from './output/format-failure.ts';
import { formatJson } from './output/format-json.ts';
import { describeDryRun } from './output/format-operation.ts';
import { printShortRefusal } from './output/print-refusal.ts';
import { createProgressReporter } from './output/progress.ts';
import { summarizeSuccess } from './output/success-summary.ts';
import { listWarningsToPrint, type PrintedWarnings, printWarnings } from './output/warnings.ts';
import { reviewChange } from './review-change.ts';
import type { Session } from './session.ts';

/** The options that every action accepts. */
export type ActionOptions = {
  reason?: string;
  dryRun?: boolean;
  /**
   * How long to wait, in seconds; undefined waits until the operation finishes. False is --no-wait, which with
   * --quiet prints the id of an operation that is still open.
   */
  wait?: number | false;
  override?: Guard[];
  idempotencyKey?: string;
  /** Skips the question before a risky change. */
  yes?: boolean;
};

export type CommonInput = {
  reason?: string | null | undefined;
  dryRun?: boolean | null | undefined;
  waitSeconds?: number | null | undefined;
  override?: Guard[] | null | undefined;
  idempotencyKey?: string | null | undefined;
};

export type MutationPayload = OperationFieldsFragment | { operation: OperationFieldsFragment };
/** A mutation with a single field that returns an operation, or a payload that contains one. */
export type ActionDocument<Input, Payload extends MutationPayload> = TypedDocumentString<
  Record<string, Payload>,
  { input: Input }
>;

export type ActionResult<Payload> = {
  operation: OperationFieldsFragment;
  payload: Payload;
  printedWarnings?: PrintedWarnings;
};

const getOperation = (payload: MutationPayload): OperationFieldsFragment =>
  'operation' in payload ? payload.operation : payload;

/**
 * How long one request waits when --wait is not set, because proxies cut off longer requests. After that, the
 * CLI waits on events.
 */
const defaultRequestSeconds = 45;
const maxRequestSeconds = 120;
/**
 * After this delay the CLI fetches the operation, so that it can show progress and name the operation on
 * Ctrl-C.
 */
const progressDelayMs = 1_000;

/**
 * Sends one mutation and waits as long as --wait specifies. Ctrl-C stops the wait and names the operation,
 * which continues. On a terminal, a dry run shows the warnings first. A script is spared that request, and gets
 * them with the progress.
 *
 * @param secret the response contains a secret that is returned only once, so the request is not repeated to
 * show progress
 * @param reviewed what the command printed from a dry run of its own, which is then not repeated
 */
export const performAction = async <Input extends CommonInput, Payload extends MutationPayload>(
  session: Session,
  document: ActionDocument<Input, Payload>,
  actionInput: Omit<Input, keyof CommonInput>,
  options: ActionOptions,
  { secret = false, reviewed }: { secret?: boolean; reviewed?: PrintedWarnings } = {},
): Promise<ActionResult<Payload>> => {
  const dryRun = options.dryRun === true;
  const printedWarnings: PrintedWarnings = reviewed ?? new Set();
  if (!dryRun && !reviewed && session.isTerminal && !session.settings.isCi) {
    const { operation } = await performAction(session, document, actionInput, { ...options, dryRun: true });
    await reviewChange(session, operation, options, printedWarnings);
  }
  const startedAt = Date.now();
  const limitMs =
    options.wait === false ? 0 : options.wait === undefined ? Number.POSITIVE_INFINITY : options.wait * 1_000;
  const idempotencyKey = dryRun ? undefined : (options.idempotencyKey ?? randomUUID());
  const toInput = (waitSeconds: number) =>
    ({
      ...actionInput,
      reason: options.reason,
      dryRun: dryRun || undefined,
      override: options.override,
      idempotencyKey,
      waitSeconds,
    }) as unknown as Input;
  const send = async (waitSeconds: number): Promise<Payload> => {
    const [payload] = Object.values(await session.request(document, { input: toInput(waitSeconds) }));
    if (payload === undefined) throw new CliError('failed', 'INTERNAL', 'The server returned no operation.');
    return payload;
  };
  const retryUntilReachable = async (firstError: unknown): Promise<Payload> => {
    let lastError = firstError;
    while (!session.signal.aborted && Date.now() - startedAt < limitMs) {
      await waitBeforeRetry(session.signal);
      try {
        return await send(0);
      } catch (error) {
        if (!isServerUnreachable(error)) throw error;
        lastError = error;
      }
    }
    throw lastError;
  };
  const fetchOperation = createOperationFinder(
    session,
    { query: String(document), variables: { input: toInput(maxRequestSeconds) } },
    async () => getOperation(await send(0)),
  );

  const progress = createProgressReporter(session, printedWarnings);
  let wasRepeated = false;
  let latest: OperationFieldsFragment | null = null;
  const interrupted = new Promise<'interrupted'>((resolve) => {
    if (session.signal.aborted) resolve('interrupted');
    session.signal.addEventListener('abort', () => resolve('interrupted'), { once: true });
  });
  const finished = new AbortController();
  const watchProgress = async (): Promise<void> => {
    let found = await fetchOperation();
    while (found === null) {
      await waitBeforeRetry(finished.signal);
      if (finished.signal.aborted) return;
      found = await fetchOperation();
    }
    latest ??= found;
    for await (const update of followOperation(session, latest.id, { signal: finished.signal })) {
      latest = update;
      progress.show(update);
    }
  };
  const progressTimer =
    dryRun || secret || limitMs === 0
      ? undefined
      : setTimeout(() => void watchProgress().catch(() => undefined), progressDelayMs);
  try {
    const first = send(
      limitMs === Number.POSITIVE_INFINITY
        ? defaultRequestSeconds
        : Math.min(limitMs / 1_000, maxRequestSeconds),
    ).catch(async (error: unknown) => {
      // Retry only if the server accepted the operation: after a restart, it finds the operation by its
      // idempotency key.
      if (latest === null || !isServerUnreachable(error)) throw error;
      wasRepeated = true;
      return retryUntilReachable(error);
    });
    const payload = await Promise.race([first, interrupted]);
    if (payload === 'interrupted') {
      first.catch(() => undefined);
      if (dryRun) throw interruptedBeforeChange();
      throw await createInterruptedError(latest ?? (await fetchOperation().catch(() => null)));
    }
    latest = getOperation(payload);
    if (latest.isReplay && options.idempotencyKey !== undefined && !wasRepeated)
      session.err(
        `Warning: this idempotency key was already used at ${formatTime(latest.startedAt)}. The result is that of the earlier request, and nothing was started now.`,
      );
    if (options.wait === false && session.quiet && session.format !== 'json' && !isFinal(latest.state))
      session.out(latest.id);
    const remainingMs = limitMs - (Date.now() - startedAt);
    if (!isFinal(latest.state) && remainingMs > 0) {
      const deadline = new AbortController();
      const timer =
        remainingMs === Number.POSITIVE_INFINITY
          ? undefined
          : setTimeout(() => deadline.abort(), remainingMs);
      try {
        for await (const update of followOperation(session, latest.id, {
          signal: AbortSignal.any([deadline.signal, session.signal]),
          alreadyReceived: true,
        })) {
          latest = update;
          progress.show(update);
        }
      } catch (error) {
        if (!session.signal.aborted) throw error;
      } finally {
        clearTimeout(timer);
      }
      if (session.signal.aborted && !isFinal(latest.state)) throw await createInterruptedError(latest);
    }
    progress.showLastSteps(latest);
    return { operation: withOriginalWarnings(latest, getOperation(payload)), payload, printedWarnings };
  } finally {
    clearTimeout(progressTimer);
    finished.abort();
    progress.end();
  }
};

/** Only the response to the mutation says which value a warning is about. Later warnings are appended. */
const withOriginalWarnings = (
  latest: OperationFieldsFragment,
  response: OperationFieldsFragment,
): OperationFieldsFragment => ({
  ...latest,
  warnings: latest.warnings.map((warning, index) => {
    const original = response.warnings[index];
    return original?.code === warning.code ? original : warning;
  }),
});

const createInterruptedError = async (operation: OperationFieldsFragment | null): Promise<CliError> =>
  operation === null
    ? new CliError(
        'interrupted',
        'INTERRUPTED',
        'Stopped waiting. The change may have started.',
        'List open operations: skep op ls --open',
      )
    : new CliError(
        'interrupted',
        'INTERRUPTED',
        `Stopped waiting. Operation ${operation.id} continues (${operation.state}).`,
        sh`Follow it: skep op wait ${operation.id}; cancel it: skep op cancel ${operation.id}`,
      );

/** A result can be a table, so only the line breaks of the names in it are escaped. */
const escapeTargetNames = (text: string, { targets }: OperationFieldsFragment): string =>
  targets
    .filter(({ name }) => hasControlCharacters(name))
    .reduce((escaped, { name }) => escaped.replaceAll(name, () => toSingleLine(name)), text);

type ResultLines<Payload> = (operation: OperationFieldsFragment, payload: Payload) => readonly string[];

/**
 * Prints the result of an action.
 * @param getLines the output that Docker would print; used only on success
 */
export const reportResult = async <Payload>(
  session: Session,
  { operation, payload, printedWarnings }: ActionResult<Payload>,
  getLines: ResultLines<Payload> = () => [],
): Promise<ExitStatus> => {
  const status = exitStatusFromOperation(operation);
  const warnings = listWarningsToPrint(operation);
  if (status === 'succeeded') printWarnings(session, warnings, printedWarnings);
  if (session.format === 'json') session.out(formatJson(payload));
  else if (status === 'succeeded' && operation.dryRun) session.out(describeDryRun(operation));
  else if (status === 'succeeded') {
    const lines = getLines(operation, payload);
    const summary = session.isPretty.out ? await summarizeSuccess(session, operation, lines) : null;
    if (summary) session.summarizedIds.add(operation.id);
    for (const line of summary ?? lines.map((text) => escapeTargetNames(text, operation))) session.out(line);
  }
  if (status === 'succeeded') return status;
  if (operation.state === 'REFUSED' && session.isPretty.err && !session.verbose) {
    printShortRefusal(session, operation, printedWarnings);
    return status;
  }
  for (const line of formatFailureCauses(operation)) session.err(line);
  await printFailedTaskLogs(session, operation);
  for (const line of formatFailureAdvice(operation)) session.err(line);
  printWarnings(session, warnings, printedWarnings);
  for (const line of formatFailureCodes(operation)) session.err(line);
  return status;
};

/** Says that a command found everything as requested. Standard output stays as Docker prints it. */
export const reportUnchanged = (session: Session, operations: readonly OperationFieldsFragment[]): void => {
  const isUnchanged = operations.every(({ unchanged, dryRun }) => unchanged && !dryRun);
  const isStated = operations.every(({ id }) => session.summarizedIds.has(id));
  if (isUnchanged && !isStated && !session.quiet && session.format !== 'json')
    session.err('Nothing changed.');
};

export const listTargetNames = ({ targets }: OperationFieldsFragment): string[] =>
  targets.map(({ name }) => name);

/** Performs an action and prints its result. */
export const runAction = async <Input extends CommonInput, Payload extends MutationPayload>(
  session: Session,
  document: ActionDocument<Input, Payload>,
  actionInput: Omit<Input, keyof CommonInput>,
  options: ActionOptions,
  lines?: ResultLines<Payload>,
): Promise<ExitStatus> => {
  const result = await performAction(session, document, actionInput, options);
  const status = await reportResult(session, result, lines);
  reportUnchanged(session, [result.operation]);
  return status;
};
