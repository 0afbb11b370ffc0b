// Splits a failure message, in which the server and Docker chain causes with colons, into a summary and details.

/** `operationId` is that of another operation that is in the way. */
export type FailureParts = { summary: string; details: string[]; operationId?: string };

const partialPattern = /^(\d+ of \d+) targets failed: (.+)$/s;
const conflictPattern = /^([a-z]+[A-Z]\w*)( of .+)? is still running: operation ([\w-]+)$/;
/** Matches the text up to the next colon and space outside of quotes and brackets. */
const clausePattern = /((?:"[^"]*"|“[^”]*”|`[^`]*`|\([^()]*\)|\{[^{}]*\}|.)+?)(?:: |$)/gs;

/** A single word, such as a name or `stack.yml:10`, means nothing alone, so it stays with its neighbour. */
const splitClauses = (line: string): string[] => {
  const parts = Array.from(line.matchAll(clausePattern), ([, part = '']) => part);
  const clauses: string[] = [];
  for (const [index, part] of parts.entries()) {
    const previous = clauses.at(-1);
    const isLastWord = index === parts.length - 1 && !part.includes(' ');
    if (previous !== undefined && (isLastWord || !parts[index - 1]?.includes(' ')))
      clauses[clauses.length - 1] = `${previous}: ${part}`;
    else clauses.push(part);
  }
  return clauses;
};

export const splitFailure = (message: string): FailureParts => {
  const [, count, firstFailure] = partialPattern.exec(message) ?? [];
  if (firstFailure) {
    const parts = splitFailure(firstFailure);
    return { ...parts, details: [...parts.details, `${count} changes failed`] };
  }
  const [, action, targets = '', operationId] = conflictPattern.exec(message) ?? [];
  if (operationId) {
    const subject = action === 'rollMaintenance' ? 'the maintenance' : 'another change';
    return { summary: `${subject}${targets} is still running`, details: [], operationId };
  }
  // Several lines are a list already, such as the errors of a stack file.
  const [summary = message, ...details] = message.includes('\n')
    ? message.split('\n').filter(Boolean)
    : splitClauses(message);
  return { summary, details };
};
