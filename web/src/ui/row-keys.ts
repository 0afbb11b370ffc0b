// Keyboard navigation for a page's main table: `j`, `k` and the arrow keys move between rows, Enter opens
// one, and `x` or Space selects it.
import { type RefObject, useEffect, useRef } from 'react';
import { isPageShortcut } from './page-keys.ts';

export const useRowKeys = (options: {
  body: RefObject<HTMLTableSectionElement | null>;
  count: number;
  isEnabled: boolean;
  /** Scrolls to a row that is not rendered yet. */
  scrollToRow: (index: number) => void;
}): void => {
  const latest = useRef(options);
  latest.current = options;
  const { isEnabled } = options;
  useEffect(() => {
    if (!isEnabled) return;
    const getRow = (index: number) =>
      latest.current.body.current?.querySelector<HTMLElement>(`tr[data-index="${index}"]`);
    const focus = (index: number): void => {
      const row = getRow(index);
      if (row) {
        row.focus({ preventScroll: true });
        row.scrollIntoView({ block: 'nearest' });
        return;
      }
      latest.current.scrollToRow(index);
      requestAnimationFrame(() => requestAnimationFrame(() => getRow(index)?.focus({ preventScroll: true })));
    };
    const onKey = (event: KeyboardEvent): void => {
      if (!isPageShortcut(event)) return;
      const { body, count } = latest.current;
      const active = document.activeElement;
      const row = active?.closest<HTMLElement>('tr[data-index]');
      const isInTable = row !== null && row !== undefined && body.current?.contains(row);
      const offset = { j: 1, ArrowDown: 1, k: -1, ArrowUp: -1 }[event.key];
      if (offset && count > 0 && (isInTable || event.key.length === 1)) {
        const from = isInTable ? Number(row.dataset.index) : offset > 0 ? -1 : 1;
        focus(Math.max(0, Math.min(count - 1, from + offset)));
      } else if (!isInTable || active !== row) return;
      else if (event.key === 'Enter') row.querySelector<HTMLElement>('a')?.click();
      else if (event.key === 'x' || event.key === ' ')
        row.querySelector<HTMLElement>('[type=checkbox]')?.click();
      else return;
      event.preventDefault();
    };
    window.addEventListener('keydown', onKey);
    return () => window.removeEventListener('keydown', onKey);
  }, [isEnabled]);
};
