// Ctrl K: finds pages, clusters, nodes, hosts, services and secrets.
import { type KeyboardEvent, useEffect, useId, useLayoutEffect, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { useAsk } from '../live/live.tsx';
import { matches } from '../ui/filter.tsx';
import { Icon } from '../ui/icon.tsx';
import { Mark } from '../ui/state.tsx';
import { useClusterHref } from './cluster.ts';
import { findHere, findThere } from './find.ts';
import type { Found } from './find-actions.ts';
import { useSituation } from './situation.tsx';

/** Milliseconds after the last letter until the server is asked. */
const restMs = 120;
const maxShown = 14;

const startsLike = ({ name }: Found, text: string): number =>
  name.toLowerCase().startsWith(text.toLowerCase()) ? 0 : 1;

export const Search = ({ start, onClose }: { start: string; onClose: () => void }) => {
  const [, go] = useLocation();
  const ask = useAsk();
  const hrefOf = useClusterHref();
  const { clusters } = useSituation();
  const [text, setText] = useState(start);
  const [there, setThere] = useState<readonly Found[]>([]);
  const [at, setAt] = useState(0);
  const box = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = box.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  const wanted = text.trim();
  // biome-ignore lint/correctness/useExhaustiveDependencies: only another text asks again
  useEffect(() => {
    if (wanted === '' || text === start) return setThere([]);
    let isOld = false;
    const timer = setTimeout(async () => {
      const found = await findThere(ask, clusters, wanted);
      if (!isOld) setThere(found);
    }, restMs);
    return () => {
      isOld = true;
      clearTimeout(timer);
    };
  }, [wanted]);
  const here = findHere(clusters, hrefOf).filter(({ kind, name }) => matches(`${kind} ${name}`, wanted));
  const found = [...here, ...there]
    .sort((a, b) => startsLike(a, wanted) - startsLike(b, wanted))
    .slice(0, maxShown);
  const chosen = Math.min(at, found.length - 1);
  const open = (item: Found | undefined): void => {
    if (!item) return;
    onClose();
    go(item.href);
  };
  const onKey = (event: KeyboardEvent): void => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by && found.length > 0) setAt((chosen + by + found.length) % found.length);
    else if (event.key === 'Enter') open(found[chosen]);
    else return;
    event.preventDefault();
  };
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: Esc closes it too
    <dialog
      ref={box}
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
          aria-activedescendant={found.length > 0 ? `${id}${chosen}` : undefined}
          aria-label="Search"
          placeholder="A name, an address, disk=ssd, or drain w-12"
          autoComplete="off"
          value={text}
          onChange={({ currentTarget: { value } }) => {
            setText(value);
            setAt(0);
          }}
          onKeyDown={onKey}
        />
        <div id={`${id}found`} className="found" role="listbox" aria-label="Found">
          {found.map((item, index) => (
            // biome-ignore lint/a11y/useKeyWithClickEvents: the field has the keys
            <div
              key={`${item.kind} ${item.href}`}
              id={`${id}${index}`}
              role="option"
              tabIndex={-1}
              aria-selected={index === chosen}
              onClick={() => open(item)}
            >
              {item.state ? <Mark is={item.state} /> : <Icon name="right" />}
              <span>{item.name}</span>
              <small>{item.note ? `${item.kind}, ${item.note}` : item.kind}</small>
            </div>
          ))}
        </div>
        {found.length === 0 && <p className="found quiet">Nothing matches.</p>}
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
