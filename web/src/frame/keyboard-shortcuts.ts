// Registers the global shortcuts: Ctrl+K to search, `/` to focus the page's filter, and `g` followed by a
// page's letter to navigate.
import { useLayoutEffect, useRef } from 'react';
import { useLocation } from 'wouter';
import { isPageShortcut } from '../ui/page-keys.ts';
import { useClusterHref } from './cluster.ts';
import { useCanOpenPage } from './page-guard.tsx';
import { allPages } from './pages.ts';

export const useKeyboardShortcuts = ({ onSearch }: { onSearch: () => void }): void => {
  const [, go] = useLocation();
  const hrefOf = useClusterHref();
  const canOpenPage = useCanOpenPage();
  const latest = useRef({ onSearch, go, hrefOf, canOpenPage });
  latest.current = { onSearch, go, hrefOf, canOpenPage };
  // A passive effect would miss the keys that are pressed right after the first paint.
  useLayoutEffect(() => {
    let previousKey = '';
    const onKey = (event: KeyboardEvent): void => {
      const { onSearch, go, hrefOf, canOpenPage } = latest.current;
      if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k') {
        event.preventDefault();
        onSearch();
        return;
      }
      if (!isPageShortcut(event)) return;
      const page = previousKey === 'g' ? allPages.find(({ shortcut }) => shortcut === event.key) : undefined;
      previousKey = event.key;
      if (page && canOpenPage(page.href)) go(hrefOf(page.href));
      else if (event.key === '/')
        document.querySelector<HTMLInputElement>('input[data-page-filter]')?.focus();
      else return;
      event.preventDefault();
    };
    window.addEventListener('keydown', onKey);
    return () => window.removeEventListener('keydown', onKey);
  }, []);
};
