// The cards at the top of the page of a stack or service.
import './summary.css';
import type { ReactNode } from 'react';

export const Card = ({ title, children }: { title: string; children: ReactNode }): ReactNode => (
  <section className="summary-card" aria-label={title}>
    <h2>{title}</h2>
    {children}
  </section>
);

const maxItems = 4;

/** @param items list items. All but the first few are folded. */
export const CardList = ({ items }: { items: readonly ReactNode[] }): ReactNode => (
  <>
    <ul>{items.slice(0, maxItems)}</ul>
    {items.length > maxItems && (
      <details>
        <summary>{items.length - maxItems} more</summary>
        <ul>{items.slice(maxItems)}</ul>
      </details>
    )}
  </>
);
