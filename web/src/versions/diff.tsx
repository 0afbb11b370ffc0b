// Shows the differences between two texts, or between the fields of two specs.
import '../style/editor.css';
import { type Change, toValueChanges, type ValueChange } from '../../../shared/activity/value-changes.ts';
import { type DiffLine, diffLines } from '../../../shared/line-diff.ts';

const lineStyles = { SAME: [' ', undefined], REMOVED: ['-', 'old'], ADDED: ['+', 'new'] } as const;
const contextLines = 2;
const maxLines = 2_000;

const DiffLines = ({ lines }: { lines: readonly DiffLine[] }) => (
  <pre className="diff">
    {lines.slice(0, maxLines).map(({ kind, text }, index) => (
      // biome-ignore lint/suspicious/noArrayIndexKey: lines can repeat, and the list is only replaced as a whole
      <span key={index} className={lineStyles[kind][1]}>{`${lineStyles[kind][0]} ${text}`}</span>
    ))}
    {lines.length > maxLines && <span>… {lines.length - maxLines} more lines</span>}
  </pre>
);

/** @param showsKind is false for a new or removed object, all of whose values were added or removed. */
export const ValueChanges = ({
  changes,
  showsKind = true,
}: {
  changes: readonly ValueChange[];
  showsKind?: boolean;
}) =>
  changes.length > 0 && (
    <pre className="diff">
      {changes.slice(0, maxLines).map(({ field, kind, old, new: next }, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a field can change twice, and the list is only replaced as a whole
        <span key={index}>
          <b>{field}:</b> {((old ?? next) === null || (showsKind && kind !== 'changed')) && `${kind} `}
          {old}
          {old !== null && next !== null && ' → '}
          {next !== null && <span className="new">{next}</span>}
        </span>
      ))}
      {changes.length > maxLines && <span>… {changes.length - maxLines} more changes</span>}
    </pre>
  );

export const FieldDiff = ({ changes }: { changes: readonly Change[] }) => (
  <ValueChanges changes={toValueChanges(changes)} />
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
