// A terminal attached to a program in a task. The program ends when the component unmounts.
import '../style/term.css';
import { type Ref, useEffect, useImperativeHandle, useRef } from 'react';
import { useNameCluster } from '../frame/cluster.ts';
import { useTheme } from '../frame/theme.ts';
import { useDialog } from '../ui/dialog.tsx';
import { showMessage } from '../ui/message.tsx';
import { connectShell, type ShellConnection, type ShellOutcome, type ShellRequest } from './connection.ts';
import { maxPasteLength, PasteDialog, sanitizePaste } from './paste.tsx';
import { openScreen, type TerminalScreen } from './screen.ts';

/** The methods that the page can call through the component's ref. */
export type ShellHandle = { type(text: string): void; end(): void };

/**
 * The number of characters captured from the start of the output, to diagnose a program that failed to start.
 */
const maxCapturedOutput = 1_000;

export const ShellTerminal = ({
  ref,
  label,
  request,
  screenReaderMode,
  onEnd,
}: {
  ref: Ref<ShellHandle>;
  label: string;
  request: ShellRequest;
  /** Enables xterm.js's screen reader support. */
  screenReaderMode: boolean;
  /** @param output the start of the program's output. */
  onEnd: (outcome: ShellOutcome, output: string) => void;
}) => {
  const containerRef = useRef<HTMLDivElement>(null);
  const instance = useRef<{ screen: TerminalScreen; connection: ShellConnection } | null>(null);
  const latestOnEnd = useRef(onEnd);
  latestOnEnd.current = onEnd;
  const openDialog = useDialog();
  const theme = useTheme();
  const nameCluster = useNameCluster(request.cluster);

  // biome-ignore lint/correctness/useExhaustiveDependencies: one program runs from mount to unmount
  useEffect(() => {
    if (!containerRef.current) return;
    let isUnmounted = false;
    let output = '';
    const screen = openScreen(containerRef.current, {
      screenReaderMode,
      onResize: (size) => connection.resize(size),
    });
    const { terminal } = screen;
    const connection = connectShell(request, screen.size(), {
      onOutput: (bytes, onRendered) => {
        if (output.length < maxCapturedOutput)
          output += new TextDecoder().decode(bytes.subarray(0, maxCapturedOutput));
        terminal.write(bytes, onRendered);
      },
      onEnd: (outcome) => {
        window.removeEventListener('beforeunload', preventUnload);
        if (isUnmounted) return;
        terminal.options.disableStdin = true;
        // Hides the cursor, and reports the outcome only after the remaining output has been rendered.
        terminal.write('\u001b[?25l', () => latestOnEnd.current(outcome, output));
      },
    });
    const encoder = new TextEncoder();
    terminal.onData((text) => connection.write(encoder.encode(text)));
    // Mouse reports are bytes, not text.
    terminal.onBinary((text) =>
      connection.write(Uint8Array.from(text, (character) => character.charCodeAt(0))),
    );
    terminal.focus();
    // Ctrl+W deletes a word in a shell but closes the tab in a browser, so the browser must prompt first.
    const preventUnload = (event: BeforeUnloadEvent): void => event.preventDefault();
    window.addEventListener('beforeunload', preventUnload);
    instance.current = { screen, connection };
    return () => {
      isUnmounted = true;
      connection.end();
      screen.close();
    };
  }, []);
  // biome-ignore lint/correctness/useExhaustiveDependencies: this must run when the theme changes
  useEffect(() => instance.current?.screen.refreshTheme(), [theme]);

  const paste = (clipboardText: string): void => {
    const terminal = instance.current?.screen.terminal;
    const text = sanitizePaste(clipboardText);
    if (!terminal || terminal.options.disableStdin || text === '') return;
    // With bracketed paste, a shell treats the lines as one input and waits for Enter.
    const isSafe = terminal.modes.bracketedPasteMode || !text.includes('\n');
    if (text.length > maxPasteLength)
      showMessage(`That is too long to paste. Send a file with: ${nameCluster('skep exec -i')} … < FILE`);
    else if (isSafe) terminal.paste(text);
    else
      openDialog((close) => (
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
      instance.current?.connection.write(new TextEncoder().encode(text));
      instance.current?.screen.terminal.focus();
    },
    end: () => instance.current?.connection.end(),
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
      <div ref={containerRef} />
    </section>
  );
};
