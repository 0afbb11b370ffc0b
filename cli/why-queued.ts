// Says why a change is still waiting: which operation runs first, if that is known.
import { type OperationFieldsFragment, OperationsDocument } from './generated/documents.ts';
import { inOwnWords } from './own-words.ts';
import type { Session } from './session.ts';

/** The one that changes the same things; else the only one there is. */
const inTheWay = async (
  session: Session,
  { id, cluster, targets }: OperationFieldsFragment,
): Promise<OperationFieldsFragment | undefined> => {
  const filter = { open: true, ...(cluster && { cluster: cluster.id }) };
  const { operations } = await session.ask(OperationsDocument, { filter, first: 100 });
  const names = new Set(targets.map(({ kind, name }) => `${kind} ${name}`));
  // Ids sort by time.
  const before = operations.edges
    .map(({ node }) => node)
    .filter((other) => other.id < id && other.state !== 'QUEUED');
  return (
    before.find((other) => other.targets.some(({ kind, name }) => names.has(`${kind} ${name}`))) ??
    (before.length === 1 ? before[0] : undefined)
  );
};

export const whyQueued = async (session: Session, operation: OperationFieldsFragment): Promise<string> => {
  const first = await inTheWay(session, operation).catch(() => undefined);
  return first
    ? `${inOwnWords(first.action)} by ${first.actor.name} runs first. Cancel that one: skep op cancel ${first.id}`
    : 'another change runs first, or the managers are slow to answer: skep op ls --open';
};
