// Restores the line breaks of an edited text, because a textarea turns each of them into LF.
import { diffLines } from '../../../shared/line-diff.ts';

const lineBreak = /\r\n?|\n/g;

/** An unchanged line keeps its line break. A new line gets that of the line that it replaces or follows. */
export const restoreLineBreaks = (original: string, edited: string): string => {
  if (!original.includes('\r')) return edited;
  const breaks = original.match(lineBreak) ?? [];
  const text = edited.replace(lineBreak, '\n');
  let [index, current] = [0, breaks[0] ?? '\n'];
  let restored = '';
  for (const line of diffLines(original.replace(lineBreak, '\n'), text)) {
    if (line.kind !== 'ADDED') current = breaks[index++] ?? current;
    if (line.kind !== 'REMOVED') restored += `${line.text}${current}`;
  }
  return text.endsWith('\n') ? restored : restored.replace(/(?:\r\n?|\n)$/, '');
};
