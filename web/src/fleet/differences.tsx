// What is expected beside what is.
import type { FleetDifferenceFieldsFragment } from '../../generated/documents.ts';
import { type Column, Table } from '../ui/table.tsx';
import { words } from '../ui/words.ts';

type Row = FleetDifferenceFieldsFragment & { key: string };

const shown = (value: unknown, none: string) =>
  value === null || value === undefined ? (
    <span className="quiet">{none}</span>
  ) : (
    <code>{typeof value === 'string' ? value : JSON.stringify(value)}</code>
  );

const columns: readonly Column<Row & { id: string }>[] = [
  {
    title: 'What',
    cell: ({ kind, name, path, changeable }) => (
      <>
        <b>{name}</b> <span className="quiet">{path || words(kind)}</span>
        {!changeable && <small className="bad">Cannot be changed in place</small>}
      </>
    ),
  },
  { title: 'Expected', cell: ({ declared }) => shown(declared, 'none') },
  { title: 'Actual', cell: ({ actual }) => shown(actual, 'missing') },
];

export const Differences = ({
  differences,
  label,
}: {
  differences: readonly FleetDifferenceFieldsFragment[];
  label: string;
}) => (
  <Table
    label={label}
    items={differences.map((each) => {
      const key = `${each.kind} ${each.name} ${each.path}`;
      return { ...each, key, id: key };
    })}
    columns={columns}
    isDense={false}
  />
);
