// Opens a shell through the /exec endpoint.
import WebSocket from 'ws';
import type { ServerProcess } from '../../../../lab/processes.ts';
import type { Credentials } from './clients.ts';

export type Shell = {
  /** Resolves with null once the program has echoed its input, or with the code of the refusal. */
  refusal: Promise<string | null>;
  /** Resolves with the close code. */
  closed: Promise<number>;
  close(): void;
};

export const openShell = (
  { socketUrl }: ServerProcess,
  headers: Credentials,
  target: { cluster: string; task: string },
): Shell => {
  const socket = new WebSocket(new URL('/exec', socketUrl), { headers });
  socket.once('open', () => {
    socket.send(JSON.stringify({ ...target, command: ['cat'], input: true }));
    socket.send(Buffer.from('hello'));
  });
  return {
    refusal: new Promise((resolve, reject) => {
      socket.on('error', reject).on('message', (data, isBinary) => {
        if (isBinary) return resolve(null);
        const { error } = JSON.parse(String(data));
        if (error) resolve(error.code);
      });
      socket.once('close', (code) => resolve(`closed with ${code}`));
    }),
    closed: new Promise((resolve) => socket.once('close', resolve)),
    close: () => socket.close(),
  };
};
