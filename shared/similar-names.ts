// Matches machine names as users type them: in a different case, with or without the domain, or with a typo.

/**
 * Whether the names differ only in case, or one is the other without its domain. Different domains mean
 * different machines.
 */
export const isSameMachine = (first: string, second: string): boolean => {
  const [a, b] = [first.toLowerCase(), second.toLowerCase()];
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
};

/** Returns the Levenshtein distance, in which two swapped neighbours count as one edit. */
const editDistance = (from: string, to: string): number => {
  let row = Array.from({ length: to.length + 1 }, (_, column) => column);
  let previousRow = row;
  for (const [rowIndex, letter] of [...from].entries()) {
    const next = [rowIndex + 1];
    for (let column = 1; column <= to.length; column += 1)
      next.push(
        Math.min(
          (next[column - 1] ?? 0) + 1,
          (row[column] ?? 0) + 1,
          (row[column - 1] ?? 0) + (to[column - 1] === letter ? 0 : 1),
          letter === to[column - 2] && from[rowIndex - 1] === to[column - 1]
            ? (previousRow[column - 2] ?? 0) + 1
            : Number.POSITIVE_INFINITY,
        ),
      );
    [previousRow, row] = [row, next];
  }
  return row.at(-1) ?? 0;
};

const maxCompared = 1_000;

/** Returns the closest of the names, or null if none is close enough. */
export const suggestName = (input: string, names: readonly string[]): string | null => {
  const normalized = input.toLowerCase().slice(0, 255);
  const maxEdits = Math.min(2, Math.floor(normalized.length / 3));
  const [best] = names
    .slice(0, maxCompared)
    .map((name) => ({ name, edits: editDistance(normalized, name.toLowerCase().slice(0, 255)) }))
    .filter(({ edits }) => edits <= maxEdits)
    .sort((a, b) => a.edits - b.edits);
  return best?.name ?? null;
};

const getNumbers = (name: string): string => (name.match(/\d+/g) ?? []).map(Number).join();

/** A name with another number, such as web-2 for web-4, is another machine and no typo. */
export const suggestMachineName = (input: string, names: readonly string[]): string | null => {
  const numbers = getNumbers(input);
  return suggestName(
    input,
    names.filter((name) => numbers === '' || getNumbers(name) === numbers),
  );
};
