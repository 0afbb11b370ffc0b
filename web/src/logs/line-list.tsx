// A virtualized list of log lines: only the visible ones are rendered.
import { useVirtualizer } from '@tanstack/react-virtual';
import { type ReactNode, useCallback, useLayoutEffect, useRef } from 'react';
import type { LogLine } from './line.ts';

/** The number of colours used to distinguish tasks. */
const colourCount = 6;
/** Positions within this distance of the end count as the end. */
const nearEndPx = 30;
/** The height of a line that is not wrapped. */
const lineHeightPx = 20;

const highlightMatches = (text: string, search: string): ReactNode => {
  const matchIndex = search === '' ? -1 : text.toLowerCase().indexOf(search.toLowerCase());
  if (matchIndex < 0) return text;
  const end = matchIndex + search.length;
  return (
    <>
      {text.slice(0, matchIndex)}
      <mark>{text.slice(matchIndex, end)}</mark>
      {highlightMatches(text.slice(end), search)}
    </>
  );
};

export const LogLineList = ({
  lines,
  tasks,
  search,
  isWrapped,
  isPaused,
  onScrollUp,
  onReachEnd,
}: {
  lines: readonly LogLine[];
  tasks: readonly string[];
  search: string;
  isWrapped: boolean;
  /** Keeps the scroll position when new lines arrive. */
  isPaused: boolean;
  /** Called when the user scrolls up to earlier lines. `onReachEnd` is called when they return to the end. */
  onScrollUp: () => void;
  onReachEnd: () => void;
}) => {
  const scrollRef = useRef<HTMLElement>(null);
  const lastScrollTop = useRef(0);
  // This is memoized because a new function would remeasure all lines on every scroll event.
  const getItemKey = useCallback((index: number) => lines[index]?.id ?? index, [lines]);
  const virtualizer = useVirtualizer({
    count: lines.length,
    getScrollElement: () => scrollRef.current,
    getItemKey,
    estimateSize: () => lineHeightPx,
    overscan: 20,
  });
  const lastLineId = lines.at(-1)?.id;
  // biome-ignore lint/correctness/useExhaustiveDependencies: this must run after each new line
  useLayoutEffect(() => {
    if (!isPaused && lines.length > 0) virtualizer.scrollToIndex(lines.length - 1, { align: 'end' });
  }, [lastLineId, isWrapped, isPaused]);
  const virtualItems = virtualizer.getVirtualItems();
  return (
    <section
      ref={scrollRef}
      className={`log${isWrapped ? ' wrap' : ''}`}
      aria-label="Lines"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: the list is scrolled with the keyboard
      tabIndex={0}
      // Pauses immediately, because new lines would scroll back to the end before the list has moved far
      // enough.
      onWheel={({ deltaY, currentTarget }) => deltaY < 0 && currentTarget.scrollTop > 0 && onScrollUp()}
      onKeyDown={({ key, currentTarget }) =>
        /^(ArrowUp|PageUp|Home)$/.test(key) && currentTarget.scrollTop > 0 && onScrollUp()
      }
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        const isScrollingUp = scrollTop < lastScrollTop.current;
        lastScrollTop.current = scrollTop;
        const remainingPx = scrollHeight - scrollTop - clientHeight;
        if (remainingPx < (isScrollingUp ? 1 : nearEndPx)) onReachEnd();
        else if (isScrollingUp && remainingPx > nearEndPx) onScrollUp();
      }}
    >
      <div style={{ height: virtualizer.getTotalSize() }}>
        <div style={{ transform: `translateY(${virtualItems[0]?.start ?? 0}px)` }}>
          {virtualItems.map(({ index, key }) => {
            const line = lines[index];
            if (!line) return null;
            const colour = `var(--task-${(tasks.indexOf(line.task) % colourCount) + 1})`;
            return (
              <div
                key={key}
                ref={virtualizer.measureElement}
                data-index={index}
                className={`line${line.isError ? ' error' : ''}${line.raw === null ? ' note' : ''}`}
              >
                <time dateTime={line.at} title={line.at}>
                  {new Date(line.at).toLocaleTimeString('en-GB')}
                </time>
                <b style={{ color: colour }} title={line.task}>
                  {line.task}
                </b>
                <span>{highlightMatches(line.text, search)}</span>
              </div>
            );
          })}
        </div>
      </div>
    </section>
  );
};
