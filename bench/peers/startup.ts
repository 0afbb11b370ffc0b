// Startup helpers for peers, which read their input as JSON from standard input and print their port as a
// line of JSON.

import type { AddressInfo, Server } from 'node:net';
import { json } from 'node:stream/consumers';

/** Reads the input that was passed to `startPeer`. Each measure and its peer agree on the type. */
export const readInput = async <Input>(): Promise<Input> => (await json(process.stdin)) as Input;

/** Listens on a free loopback port and prints it. */
export const listenAndPrintPort = (server: Server, backlog?: number): void => {
  server.listen({ port: 0, host: '127.0.0.1', ...(backlog && { backlog }) }, () => {
    process.stdout.write(`${JSON.stringify({ port: (server.address() as AddressInfo).port })}\n`);
  });
};
