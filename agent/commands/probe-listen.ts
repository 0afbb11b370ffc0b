// Responds to port probes for a few seconds. This is the only time that an agent listens on the network.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { ListeningPoint } from '../../protocol/results/probes.ts';
import {
  deriveProbeTokens,
  findEndpointProblem,
  getErrorCode,
  getUdpType,
  type ProbePoint,
  type ProbeTokens,
  probeBytes,
} from './probe-wire.ts';

/** Manages the sockets that respond to probes. */
export interface ProbeListener {
  /**
   * Responds to probes that carry the nonce for the given time. With 0 seconds, it stops responding to them
   * immediately.
   *
   * @param seconds - capped at 10
   * @returns the state of each endpoint. When it resolves, the LISTENING ones respond, or with 0 seconds the
   * ports are free.
   */
  answer(options: {
    nonce: string;
    points: readonly ProbePoint[];
    seconds: number;
  }): Promise<ListeningPoint[]>;
  /** Frees all ports, because the engine is about to need them. */
  close(): Promise<void>;
}

const maxSeconds = 10;
/** A client that connects and sends nothing is disconnected after this time. */
const idleTimeoutMs = 2_000;
const maxConnections = 512;

interface OpenPort {
  /** The tokens by nonce, because two preflights may probe the same port at once. */
  readonly tokens: Map<string, ProbeTokens>;
  readonly close: () => Promise<void>;
}

export function createProbeListener(): ProbeListener {
  const openPorts = new Map<string, Promise<OpenPort>>();
  /** Ports that are being closed. Reopening one waits for that to finish. */
  const closingPorts = new Map<string, Promise<void>>();
  const timers = new Map<string, NodeJS.Timeout>();

  const releaseNonce = async (nonce: string): Promise<void> => {
    clearTimeout(timers.get(nonce));
    timers.delete(nonce);
    await Promise.all(
      [...openPorts].map(async ([key, opening]) => {
        const openPort = await opening.catch(() => undefined);
        if (openPort === undefined || !openPort.tokens.delete(nonce) || openPort.tokens.size > 0) return;
        openPorts.delete(key);
        const closing = openPort.close().finally(() => closingPorts.delete(key));
        closingPorts.set(key, closing);
        await closing;
      }),
    );
  };

  const listenAt = async (nonce: string, point: ProbePoint): Promise<ListeningPoint> => {
    const problem = findEndpointProblem(point);
    if (problem !== null) return { ...point, state: 'FAILED', detail: problem };
    const key = `${point.protocol} ${point.address} ${point.port}`;
    await closingPorts.get(key);
    try {
      const opening = openPorts.get(key) ?? (point.protocol === 'tcp' ? openTcp(point) : openUdp(point));
      openPorts.set(key, opening);
      (await opening).tokens.set(nonce, deriveProbeTokens(nonce, point));
      return { ...point, state: 'LISTENING', detail: null };
    } catch (error) {
      openPorts.delete(key);
      const detail = getErrorCode(error);
      const state =
        detail === 'EADDRINUSE' ? 'HELD' : detail === 'EADDRNOTAVAIL' ? 'NOT_LOCAL' : ('FAILED' as const);
      return { ...point, state, detail };
    }
  };

  return {
    answer: async ({ nonce, points, seconds }) => {
      await releaseNonce(nonce);
      if (seconds <= 0) return [];
      const timer = setTimeout(() => void releaseNonce(nonce), Math.min(seconds, maxSeconds) * 1_000);
      timers.set(nonce, timer.unref());
      return Promise.all(points.map((point) => listenAt(nonce, point)));
    },
    close: async () => {
      await Promise.all([...timers.keys()].map(releaseNonce));
    },
  };
}

async function openTcp({ address, port }: ProbePoint): Promise<OpenPort> {
  const tokens: OpenPort['tokens'] = new Map();
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    let received = Buffer.alloc(0);
    socket.setTimeout(idleTimeoutMs, () => socket.destroy());
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
    socket.on('data', (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      if (received.length < probeBytes) return;
      const response = findResponse(tokens, received);
      if (response === undefined) socket.destroy();
      else socket.write(response);
    });
  });
  server.maxConnections = maxConnections;
  server.listen({ host: address, port, exclusive: true });
  await once(server, 'listening');
  server.on('error', () => undefined);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      for (const socket of sockets) socket.destroy();
    });
  return { tokens, close };
}

async function openUdp({ address, port }: ProbePoint): Promise<OpenPort> {
  const tokens: OpenPort['tokens'] = new Map();
  const socket = createSocket({ type: getUdpType(address) });
  socket.bind({ address, port, exclusive: true });
  await once(socket, 'listening').catch((error: unknown) => {
    socket.close();
    throw error;
  });
  socket.on('error', () => undefined);
  socket.on('message', (bytes, remote) => {
    const response = findResponse(tokens, bytes);
    if (response !== undefined) socket.send(response, remote.port, remote.address, () => undefined);
  });
  return { tokens, close: () => new Promise((resolve) => socket.close(() => resolve())) };
}

function findResponse(tokens: OpenPort['tokens'], received: Buffer): Buffer | undefined {
  for (const { request, response } of tokens.values()) if (received.equals(request)) return response;
  return undefined;
}
