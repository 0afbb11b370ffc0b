// The Unix socket through which `skep-agent leave` reaches the running agent. It is in the state folder, so only
// those who can read the agent's key can use it. Each side sends one line of JSON.
import { rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { leaveDeadlineSchema } from '../../protocol/messages.ts';
import { parseJson } from '../../shared/json.ts';
import type { Log } from '../log.ts';
import type { LeaveOutcome, RequestLeave } from './request-leave.ts';

const requestSchema = z.object({ deadlineSeconds: leaveDeadlineSchema });
const outcomeSchema = z.object({ hasLeft: z.boolean(), message: z.string() });
const maxLineLength = 65_536;

const getSocketPath = (stateFolder: string): string => join(stateFolder, 'leave.sock');

const readLine = (socket: Socket): Promise<unknown> =>
  new Promise((resolve, reject) => {
    let text = '';
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.includes('\n')) resolve(parseJson(text));
      if (text.length > maxLineLength) socket.destroy();
    });
    socket.on('error', reject);
    socket.once('close', () => reject(new Error('the connection was closed')));
  });

/** The caller must hold the lock of the state folder. */
export function createLeaveListener(stateFolder: string, requestLeave: RequestLeave, log: Log) {
  let server: Server | undefined;
  const serve = async (socket: Socket): Promise<void> => {
    const { deadlineSeconds } = requestSchema.parse(await readLine(socket));
    socket.end(`${JSON.stringify(await requestLeave(deadlineSeconds))}\n`);
  };
  return {
    /** It does nothing if the socket is already open. */
    open: (): void => {
      if (server) return;
      const path = getSocketPath(stateFolder);
      rmSync(path, { force: true });
      server = createServer((socket) => void serve(socket).catch(() => socket.destroy())).unref();
      server.on('error', (error) => log.warn({ error: String(error) }, 'skep-agent leave is not available'));
      server.listen(path);
    },
    close: (): void => void server?.close(),
  };
}

/** Rejects if no agent listens, or if it stops before it has responded. */
export async function sendLeaveRequest(stateFolder: string, deadlineSeconds: number): Promise<LeaveOutcome> {
  const socket = connect(getSocketPath(stateFolder));
  socket.write(`${JSON.stringify({ deadlineSeconds })}\n`);
  try {
    return outcomeSchema.parse(await readLine(socket));
  } finally {
    socket.destroy();
  }
}
