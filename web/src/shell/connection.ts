// The WebSocket connection to a program in a task. It sends input and receives output
// (server/features/inspect/shell/endpoint.ts).
import { type ApiError, forbiddenCloseCode, getSocketUrl } from '../live/transport.ts';

export type TerminalSize = { columns: number; rows: number };
export type ShellRequest = {
  cluster: string;
  /** The task's id. */
  task: string;
  command: readonly string[];
  /** Null uses the service's user. */
  user: string | null;
  reason: string | null;
};
/**
 * How the shell ended: the program exited, the server reported an error, the connection was `lost`, or the
 * user `left`.
 */
export type ShellOutcome = { exitCode: number } | { error: ApiError } | 'lost' | 'left';

export type ShellConnection = {
  write(bytes: Uint8Array): void;
  resize(size: TerminalSize): void;
  /** Ends the program. */
  end(): void;
};

/** The server accepts larger messages, but they would delay other messages. */
const maxChunkBytes = 32 * 1_024;
/** Rendered output is acknowledged to the server, in a `shown` message, once it reaches this size. */
const maxUnacknowledgedBytes = 16 * 1_024;
/**
 * The server sends a message every 10 seconds. Silent intervals are counted instead of timed, because a
 * sleeping computer receives nothing for hours.
 */
const maxSilentChecks = 4;
const checkIntervalMs = 10_000;

/** @param onOutput must call `onRendered` once the output is on the screen. */
export const connectShell = (
  request: ShellRequest,
  size: TerminalSize,
  {
    onOutput,
    onEnd,
  }: { onOutput(bytes: Uint8Array, onRendered: () => void): void; onEnd(outcome: ShellOutcome): void },
): ShellConnection => {
  const socket = new WebSocket(getSocketUrl('/exec'));
  socket.binaryType = 'arraybuffer';
  let hasEnded = false;
  let silentChecks = 0;
  let unacknowledgedBytes = 0;
  const sendJson = (message: object): void => {
    if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
  };
  const finish = (outcome: ShellOutcome): void => {
    clearInterval(timer);
    socket.close();
    if (!hasEnded) onEnd(outcome);
    hasEnded = true;
  };
  const timer = setInterval(() => {
    silentChecks += 1;
    if (silentChecks > maxSilentChecks) finish('lost');
  }, checkIntervalMs);
  const acknowledge = (bytes: number): void => {
    unacknowledgedBytes += bytes;
    if (unacknowledgedBytes < maxUnacknowledgedBytes) return;
    sendJson({ shown: unacknowledgedBytes });
    unacknowledgedBytes = 0;
  };

  socket.onopen = () => {
    sendJson({ ...request, size, terminal: true, input: true, env: ['TERM=xterm-256color'] });
  };
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
    silentChecks = 0;
    if (typeof data !== 'string') {
      // The first byte distinguishes stdout from stderr. A terminal has only one stream, so the byte is
      // skipped.
      const bytes = new Uint8Array(data, 1);
      onOutput(bytes, () => acknowledge(bytes.length));
      return;
    }
    const message = JSON.parse(data) as { exitCode?: number; error?: ApiError };
    if (message.exitCode !== undefined) finish({ exitCode: message.exitCode });
    else if (message.error) finish({ error: message.error });
  };
  socket.onclose = ({ code }) =>
    finish(
      code === forbiddenCloseCode
        ? { error: { code: 'UNAUTHENTICATED', message: 'Your session has ended', hint: 'Sign in again' } }
        : 'lost',
    );

  return {
    write: (bytes) => {
      for (
        let offset = 0;
        offset < bytes.length && socket.readyState === WebSocket.OPEN;
        offset += maxChunkBytes
      )
        socket.send(bytes.slice(offset, offset + maxChunkBytes));
    },
    resize: (next) => sendJson({ size: next }),
    end: () => finish('left'),
  };
};
