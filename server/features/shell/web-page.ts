// What a browser's WebSocket lacks: it cannot read slowly, and its page sees no pings.
//
// A page confirms what it has shown: text frames { shown: BYTES }. Only so much is sent ahead of that, or output that is
// written quickly would fill the page's memory, and ctrl-c would seem to do nothing. It gets text frames { ping: true }.

import type { IncomingMessage } from 'node:http';
import type { WebSocket } from 'ws';
import * as z from 'zod';
import { parseJson } from '../../../shared/json.ts';

const maxAhead = 128 * 1_024;

const confirmation = z.strictObject({ shown: z.int().min(1) });

/** What a page gets beside each ping. */
export const pingText = JSON.stringify({ ping: true });

/** Browsers name the origin of the page, programs do not. */
export const isWebPage = ({ headers }: IncomingMessage): boolean => headers.origin !== undefined;

/** @returns waits until the page has room, after so many bytes were sent. */
export const pacePage = (socket: WebSocket): ((bytes: number) => Promise<void>) => {
  let ahead = 0;
  let proceed = (): void => {};
  const confirmed = (bytes: number): void => {
    ahead -= bytes;
    if (ahead <= maxAhead) proceed();
  };
  // Not in turn with what is typed: that may wait for the program, and the program for this.
  socket.on('message', (data: Buffer, isBinary: boolean) => {
    const told = isBinary ? undefined : confirmation.safeParse(parseJson(String(data))).data;
    if (told) confirmed(told.shown);
  });
  socket.once('close', () => confirmed(Number.POSITIVE_INFINITY));
  return async (bytes) => {
    ahead += bytes;
    if (ahead > maxAhead)
      await new Promise<void>((resolve) => {
        proceed = resolve;
      });
  };
};
