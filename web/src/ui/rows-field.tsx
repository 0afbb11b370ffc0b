// A list of small groups of fields. Rows can be added and removed.
import '../style/form.css';
import type { ReactNode } from 'react';
import { Button } from './button.tsx';

/** @param blank what a new row begins as; its `id` is set here */
export const RowsField = <Row extends { id: number }>({
  label,
  singular,
  rows,
  blank,
  onChange,
  children,
}: {
  label: string;
  /** Of one row: `subnet`. */
  singular: string;
  rows: readonly Row[];
  blank: Omit<Row, 'id'>;
  onChange: (rows: Row[]) => void;
  children: (row: Row, change: (part: Partial<Row>) => void) => ReactNode;
}) => (
  <fieldset className="group">
    <legend>{label}</legend>
    {rows.map((row, index) => (
      <div key={row.id} className="row">
        {children(row, (part) =>
          onChange(rows.map((each) => (each.id === row.id ? { ...each, ...part } : each))),
        )}
        <Button
          look="bare"
          icon="close"
          label={`Remove ${singular} ${index + 1}`}
          onClick={() => onChange(rows.filter(({ id }) => id !== row.id))}
        />
      </div>
    ))}
    <div>
      <Button
        look="bare"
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
