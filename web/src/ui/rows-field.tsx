// A repeatable group of fields, whose rows can be added and removed.
import '../style/form.css';
import type { ReactNode } from 'react';
import { Button } from './button.tsx';

/** @param blank the initial values of a new row. Its `id` is assigned automatically. */
export const RowsField = <Row extends { id: number }>({
  label,
  singular,
  rows,
  blank,
  onChange,
  children,
}: {
  label: string;
  /** The noun for one row, such as `subnet`. */
  singular: string;
  rows: readonly Row[];
  blank: Omit<Row, 'id'>;
  onChange: (rows: Row[]) => void;
  children: (row: Row, change: (patch: Partial<Row>) => void) => ReactNode;
}) => (
  <fieldset className="group">
    <legend>{label}</legend>
    {rows.map((row, index) => (
      <div key={row.id} className="row">
        {children(row, (patch) =>
          onChange(rows.map((other) => (other.id === row.id ? { ...other, ...patch } : other))),
        )}
        <Button
          variant="bare"
          icon="close"
          label={`Remove ${singular} ${index + 1}`}
          onClick={() => onChange(rows.filter(({ id }) => id !== row.id))}
        />
      </div>
    ))}
    <div>
      <Button
        icon="plus"
        onClick={() =>
          onChange([...rows, { ...blank, id: Math.max(-1, ...rows.map(({ id }) => id)) + 1 } as Row])
        }
      >
        Add {singular}
      </Button>
    </div>
  </fieldset>
);
