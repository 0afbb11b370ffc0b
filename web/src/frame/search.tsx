// The search palette (Ctrl+K). It finds pages, clusters, nodes, hosts, services and secrets.
import { type KeyboardEvent, useEffect, useId, useLayoutEffect, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { useHasWholeCluster, usePermission } from '../session/viewer.tsx';
import { matchesQuery } from '../ui/filter.tsx';
import { Icon } from '../ui/icon.tsx';
import { Mark } from '../ui/state.tsx';
import { useClusterHref } from './cluster.ts';
import type { SearchResult } from './find-actions.ts';
import { useCanOpenPage } from './page-guard.tsx';
import { getLocalResults, searchServer } from './search-results.ts';
import { useSituation } from './situation.tsx';

/** The delay between the last keystroke and the request to the server. */
const debounceMs = 120;
/** On a phone, the search is the menu of all pages, so they must all fit. */
const maxResults = 16;

const rankByPrefix = ({ name }: SearchResult, text: string): number =>
  name.toLowerCase().startsWith(text.toLowerCase()) ? 0 : 1;

export const Search = ({ initialText, onClose }: { initialText: string; onClose: () => void }) => {
  const [, navigate] = useLocation();
  const request = useRequest();
  const checkPermission = usePermission();
  const canOpenPage = useCanOpenPage();
  const hasNodes = useHasWholeCluster();
  const getHref = useClusterHref();
  const { clusters } = useSituation();
  const [text, setText] = useState(initialText);
  const [serverResults, setServerResults] = useState<readonly SearchResult[]>([]);
  const [cursor, setCursor] = useState(0);
  const dialogRef = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = dialogRef.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  const query = text.trim();
  // The user can type before the clusters have loaded.
  const clusterIds = clusters.map((cluster) => cluster.id).join();
  // biome-ignore lint/correctness/useExhaustiveDependencies: a cluster's changed health must not repeat the search
  useEffect(() => {
    if (query === '' || text === initialText) return setServerResults([]);
    let isStale = false;
    const timer = setTimeout(async () => {
      const results = await searchServer(request, { clusters, hasNodes }, query);
      if (!isStale) setServerResults(results);
    }, debounceMs);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [query, clusterIds]);
  const localResults = getLocalResults(clusters, getHref, canOpenPage).filter(
    ({ kind, name, keywords = '' }) => matchesQuery(`${kind} ${name} ${keywords}`, query),
  );
  const results = [...localResults, ...serverResults]
    .filter(({ permission = null, place = wholeCluster() }) => checkPermission(permission, place) === null)
    .sort((a, b) => rankByPrefix(a, query) - rankByPrefix(b, query))
    .slice(0, maxResults);
  const selectedIndex = Math.min(cursor, results.length - 1);
  const openResult = (item: SearchResult | undefined): void => {
    if (!item) return;
    onClose();
    navigate(item.href);
  };
  const onKey = (event: KeyboardEvent): void => {
    const offset = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (offset && results.length > 0) setCursor((selectedIndex + offset + results.length) % results.length);
    else if (event.key === 'Enter') openResult(results[selectedIndex]);
    else return;
    event.preventDefault();
  };
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: Esc also closes the dialog
    <dialog
      ref={dialogRef}
      className="palette"
      aria-label="Search"
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      onClick={({ target, currentTarget }) => target === currentTarget && onClose()}
    >
      <div>
        <input
          role="combobox"
          aria-expanded="true"
          aria-controls={`${id}found`}
          aria-activedescendant={results.length > 0 ? `${id}${selectedIndex}` : undefined}
          aria-label="Search"
          placeholder={hasNodes ? 'A name, an address, disk=ssd, or drain w-12' : 'A name, or scale web'}
          autoComplete="off"
          value={text}
          onChange={({ currentTarget: { value } }) => {
            setText(value);
            setCursor(0);
          }}
          onKeyDown={onKey}
        />
        <div id={`${id}found`} className="found" role="listbox" aria-label="Found">
          {results.map((item, index) => (
            // biome-ignore lint/a11y/useKeyWithClickEvents: the input handles the keyboard
            <div
              key={`${item.kind} ${item.name} ${item.href}`}
              id={`${id}${index}`}
              role="option"
              tabIndex={-1}
              aria-selected={index === selectedIndex}
              onClick={() => openResult(item)}
            >
              {item.state ? <Mark is={item.state} /> : <Icon name="right" />}
              <span>{item.name}</span>
              <small>{item.note ? `${item.kind}, ${item.note}` : item.kind}</small>
            </div>
          ))}
        </div>
        {results.length === 0 && <p className="found quiet">Nothing matches.</p>}
        <footer>
          <span>
            <kbd>↑</kbd> <kbd>↓</kbd> choose
          </span>
          <span>
            <kbd>Enter</kbd> open
          </span>
          <span>
            <kbd>Esc</kbd> close
          </span>
        </footer>
      </div>
    </dialog>
  );
};
