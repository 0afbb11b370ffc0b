// Adds what a browser's WebSocket lacks: backpressure, and pings that the page can see.
// A page acknowledges displayed output with text frames { shown: BYTES }. Unacknowledged output is limited;
// otherwise fast output would fill the page's memory and Ctrl-C would seem to have no effect. The page also
// receives text frames { ping: true }.

import type { IncomingMessage } from 'node:http';
import type { WebSocket } from 'ws';
import * as z from 'zod';
import { parseJson } from '../../../../shared/json.ts';

const maxUnacknowledgedBytes = 128 * 1_024;

const ackSchema = z.strictObject({ shown: z.int().min(1) });

/** The text frame that a page receives with each ping. */
export const pingMessage = JSON.stringify({ ping: true });

/** Browsers send an Origin header; other programs do not. */
export const isWebPage = ({ headers }: IncomingMessage): boolean => headers.origin !== undefined;

/** @returns a function that takes the number of bytes sent and waits until the page can accept more. */
export const createPageFlowControl = (socket: WebSocket): ((bytes: number) => Promise<void>) => {
  let unacknowledgedBytes = 0;
  let proceed = (): void => {};
  const acknowledge = (bytes: number): void => {
    unacknowledgedBytes -= bytes;
    if (unacknowledgedBytes <= maxUnacknowledgedBytes) proceed();
  };
  // Acknowledgements bypass the input queue: input may be waiting for the program, which may be waiting for
  // them.
  socket.on('message', (data: Buffer, isBinary: boolean) => {
    const ack = isBinary ? undefined : ackSchema.safeParse(parseJson(String(data))).data;
    if (ack) acknowledge(ack.shown);
  });
  socket.once('close', () => acknowledge(Number.POSITIVE_INFINITY));
  return async (bytes) => {
    unacknowledgedBytes += bytes;
    if (unacknowledgedBytes > maxUnacknowledgedBytes)
      await new Promise<void>((resolve) => {
        proceed = resolve;
      });
  };
};
