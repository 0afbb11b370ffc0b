// The way to a program in a task: what is typed goes there, what it writes comes back (server/features/shell/endpoint.ts).
import { type ApiError, forbiddenCloseCode, getSocketUrl } from '../live/transport.ts';

export type Size = { columns: number; rows: number };
export type ShellRequest = {
  cluster: string;
  /** Its id. */
  task: string;
  command: readonly string[];
  /** Null: as the service runs. */
  user: string | null;
  reason: string;
};
/** Why it ended: the program did, the server says why, the connection broke, or the user ended it. */
export type Ending = { exitCode: number } | { error: ApiError } | 'lost' | 'left';

export type Connection = {
  type(bytes: Uint8Array): void;
  resize(size: Size): void;
  /** Ends the program. */
  end(): void;
};

/** The server takes larger messages, but they would hold up the others. */
const longestPiece = 32 * 1_024;
/** Output that is shown, but not confirmed yet. */
const maxUnconfirmed = 16 * 1_024;
/** The server sends something every 10 seconds. Counted, since a computer that sleeps hears nothing for hours. */
const maxSilent = 4;
const checkMs = 10_000;

/** @param onOutput calls `shown` when it is on the screen */
export const connectShell = (
  request: ShellRequest,
  size: Size,
  { onOutput, onEnd }: { onOutput(bytes: Uint8Array, shown: () => void): void; onEnd(ending: Ending): void },
): Connection => {
  const socket = new WebSocket(getSocketUrl('/exec'));
  socket.binaryType = 'arraybuffer';
  let hasEnded = false;
  let silent = 0;
  let unconfirmed = 0;
  const tell = (message: object): void => {
    if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
  };
  const finish = (ending: Ending): void => {
    clearInterval(timer);
    socket.close();
    if (!hasEnded) onEnd(ending);
    hasEnded = true;
  };
  const timer = setInterval(() => {
    silent += 1;
    if (silent > maxSilent) finish('lost');
  }, checkMs);
  const confirm = (bytes: number): void => {
    unconfirmed += bytes;
    if (unconfirmed < maxUnconfirmed) return;
    tell({ shown: unconfirmed });
    unconfirmed = 0;
  };

  socket.onopen = () => {
    tell({ ...request, size, terminal: true, input: true, env: ['TERM=xterm-256color'] });
  };
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
    silent = 0;
    if (typeof data !== 'string') {
      // The first byte tells standard output from errors; a terminal has only the one.
      const bytes = new Uint8Array(data, 1);
      onOutput(bytes, () => confirm(bytes.length));
      return;
    }
    const told = JSON.parse(data) as { exitCode?: number; error?: ApiError };
    if (told.exitCode !== undefined) finish({ exitCode: told.exitCode });
    else if (told.error) finish({ error: told.error });
  };
  socket.onclose = ({ code }) =>
    finish(
      code === forbiddenCloseCode
        ? { error: { code: 'UNAUTHENTICATED', message: 'Your session has ended', hint: 'Sign in again' } }
        : 'lost',
    );

  return {
    type: (bytes) => {
      for (let at = 0; at < bytes.length && socket.readyState === WebSocket.OPEN; at += longestPiece)
        socket.send(bytes.slice(at, at + longestPiece));
    },
    resize: (next) => tell({ size: next }),
    end: () => finish('left'),
  };
};
