// The bar below a table with actions for the selected rows.
import type { ReactNode } from 'react';
import { Button } from './button.tsx';

export const SelectionBar = ({
  count,
  onClear,
  children,
}: {
  count: number;
  onClear: () => void;
  children: ReactNode;
}) =>
  count > 0 && (
    <section className="chosenbar" aria-label="Selected rows">
      <span role="status">
        <b>{count}</b> selected
      </span>
      {children}
      <Button variant="bare" icon="close" label="Clear the selection" onClick={onClear} />
    </section>
  );
