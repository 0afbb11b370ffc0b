// Shows the values before and after a change, side by side.
import '../style/activity.css';
import '../style/editor.css';
import { type CompletedAction, toFieldChanges } from './describe-changes.ts';

const isEmpty = (value: unknown): boolean =>
  value === null ||
  value === undefined ||
  value === '' ||
  (Array.isArray(value) && value.length === 0) ||
  (typeof value === 'object' && Object.keys(value).length === 0);

/** Docker’s lists of `{ key, value }` are formatted as `key=value` for readability. */
const formatValue = (value: unknown): string => {
  if (typeof value === 'string') return value;
  if (Array.isArray(value))
    return value
      .map((item: unknown) => {
        const { key, value: entryValue } = (item ?? {}) as { key?: unknown; value?: unknown };
        return typeof key === 'string' && typeof entryValue === 'string'
          ? `${key}=${entryValue}`
          : formatValue(item);
      })
      .join(', ');
  return JSON.stringify(value);
};

/** Formats a field as `restart policy: …` and a label as `zone=a`. */
const formatField = (field: string, value: unknown): string =>
  field.startsWith('labels.')
    ? `${field.slice('labels.'.length)}=${formatValue(value)}`
    : `${field.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)}: ${formatValue(value)}`;

export const BeforeAfter = ({ done }: { done: CompletedAction }) => {
  const isSingleTarget =
    new Set(done.changes.map(({ path }) => path.split('.')[0])).size <= 1 || done.targets.length === 1;
  const fieldChanges = toFieldChanges(done);
  const formatLines = (side: 'old' | 'new'): readonly string[] =>
    fieldChanges
      .filter((change) => !isEmpty(change[side]))
      .map(({ target, field, ...values }) => {
        const name = isSingleTarget || !target ? '' : `${target.name}: `;
        return name + formatField(field, values[side]);
      });
  const [before, after] = [formatLines('old'), formatLines('new')];
  if (before.length + after.length === 0) return null;
  const side = (title: string, texts: readonly string[]) => (
    <div>
      <h3>{title}</h3>
      <pre className="diff">
        {texts.length === 0 && <span>–</span>}
        {texts.map((text) => (
          <span key={text}>{text}</span>
        ))}
      </pre>
    </div>
  );
  return (
    <div className="pair">
      {side('Before', before)}
      {side('After', after)}
    </div>
  );
};
