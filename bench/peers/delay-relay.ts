// A TCP relay that delays both directions, like a long link. It does not limit the bandwidth.
import { connect, createServer, type Socket } from 'node:net';
import { listenAndPrintPort, readInput } from './startup.ts';

const { port, roundTripMs } = await readInput<{ port: number; roundTripMs: number }>();

// Timers of the same length fire in the order in which they were set.
const forward = (from: Socket, to: Socket): void => {
  from
    .on('data', (data) => setTimeout(() => to.write(data), roundTripMs / 2))
    .on('error', () => undefined)
    .on('close', () => setTimeout(() => to.end(), roundTripMs / 2));
};

listenAndPrintPort(
  createServer({ noDelay: true }, (client) => {
    const upstream = connect({ port, host: '127.0.0.1', noDelay: true });
    forward(client, upstream);
    forward(upstream, client);
  }),
);
