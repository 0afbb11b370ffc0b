// Replaces the bare names and fixed sentences that Docker prints after a change with the operation's summary.
import { toSingleLine } from '../../shared/printable.ts';
import { capitalize } from '../../shared/wording.ts';
import { type OperationFieldsFragment, OperationSentenceDocument } from '../generated/documents.ts';
import type { Session } from '../session.ts';

/** Docker's sentences for these actions say "this node" or less than the summary does. */
const actionsWithDockerSentences: readonly string[] = [
  'joinHosts',
  'leaveSwarm',
  'promoteNodes',
  'demoteNodes',
];

/** @returns the lines that follow the summary, or null if the summary cannot replace the output */
const listLinesAfterSummary = (
  session: Session,
  { action, targets }: OperationFieldsFragment,
  lines: readonly string[],
): string[] | null => {
  if (actionsWithDockerSentences.includes(action)) return [];
  // The instructions for joining follow Docker's sentence.
  if (action === 'initCluster') return lines.slice(1);
  const names = new Set([...session.args, ...targets.map(({ name }) => name)]);
  // The id of a new object stays, because the next command may need it.
  const ids = lines.filter((line) => !names.has(line));
  return ids.every((line) => targets.some((target) => target.id === line))
    ? ids.map((line) => `ID: ${toSingleLine(line)}`)
    : null;
};

/** Never rejects, because the change has succeeded. Servers up to 0.3.0 have no summaries. */
const fetchSummary = async (session: Session, id: string): Promise<string | null> => {
  const response = await session.request(OperationSentenceDocument, { id }).catch(() => null);
  const parts = response?.operation?.summaryParts;
  if (!parts) return null;
  return toSingleLine(`${capitalize(parts.text)}${parts.values === '' ? '' : ` (${parts.values})`}.`);
};

/**
 * @param lines what the command prints into a pipe
 * @returns null if the lines say more than the summary, as a secret does, or if there is no summary
 */
export const summarizeSuccess = async (
  session: Session,
  operation: OperationFieldsFragment,
  lines: readonly string[],
): Promise<string[] | null> => {
  const rest = listLinesAfterSummary(session, operation, lines);
  if (lines.length === 0 || rest === null) return null;
  const summary = await fetchSummary(session, operation.id);
  return summary === null ? null : [summary, ...rest];
};
