// The dialog that edits the labels of one or more nodes in a single action.
import '../style/form.css';
import { useState } from 'react';
import { type ExpectedNodeInput, UpdateNodeLabelsDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { formatNamesOrCount } from '../ui/format.ts';
import { formatNodeNames } from './node-actions.ts';
import { formatLabel, type NodeSummary } from './state.ts';

/** A null `value` means that the nodes have different values, which stay unchanged. */
type LabelRow = { id: number; key: string; value: string | null; isNew: boolean };

const toLabelRows = (nodes: readonly NodeSummary[]): LabelRow[] => {
  const keys = [...new Set(nodes.flatMap(({ labels }) => labels.map(({ key }) => key)))].sort();
  return keys.map((key, id) => {
    const values = new Set(nodes.map(({ labels }) => labels.find((label) => label.key === key)?.value));
    const [value] = values;
    return { id, key, value: values.size === 1 && value !== undefined ? value : null, isNew: false };
  });
};

/** Only the edited keys are compared, so that a change of another label refuses nothing. */
const listExpectedLabels = (nodes: readonly NodeSummary[], keys: readonly string[]): ExpectedNodeInput[] => {
  const entries = nodes.map(({ id, labels }) => ({
    node: id,
    labels: keys.map((key) => ({ key, value: labels.find((label) => label.key === key)?.value ?? null })),
  }));
  const [first] = entries;
  const isUniform = new Set(entries.map(({ labels }) => JSON.stringify(labels))).size === 1;
  return first && isUniform ? [{ labels: first.labels }] : entries;
};

/** Accepts Docker's `disk=ssd` in the first field of a new row. */
const splitKeyAndValue = (row: LabelRow): LabelRow => {
  const [key = '', ...value] = row.key.split('=');
  return row.isNew && row.value === '' ? { ...row, key, value: value.join('=') } : row;
};

export const LabelsDialog = ({ nodes, onClose }: { nodes: readonly NodeSummary[]; onClose: () => void }) => {
  const [initialRows] = useState(() => toLabelRows(nodes));
  const [rows, setRows] = useState<LabelRow[]>(() => [
    ...initialRows,
    { id: initialRows.length, key: '', value: '', isNew: true },
  ]);
  const updateRow = (id: number, patch: Partial<LabelRow>): void =>
    setRows(rows.map((row) => (row.id === id ? { ...row, ...patch } : row)));
  const filledRows = rows.map(splitKeyAndValue).filter(({ key }) => key.trim() !== '');
  const set = filledRows.flatMap(({ key, value }) =>
    value === null || initialRows.some((row) => row.key === key.trim() && row.value === value)
      ? []
      : [{ key: key.trim(), value }],
  );
  const remove = initialRows
    .map(({ key }) => key)
    .filter((key) => !filledRows.some((row) => row.key.trim() === key));
  const expected = listExpectedLabels(nodes, [...set.map(({ key }) => key), ...remove]);
  const action = createAction(
    useRequest(),
    UpdateNodeLabelsDocument,
    { nodes: nodes.map(({ id }) => id), cluster: nodes[0]?.cluster.id ?? null, set, remove, expected },
    {
      title: 'Change labels',
      subject: `of ${formatNodeNames(nodes)}`,
      meaning: [
        set.length > 0 && `Sets ${formatNamesOrCount(set.map(formatLabel), 'label', 5)}.`,
        remove.length > 0 && `Removes ${formatNamesOrCount(remove, 'label', 5)}.`,
        'Services that are placed by labels may move their tasks.',
      ]
        .filter(Boolean)
        .join(' '),
    },
  );
  return (
    <ActionDialog
      action={action}
      incompleteReason={set.length + remove.length === 0 && 'Add, change or remove a label.'}
      onClose={onClose}
    >
      <div className="group">
        {rows.map(({ id, key, value, isNew }) => (
          <div key={id} className="rowfields">
            <input
              aria-label="Label"
              placeholder="zone"
              value={key}
              readOnly={!isNew}
              data-focus={isNew || undefined}
              onChange={({ currentTarget }) => updateRow(id, { key: currentTarget.value })}
            />
            <input
              aria-label={`Value of ${key || 'the label'}`}
              placeholder={value === null ? 'Different values' : 'north'}
              value={value ?? ''}
              onChange={({ currentTarget }) => updateRow(id, { value: currentTarget.value })}
            />
            <Button
              variant="bare"
              icon="close"
              label={`Remove ${key || 'this row'}`}
              onClick={() => setRows(rows.filter((row) => row.id !== id))}
            />
          </div>
        ))}
        <div>
          <Button
            icon="plus"
            onClick={() =>
              setRows([
                ...rows,
                { id: Math.max(0, ...rows.map((row) => row.id)) + 1, key: '', value: '', isNew: true },
              ])
            }
          >
            Add a label
          </Button>
        </div>
      </div>
    </ActionDialog>
  );
};
