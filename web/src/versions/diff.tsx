// Shows the differences between two texts, or between the fields of two specs.
import '../style/editor.css';
import { type DiffLine, diffLines } from '../../../shared/line-diff.ts';
import { formatJsonValue } from '../ui/format.ts';

type FieldChange = { path: string; old: unknown; new: unknown };

const lineStyles = { SAME: [' ', undefined], REMOVED: ['-', 'old'], ADDED: ['+', 'new'] } as const;
const contextLines = 2;
const maxLines = 2_000;

const DiffLines = ({ lines }: { lines: readonly DiffLine[] }) => (
  <pre className="diff wrap">
    {lines.slice(0, maxLines).map(({ kind, text }, index) => (
      // biome-ignore lint/suspicious/noArrayIndexKey: lines can repeat, and the list is only replaced as a whole
      <span key={index} className={lineStyles[kind][1]}>{`${lineStyles[kind][0]} ${text}`}</span>
    ))}
    {lines.length > maxLines && <span>… {lines.length - maxLines} more lines</span>}
  </pre>
);

/** A plan hides environment values, so such a change is a single line. */
const toDiffLines = ({ path, old, new: next }: FieldChange): DiffLine[] => {
  if (old === 'hidden' && next === 'hidden') return [{ kind: 'ADDED', text: `${path} has another value` }];
  return (
    [
      ['REMOVED', old],
      ['ADDED', next],
    ] as const
  ).flatMap(([kind, value]) =>
    value === null ? [] : [{ kind, text: `${path}: ${formatJsonValue(value)}` }],
  );
};

export const FieldDiff = ({ changes }: { changes: readonly FieldChange[] }) => (
  <DiffLines lines={changes.flatMap(toDiffLines)} />
);

/** Shows the changed lines with their neighbours. */
export const TextDiff = ({ oldText, newText }: { oldText: string; newText: string }) => {
  const lines = diffLines(oldText.replaceAll('\r\n', '\n'), newText.replaceAll('\r\n', '\n'));
  const isShown = (index: number): boolean =>
    lines
      .slice(Math.max(0, index - contextLines), index + contextLines + 1)
      .some(({ kind }) => kind !== 'SAME');
  const shown = lines.flatMap((line, index): DiffLine[] => {
    if (isShown(index)) return [line];
    return index === 0 || isShown(index - 1) ? [{ kind: 'SAME', text: '…' }] : [];
  });
  return <DiffLines lines={shown} />;
};
