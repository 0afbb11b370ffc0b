// Compares two texts line by line.

export type DiffLine = { kind: 'SAME' | 'REMOVED' | 'ADDED'; text: string };

/** Beyond this many comparisons, the differing middle is reported as replaced. */
const maxCells = 4_000_000;

const splitLines = (text: string): string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));
const toLines = (kind: DiffLine['kind'], texts: readonly string[]): DiffLine[] =>
  texts.map((text) => ({ kind, text }));

/** Uses the longest common subsequence. */
function diffMiddle(old: readonly string[], next: readonly string[]): DiffLine[] {
  const width = next.length + 1;
  if (old.length * width > maxCells) return [...toLines('REMOVED', old), ...toLines('ADDED', next)];
  const lengths = new Uint32Array((old.length + 1) * width);
  const at = (row: number, column: number): number => lengths[row * width + column] ?? 0;
  for (let row = old.length - 1; row >= 0; row -= 1)
    for (let column = next.length - 1; column >= 0; column -= 1)
      lengths[row * width + column] =
        old[row] === next[column]
          ? at(row + 1, column + 1) + 1
          : Math.max(at(row + 1, column), at(row, column + 1));
  const lines: DiffLine[] = [];
  let [row, column] = [0, 0];
  while (row < old.length && column < next.length) {
    const kind =
      old[row] === next[column] ? 'SAME' : at(row + 1, column) >= at(row, column + 1) ? 'REMOVED' : 'ADDED';
    lines.push({ kind, text: (kind === 'ADDED' ? next[column] : old[row]) ?? '' });
    if (kind !== 'ADDED') row += 1;
    if (kind !== 'REMOVED') column += 1;
  }
  return [...lines, ...toLines('REMOVED', old.slice(row)), ...toLines('ADDED', next.slice(column))];
}

/** Returns all lines of both texts, in order. */
export function diffLines(oldText: string, newText: string): DiffLine[] {
  const [old, next] = [splitLines(oldText), splitLines(newText)];
  const shorter = Math.min(old.length, next.length);
  let [start, end] = [0, 0];
  while (start < shorter && old[start] === next[start]) start += 1;
  while (start + end < shorter && old.at(-end - 1) === next.at(-end - 1)) end += 1;
  return [
    ...toLines('SAME', old.slice(0, start)),
    ...diffMiddle(old.slice(start, old.length - end), next.slice(start, next.length - end)),
    ...toLines('SAME', old.slice(old.length - end)),
  ];
}
