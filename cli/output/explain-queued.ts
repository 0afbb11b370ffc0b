// Explains why an operation is still queued, naming the operation that blocks it if that is known.

import { quoteForShell } from '../../shared/shell-quote.ts';
import { formatAction } from '../cli-wording.ts';
import { type OperationFieldsFragment, OperationsDocument } from '../generated/documents.ts';
import type { Session } from '../session.ts';

/** Returns an earlier open operation with a common target, or else the only earlier one. */
const findBlockingOperation = async (
  session: Session,
  { id, cluster, targets }: OperationFieldsFragment,
): Promise<OperationFieldsFragment | undefined> => {
  const filter = { open: true, ...(cluster && { cluster: cluster.id }) };
  const { operations } = await session.request(OperationsDocument, { filter, first: 100 });
  const names = new Set(targets.map(({ kind, name }) => `${kind} ${name}`));
  // Ids sort by time.
  const earlier = operations.edges
    .map(({ node }) => node)
    .filter((other) => other.id < id && other.state !== 'QUEUED');
  return (
    earlier.find((other) => other.targets.some(({ kind, name }) => names.has(`${kind} ${name}`))) ??
    (earlier.length === 1 ? earlier[0] : undefined)
  );
};

export const explainQueued = async (
  session: Session,
  operation: OperationFieldsFragment,
): Promise<string> => {
  const blocker = await findBlockingOperation(session, operation).catch(() => undefined);
  return blocker
    ? `${formatAction(blocker.action)} by ${blocker.actor.name} runs first. Cancel that one: skep op cancel ${quoteForShell(blocker.id)}`
    : 'another change runs first, or the managers are slow to answer: skep op ls --open';
};
