// Sets up the xterm.js terminal: its size, its colours, and the keys that have another meaning in a browser.
import '@xterm/xterm/css/xterm.css';
import { FitAddon } from '@xterm/addon-fit';
import { type ITheme, Terminal } from '@xterm/xterm';
import type { TerminalSize } from './connection.ts';

export type TerminalScreen = {
  terminal: Terminal;
  size(): TerminalSize;
  /** Applies the page's current light or dark theme. */
  refreshTheme(): void;
  close(): void;
};

/** The number of lines retained above the visible area. */
const scrollback = 10_000;

/** Maps the terminal's colours to CSS variables of the stylesheet. */
const colourVariables = {
  foreground: 'ink',
  cursor: 'ink',
  background: 'sunken',
  cursorAccent: 'sunken',
  selectionBackground: 'chosen',
  black: 'ink',
  red: 'bad',
  green: 'task-4',
  yellow: 'warn',
  blue: 'busy',
  magenta: 'task-3',
  cyan: 'task-2',
  white: 'ink-2',
  brightBlack: 'ink-3',
  brightRed: 'bad',
  brightGreen: 'task-4',
  brightYellow: 'warn',
  brightBlue: 'busy',
  brightMagenta: 'task-3',
  brightCyan: 'task-2',
  brightWhite: 'ink',
} as const satisfies ITheme;

/** Resolves each `light-dark(…)` variable to one colour by applying it to a probe element. */
const resolveTheme = (container: HTMLElement): ITheme => {
  const probe = document.createElement('i');
  container.append(probe);
  const theme = Object.fromEntries(
    Object.entries(colourVariables).map(([name, variable]) => {
      probe.style.color = `var(--${variable})`;
      return [name, getComputedStyle(probe).color];
    }),
  );
  probe.remove();
  return theme;
};

/**
 * Esc followed by Tab leaves the terminal.
 * @returns a handler that returns false for keys that the browser should handle.
 */
const createKeyHandler = (terminal: Terminal): ((event: KeyboardEvent) => boolean) => {
  let lastKey = '';
  return (event) => {
    const { type, key, ctrlKey, shiftKey, altKey, metaKey } = event;
    if (type !== 'keydown') return true;
    const previousKey = lastKey;
    // Shift alone is ignored, so that Esc followed by Shift+Tab also leaves the terminal.
    if (key !== 'Shift') lastKey = key;
    if (key === 'Tab') return previousKey !== 'Escape';
    if (!ctrlKey || altKey || metaKey) return true;
    const letter = key.toLowerCase();
    if (letter === 'v') return false;
    if (letter !== 'c' || !terminal.hasSelection()) return true;
    if (shiftKey) {
      // Ctrl+Shift+C would otherwise open the browser's developer tools.
      event.preventDefault();
      document.execCommand('copy');
    }
    // With the selection cleared, the next Ctrl+C interrupts the program.
    setTimeout(() => terminal.clearSelection());
    return false;
  };
};

/** @param container the element that the terminal fills. It must have no padding. */
export const openScreen = (
  container: HTMLElement,
  { screenReaderMode, onResize }: { screenReaderMode: boolean; onResize: (size: TerminalSize) => void },
): TerminalScreen => {
  const style = getComputedStyle(container);
  const terminal = new Terminal({
    fontFamily: style.fontFamily,
    fontSize: Number.parseFloat(style.fontSize),
    lineHeight: 1.3,
    theme: resolveTheme(container),
    minimumContrastRatio: 4.5,
    screenReaderMode,
    cursorBlink: false,
    macOptionIsMeta: true,
    scrollback,
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(container);
  fit.fit();
  terminal.attachCustomKeyEventHandler(createKeyHandler(terminal));
  const size = (): TerminalSize => ({ columns: terminal.cols, rows: terminal.rows });
  terminal.onResize(() => onResize(size()));
  const resizeObserver = new ResizeObserver(() => fit.fit());
  resizeObserver.observe(container);
  return {
    terminal,
    size,
    refreshTheme: () => {
      terminal.options.theme = resolveTheme(container);
    },
    close: () => {
      resizeObserver.disconnect();
      terminal.dispose();
    },
  };
};
