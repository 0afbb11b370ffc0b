// Reports on a command of a maintenance, and waits for the answer however long that takes.
import { randomUUID } from 'node:crypto';
import { isFinal } from '../../shared/operation-states.ts';
import { waitBeforeRetry } from '../follow-operation.ts';
import {
  CancelOperationDocument,
  type ProceedMaintenanceInput,
  ReportCommandDocument,
  type ReportCommandMutation,
} from '../generated/documents.ts';
import type { Session } from '../session.ts';

export type Report = ReportCommandMutation['proceedMaintenance'];

/** Proxies cut off much longer requests. */
const waitSeconds = 30;

/** The server may be away for long, because it can run on the node that reboots. */
const isRetryable = (error: unknown): boolean => error instanceof Error && Object(error).retryable === true;

/**
 * @param signal ends the wait. A START is then cancelled, so that it drains no node.
 * @returns the report's operation, which is open only after an abort.
 */
export const reportCommand = async (
  session: Session,
  input: ProceedMaintenanceInput,
  signal: AbortSignal,
): Promise<Report> => {
  const idempotencyKey = randomUUID();
  const send = async (seconds: number): Promise<Report> => {
    const variables = { input: { ...input, idempotencyKey, waitSeconds: seconds } };
    return (await session.request(ReportCommandDocument, variables)).proceedMaintenance;
  };
  let onAbort = (): void => undefined;
  const aborted = new Promise<null>((resolve) => {
    onAbort = () => resolve(null);
  });
  signal.addEventListener('abort', onAbort);
  try {
    while (!signal.aborted) {
      const report = await Promise.race([send(waitSeconds), aborted]).catch(async (error: unknown) => {
        if (!isRetryable(error)) throw error;
        await waitBeforeRetry(signal);
        return null;
      });
      if (report && isFinal(report.state)) return report;
    }
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
  const report = await send(0);
  if (input.command !== 'START' || isFinal(report.state)) return report;
  await session.request(CancelOperationDocument, { input: { id: report.id } });
  return send(waitSeconds);
};
