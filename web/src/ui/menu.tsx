// A dropdown menu of actions. Disabled items stay visible and show the reason.
import { type KeyboardEvent, type ReactNode, useEffect, useLayoutEffect, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { Icon, type IconName } from './icon.tsx';

export type MenuItem = {
  title: string;
  /** A short description below the title. */
  text?: string | undefined;
  isRisky?: boolean | undefined;
  /** Why the item is disabled. A function is called when the menu opens. */
  disabledReason?: string | null | (() => Promise<string | null>) | undefined;
  onChoose: (() => void) | string;
};

/** The room that the bars at the top and bottom of the window can take. */
const barHeightPx = 64;
const sideMarginPx = 8;

/** Opens the list upwards if it has more room there. It scrolls if it fits neither way. */
const fitIntoViewport = (list: HTMLElement, trigger: DOMRect): void => {
  const roomAbove = trigger.top - barHeightPx;
  const roomBelow = window.innerHeight - trigger.bottom - barHeightPx;
  const opensUp = list.scrollHeight > roomBelow && roomAbove > roomBelow;
  list.classList.toggle('up', opensUp);
  list.style.maxHeight = `${opensUp ? roomAbove : roomBelow}px`;
  list.style.translate = '';
  const { left, right } = list.getBoundingClientRect();
  const maxRight = document.documentElement.clientWidth - sideMarginPx;
  list.style.translate = `${Math.max(sideMarginPx - left, Math.min(0, maxRight - right))}px`;
};

/** @param items the menu items. Null renders a separator. */
export const Menu = ({
  label,
  icon,
  items,
  children,
}: {
  /** The accessible name, for when `children` are missing or do not name the menu. */
  label: string;
  icon?: IconName;
  items: readonly (MenuItem | null)[];
  children?: ReactNode;
}) => {
  const [isOpen, setOpen] = useState(false);
  const [asyncReasons, setAsyncReasons] = useState<Readonly<Record<string, string | null>>>({});
  const containerRef = useRef<HTMLDivElement>(null);
  const [, navigate] = useLocation();
  const getItemElements = () => [
    ...(containerRef.current?.querySelectorAll<HTMLElement>('[role=menuitem]') ?? []),
  ];
  // This runs after every render, because a reason that arrives later makes the list longer.
  useLayoutEffect(() => {
    const container = containerRef.current;
    const list = container?.querySelector<HTMLElement>('[role=menu]');
    if (container && list) fitIntoViewport(list, container.getBoundingClientRect());
  });
  useEffect(() => {
    if (!isOpen) return;
    containerRef.current?.querySelector<HTMLElement>('[role=menuitem]')?.focus();
    const onClick = (event: MouseEvent) => {
      if (!containerRef.current?.contains(event.target as Node)) setOpen(false);
    };
    document.addEventListener('click', onClick);
    return () => document.removeEventListener('click', onClick);
  }, [isOpen]);
  const close = (): void => {
    setOpen(false);
    containerRef.current?.querySelector('button')?.focus();
  };
  const open = (): void => {
    setOpen(true);
    setAsyncReasons({});
    for (const item of items)
      if (typeof item?.disabledReason === 'function')
        void item
          .disabledReason()
          .then((disabledReason) =>
            setAsyncReasons((previous) => ({ ...previous, [item.title]: disabledReason })),
          );
  };
  const choose = ({ onChoose }: MenuItem): void => {
    close();
    if (typeof onChoose === 'string') navigate(onChoose);
    else onChoose();
  };
  const onKey = (event: KeyboardEvent): void => {
    if (!isOpen) return;
    const offset = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const elements = getItemElements();
    if (event.key === 'Escape') close();
    else if (event.key === 'Tab') {
      setOpen(false);
      return;
    } else if (offset)
      elements
        .at((elements.indexOf(document.activeElement as HTMLElement) + offset) % elements.length)
        ?.focus();
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: key events bubble up from the focused buttons
    <div ref={containerRef} className="menu" onKeyDown={onKey}>
      <button
        type="button"
        className={children ? 'b' : 'b icon'}
        aria-label={children ? undefined : label}
        title={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => (isOpen ? close() : open())}
      >
        {children}
        <Icon name={icon ?? (children ? 'down' : 'more')} />
      </button>
      {isOpen && (
        <div role="menu" aria-label={label}>
          {items.map((item, index) => {
            // biome-ignore lint/suspicious/noArrayIndexKey: separators never change position
            if (item === null) return <hr key={index} />;
            const disabledReason =
              typeof item.disabledReason === 'function' ? asyncReasons[item.title] : item.disabledReason;
            return (
              <button
                key={item.title}
                type="button"
                role="menuitem"
                tabIndex={index === 0 ? 0 : -1}
                className={item.isRisky ? 'bad' : undefined}
                aria-disabled={disabledReason ? true : undefined}
                onClick={() => !disabledReason && choose(item)}
              >
                {item.title}
                {(disabledReason ?? item.text) && <small>{disabledReason ?? item.text}</small>}
              </button>
            );
          })}
        </div>
      )}
    </div>
  );
};
