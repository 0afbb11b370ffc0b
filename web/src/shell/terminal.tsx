// A program in a task, in a terminal. It ends when this is no longer drawn.
import '../style/term.css';
import { type Ref, useEffect, useImperativeHandle, useRef } from 'react';
import { useTheme } from '../frame/theme.ts';
import { useDialog } from '../ui/dialog.tsx';
import { showMessage } from '../ui/message.tsx';
import { type Connection, connectShell, type Ending, type ShellRequest } from './connection.ts';
import { cleanPaste, maxPasted, PasteDialog } from './pasted.tsx';
import { openScreen, type Screen } from './screen.ts';

/** What a page can do with it. */
export type Shell = { type(text: string): void; end(): void };

/** Characters of the first output that say why nothing was started. */
const maxKept = 1_000;

export const TerminalBox = ({
  ref,
  label,
  request,
  isForReader,
  onEnd,
}: {
  ref: Ref<Shell>;
  label: string;
  request: ShellRequest;
  /** For a screen reader. */
  isForReader: boolean;
  /** @param output the first that was written */
  onEnd: (ending: Ending, output: string) => void;
}) => {
  const box = useRef<HTMLDivElement>(null);
  const parts = useRef<{ screen: Screen; connection: Connection } | null>(null);
  const latest = useRef(onEnd);
  latest.current = onEnd;
  const open = useDialog();
  const theme = useTheme();

  // biome-ignore lint/correctness/useExhaustiveDependencies: one program from the first drawing to the last
  useEffect(() => {
    if (!box.current) return;
    let isLeft = false;
    let output = '';
    const screen = openScreen(box.current, { isForReader, onResize: (size) => connection.resize(size) });
    const { terminal } = screen;
    const connection = connectShell(request, screen.size(), {
      onOutput: (bytes, shown) => {
        if (output.length < maxKept) output += new TextDecoder().decode(bytes.subarray(0, maxKept));
        terminal.write(bytes, shown);
      },
      onEnd: (ending) => {
        window.removeEventListener('beforeunload', keep);
        if (isLeft) return;
        terminal.options.disableStdin = true;
        // What came last is shown first.
        terminal.write('\u001b[?25l', () => latest.current(ending, output));
      },
    });
    const encoder = new TextEncoder();
    terminal.onData((text) => connection.type(encoder.encode(text)));
    // Reports of the mouse are bytes, not text.
    terminal.onBinary((text) => connection.type(Uint8Array.from(text, (each) => each.charCodeAt(0))));
    terminal.focus();
    // Ctrl W deletes a word in a shell, and closes the tab here: the browser asks first.
    const keep = (event: BeforeUnloadEvent): void => event.preventDefault();
    window.addEventListener('beforeunload', keep);
    parts.current = { screen, connection };
    return () => {
      isLeft = true;
      connection.end();
      screen.close();
    };
  }, []);
  // biome-ignore lint/correctness/useExhaustiveDependencies: for another theme
  useEffect(() => parts.current?.screen.recolour(), [theme]);

  const paste = (given: string): void => {
    const terminal = parts.current?.screen.terminal;
    const text = cleanPaste(given);
    if (!terminal || terminal.options.disableStdin || text === '') return;
    // With bracketed paste, a shell takes the lines as one text and waits for Enter.
    const isSafe = terminal.modes.bracketedPasteMode || !text.includes('\n');
    if (text.length > maxPasted)
      showMessage('That is too long to paste. Send a file with: skep exec -i … < FILE');
    else if (isSafe) terminal.paste(text);
    else
      open((close) => (
        <PasteDialog
          text={text}
          onPaste={() => terminal.paste(text)}
          onClose={() => {
            close();
            setTimeout(() => terminal.focus());
          }}
        />
      ));
  };
  useImperativeHandle(ref, () => ({
    type: (text) => {
      parts.current?.connection.type(new TextEncoder().encode(text));
      parts.current?.screen.terminal.focus();
    },
    end: () => parts.current?.connection.end(),
  }));

  return (
    <section
      className="term"
      aria-label={label}
      onPasteCapture={(event) => {
        event.preventDefault();
        event.stopPropagation();
        paste(event.clipboardData.getData('text/plain'));
      }}
    >
      <div ref={box} />
    </section>
  );
};
