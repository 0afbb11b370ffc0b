// The dialog that compares two versions of a stack or service.
import '../style/form.css';
import { useState } from 'react';
import { VersionDiffDocument, type VersionKind } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Field } from '../ui/field.tsx';
import { formatEnum } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { FieldDiff, TextDiff } from './diff.tsx';

export type VersionSubject = { cluster: string; kind: VersionKind; name: string };

/** @param numbers the versions that are stored. */
export const VersionDiffDialog = ({
  subject,
  numbers,
  from: initialFrom,
  to,
  onClose,
}: {
  subject: VersionSubject;
  numbers: readonly number[];
  from: number;
  to: number;
  onClose: () => void;
}) => {
  const [from, setFrom] = useState(initialFrom);
  const { data, errors, loading, reload } = useLiveQuery(
    VersionDiffDocument,
    { ...subject, from, to },
    { topics: [] },
  );
  const differences = data?.versionDiff;
  return (
    <Dialog
      title={`Changes in version ${to} of ${subject.name}`}
      onClose={onClose}
      footer={<Button onClick={onClose}>Close</Button>}
    >
      <Field label="Compared with">
        <select value={from} onChange={({ currentTarget: { value } }) => setFrom(Number(value))}>
          {numbers
            .filter((number) => number !== to)
            .map((number) => (
              <option key={number} value={number}>
                Version {number}
              </option>
            ))}
        </select>
      </Field>
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="the differences" />}
      {differences === null && errors.length === 0 && (
        <p className="quiet">One of these versions is no longer stored.</p>
      )}
      {differences?.length === 0 && <p className="quiet">No differences.</p>}
      {differences?.map(({ kind, name, change, changes, oldText, newText }) => (
        <div key={`${kind} ${name}`} className="difference" data-difference={name}>
          <b>{name}</b>{' '}
          <span className="quiet">
            {formatEnum(kind)}, {formatEnum(change)}
          </span>
          {changes.length > 0 && <FieldDiff changes={changes} />}
          {(oldText || newText) && <TextDiff oldText={oldText ?? ''} newText={newText ?? ''} />}
        </div>
      ))}
    </Dialog>
  );
};
