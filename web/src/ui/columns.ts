// Column definitions and row sorting for tables.
import type { ReactNode } from 'react';

export type Column<Item> = {
  title: string;
  cell: (item: Item) => ReactNode;
  /** Returns the value to sort by. A column without it is not sortable. */
  sortValue?: (item: Item) => string | number;
  isNumber?: boolean;
  /** Hides the column in windows narrower than 720 (`m`), 1024 (`w`) or 1200 pixels (`ww`). */
  breakpoint?: 'm' | 'w' | 'ww';
};

export const getColumnClass = <Item>({ isNumber, breakpoint }: Column<Item>): string | undefined =>
  [isNumber && 'n', breakpoint].filter(Boolean).join(' ') || undefined;

const collator = new Intl.Collator('en', { numeric: true });

/** Compares names in natural order, so `w-2` comes before `w-10`. */
export const compareNames = collator.compare;

/** Sorts by the selected column. The sort is stable. */
export const sortItems = <Item>(
  items: readonly Item[],
  columns: readonly Column<Item>[],
  order: { title: string; isDescending: boolean } | null,
): readonly Item[] => {
  const getSortValue = columns.find(({ title }) => title === order?.title)?.sortValue;
  if (!order || !getSortValue) return items;
  const sign = order.isDescending ? -1 : 1;
  return items
    .map((item) => [getSortValue(item), item] as const)
    .sort(([a], [b]) =>
      typeof a === 'number' && typeof b === 'number'
        ? sign * (a - b)
        : sign * compareNames(String(a), String(b)),
    )
    .map(([, item]) => item);
};
