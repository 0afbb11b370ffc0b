// Shows an operation's progress: as a bar on a terminal, otherwise as one line per step.

import type { SingleBar } from 'cli-progress';
import { isFinal } from '../../shared/operation-states.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { formatAction } from '../cli-wording.ts';
import type { OperationFieldsFragment } from '../generated/documents.ts';
import { isLegacyInstruction, translateLegacyText } from '../legacy-wording.ts';
import { parseOlderServerWaitReason } from '../older-server.ts';
import type { Session } from '../session.ts';
import { explainQueued } from './explain-queued.ts';
import { listWarningsToPrint, type PrintedWarnings, printWarnings } from './warnings.ts';

type OperationProgress = NonNullable<OperationFieldsFragment['progress']>;

export type ProgressReporter = {
  show(operation: OperationFieldsFragment): void;
  /** Names the steps that no earlier update has shown. */
  showLastSteps(operation: OperationFieldsFragment): void;
  end(): void;
};

/** The targets of these actions are named steps, which say more than their count. */
const hasNamedSteps = ({ action, dryRun, state }: OperationFieldsFragment): boolean =>
  action === 'rebuildCluster' && !dryRun && state !== 'REFUSED';

type WaitReason = { stepIndex: number; text: string; isInstruction: boolean };

/**
 * Lists what the operation is waiting for, such as tasks that are not running or a host under
 * maintenance.
 */
const listWaitReasons = ({ steps, targets }: OperationFieldsFragment): WaitReason[] => {
  const isAnyTargetRunning = targets.some(({ state }) => state === 'RUNNING');
  const describeWait = ({ name, state, detail, waitReason }: (typeof steps)[number]): string | [] => {
    if (state !== 'RUNNING' || detail === null) return [];
    if (name === 'converge')
      return (waitReason === undefined ? parseOlderServerWaitReason(detail) : waitReason) ?? [];
    if (['await empty', 'move tasks', 'await services'].includes(name)) return detail;
    // While a node is in maintenance, it is the reason why the next one waits.
    if (name === 'await turn') return isAnyTargetRunning ? [] : translateLegacyText(detail);
    return name === 'go-ahead' || name === 'back' ? translateLegacyText(detail) : (waitReason ?? []);
  };
  return steps.flatMap((step, stepIndex) =>
    [describeWait(step)].flat().map((text) => ({
      stepIndex,
      text,
      isInstruction:
        step.awaitedAction === undefined ? isLegacyInstruction(text) : step.awaitedAction !== null,
    })),
  );
};

const formatWaitReasons = (texts: readonly string[]): string =>
  texts.length > 0 ? `: ${texts.join('; ')}` : '';

/** How long an operation may stay queued before the CLI prints the reason. */
const queuedNoticeDelayMs = 3_000;

export const createProgressReporter = (
  session: Session,
  printedWarnings: PrintedWarnings,
): ProgressReporter => {
  let bar: SingleBar | null = null;
  let hasEnded = false;
  let lastLine = '';
  let queuedTimer: NodeJS.Timeout | undefined;
  const draw = async (
    operation: OperationFieldsFragment,
    { done, total, unit }: OperationProgress,
  ): Promise<void> => {
    const { state: operationState } = operation;
    const action = formatAction(operation.action);
    const reasons = listWaitReasons(operation).map((reason) =>
      reason.isInstruction ? 'see above' : reason.text,
    );
    const state = `${operationState}${formatWaitReasons([...new Set(reasons)])}`;
    if (!bar) {
      const { default: cliProgress } = await import('cli-progress');
      if (hasEnded || bar) return;
      bar = new cliProgress.SingleBar({
        format: '{action} [{bar}] {value}/{total} {unit} | {duration_formatted} | {state}',
        hideCursor: true,
        clearOnComplete: true,
        stream: process.stderr,
        barsize: 30,
      });
      bar.start(total, done, { action, unit, state });
    }
    bar.setTotal(total);
    bar.update(done, { action, unit, state });
  };
  const printAboveBar = (text: string): void => {
    bar?.stop();
    bar = null;
    session.err(text);
  };
  const printedInstructions = new Set<string>();
  /** The bar is cut at the terminal's width, so an instruction gets a line of its own, once per wait. */
  const printInstructions = (operation: OperationFieldsFragment): void => {
    const texts = new Set<string>();
    for (const { stepIndex, text } of listWaitReasons(operation).filter(
      ({ isInstruction }) => isInstruction,
    )) {
      const key = `${stepIndex} ${text}`;
      if (!printedInstructions.has(key)) texts.add(text);
      printedInstructions.add(key);
    }
    for (const text of texts) printAboveBar(toSingleLine(text));
  };
  const printedSteps = new Set<number>();
  const printStartedSteps = ({ targets }: OperationFieldsFragment): void => {
    for (const [index, { name, state }] of targets.entries()) {
      if (state === 'PENDING' || state === 'SKIPPED' || printedSteps.has(index)) continue;
      printedSteps.add(index);
      printAboveBar(`[${index + 1}/${targets.length}] ${toSingleLine(name)}`);
    }
  };
  const returnedNodeIds = new Set<string | null>();
  /** The step that ends with a node's return names the versions of its engine. */
  const printReturnedNodes = ({ action, targets, steps }: OperationFieldsFragment): void => {
    if (action !== 'rollMaintenance') return;
    for (const { id, state } of targets) {
      if (state !== 'SUCCEEDED' || returnedNodeIds.has(id)) continue;
      returnedNodeIds.add(id);
      const detail = steps.findLast(({ name, target }) => name === 'back' && target === id)?.detail;
      if (detail) printAboveBar(toSingleLine(detail));
    }
  };
  return {
    showLastSteps: (operation) => {
      if (!session.quiet) printReturnedNodes(operation);
      if (session.quiet || !hasNamedSteps(operation)) return;
      printWarnings({ ...session, err: printAboveBar }, listWarningsToPrint(operation), printedWarnings);
      printStartedSteps(operation);
    },
    show: (operation) => {
      const { progress, state } = operation;
      const action = formatAction(operation.action);
      if (hasEnded) return;
      // Events mask the values in warnings about a stack file, so those wait for the response to the mutation.
      const warnings = listWarningsToPrint(operation).filter(({ code }) => code !== 'STACK_FILE');
      printWarnings({ ...session, err: printAboveBar }, warnings, printedWarnings);
      if (session.quiet) return;
      const isExplained = warnings.some(({ code }) => code === 'WAITS_FOR_UPDATE');
      if (state !== 'QUEUED' || isExplained) clearTimeout(queuedTimer);
      else
        queuedTimer ??= setTimeout(async () => {
          const reason = await explainQueued(session, operation);
          if (!hasEnded) printAboveBar(`${action}: waits: ${reason}`);
        }, queuedNoticeDelayMs);
      if (hasNamedSteps(operation)) printStartedSteps(operation);
      printReturnedNodes(operation);
      if (session.isTerminal && !isFinal(state)) printInstructions(operation);
      // The command prints the result. Its event races with the response, so a line for it would appear only sometimes.
      if (!progress || isFinal(state)) return;
      if (session.isTerminal) {
        void draw(operation, progress);
        return;
      }
      const reason = formatWaitReasons(listWaitReasons(operation).map(({ text }) => text));
      const count = `${action}: ${progress.done} of ${progress.total} ${progress.unit}, ${state}`;
      const text =
        hasNamedSteps(operation) || progress.total === 0
          ? reason && `${action}: waits${reason}`
          : `${count}${reason}`;
      // The end of a wait is no news while the count stays the same.
      if (text === '' || text === lastLine || (reason === '' && lastLine.startsWith(count))) return;
      session.err(text);
      lastLine = text;
    },
    end: () => {
      hasEnded = true;
      clearTimeout(queuedTimer);
      bar?.stop();
    },
  };
};
