// Replaces the bare names that Docker prints after a change with the operation's summary.
import { toSingleLine } from '../../shared/printable.ts';
import { capitalize } from '../../shared/wording.ts';
import { type OperationFieldsFragment, OperationSentenceDocument } from '../generated/documents.ts';
import type { Session } from '../session.ts';

/** Never rejects, because the change has succeeded. Servers up to 0.3.0 have no summaries. */
const fetchSummary = async (session: Session, id: string): Promise<string | null> => {
  const response = await session.request(OperationSentenceDocument, { id }).catch(() => null);
  const parts = response?.operation?.summaryParts;
  if (!parts) return null;
  return toSingleLine(`${capitalize(parts.text)}${parts.values === '' ? '' : ` (${parts.values})`}.`);
};

/**
 * @param lines what the command prints into a pipe
 * @returns null if the lines say more than names and ids, as a sentence or a secret does, or if there is no summary
 */
export const summarizeSuccess = async (
  session: Session,
  { id, targets }: OperationFieldsFragment,
  lines: readonly string[],
): Promise<string[] | null> => {
  const names = new Set([...session.args, ...targets.map(({ name }) => name)]);
  // The id of a new object stays, because the next command may need it.
  const ids = lines.filter((line) => !names.has(line));
  if (lines.length === 0 || !ids.every((line) => targets.some((target) => target.id === line))) return null;
  const summary = await fetchSummary(session, id);
  return summary === null ? null : [summary, ...ids.map((line) => `ID: ${toSingleLine(line)}`)];
};
