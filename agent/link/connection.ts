// A single connection to the server, with requests that time out, server pushes and heartbeats. It never
// reconnects.

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import WebSocket, { type ClientOptions } from 'ws';
import type { z } from 'zod/mini';
import { parseBinaryFrame } from '../../protocol/channel.ts';
import {
  agentRequests,
  type Binding,
  type Hello,
  protocolName,
  type RequestInput,
  type RequestName,
  type RequestResult,
  serverMessageSchema,
  type Welcome,
} from '../../protocol/messages.ts';
import { maxSilentHeartbeats } from '../../protocol/timing.ts';
import { parseJson } from '../../shared/json.ts';
import { findProxy } from '../../shared/proxy.ts';
import { watchLocalAddress } from './local-address.ts';
import { loadTunnelAgent } from './tunnel.ts';

const requestTimeoutMs = 20_000;
const connectTimeoutMs = 10_000;
/** The largest message is a config in base64, at 1.4 MB. */
const maxMessageBytes = 2 * 1024 * 1024;

/** The connection closed or could not be opened. `code` is the WebSocket close code, if any. */
export class ConnectionLostError extends Error {
  readonly code: number | undefined;
  constructor(message: string, code?: number) {
    super(message);
    this.code = code;
  }
}

/** The server refused a request. */
export class ServerRefusalError extends Error {
  readonly code: string | undefined;
  readonly isSecretRevoked: boolean | undefined;
  constructor(message: string, code: string | undefined, isSecretRevoked?: boolean) {
    super(message);
    this.code = code;
    this.isSecretRevoked = isSecretRevoked;
  }
}

type ServerMessage = z.infer<typeof serverMessageSchema>;
/** A message that the server sends without a request. */
export type ServerPush = Exclude<ServerMessage, { welcome: unknown } | { id: number }>;

export type Connection = Awaited<ReturnType<typeof connect>>;

// `ca` is empty where the certificate is not checked, so that Node does not load its root certificates. TLS
// 1.3 is required because in earlier versions the exporter is unique only with an extension that Node does
// not expose (RFC 9266, section 3).
const tlsOptions: Readonly<Record<Binding, ClientOptions>> = {
  'tls-exporter': { rejectUnauthorized: false, ca: [], minVersion: 'TLSv1.3' },
  none: { rejectUnauthorized: true, minVersion: 'TLSv1.2' },
};

// The global `performance` would load a module for this.
function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

function readTlsExporter(socket: Socket | undefined): string | null {
  if (!isTls(socket)) return null;
  return socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('base64url');
}

// Avoids `instanceof`, because importing the class would load Node's TLS module even without TLS.
function isTls(socket: Socket | undefined): socket is TLSSocket {
  return socket !== undefined && 'exportKeyingMaterial' in socket;
}

function explainSocketError(message: string): string {
  // ws reports this for a server that supports only the protocol of earlier agents.
  if (/subprotocol/.test(message)) return 'the server is older than this agent; update the server first';
  if (message.endsWith('response: 426'))
    return 'a proxy in front of the server does not forward WebSockets; make it forward the headers Upgrade and Connection';
  return message;
}

/**
 * Opens a connection and waits for the server's welcome. Rejects with ConnectionLostError.
 *
 * @param onOpen - called synchronously after `hello` is queued for sending
 * @param ca - see `ServerAddress`
 */
export async function connect(url: string, hello: Hello, onOpen: () => void = () => {}, ca?: string[]) {
  const proxy = findProxy(new URL(url));
  const socket = new WebSocket(url, protocolName, {
    ...(proxy && { agent: await loadTunnelAgent(new URL(url), proxy) }),
    maxPayload: maxMessageBytes,
    perMessageDeflate: false,
    handshakeTimeout: connectTimeoutMs,
    ca,
    // Masking protects proxies that read the stream (RFC 6455, section 10.3), and none can on these connections. A
    // mask of zeros saves both sides a pass over each byte of a volume.
    ...((hello.binding === 'tls-exporter' || url.startsWith('ws+unix:')) && {
      generateMask: (mask: Buffer) => void mask.fill(0),
    }),
    ...tlsOptions[hello.binding],
  });
  let rawSocket: Socket | undefined;
  let lastReceivedAt = monotonicMs();
  let heartbeatTimer: NodeJS.Timeout | undefined;
  let stopAddressWatch: (() => void) | undefined;
  let closeError: ConnectionLostError | undefined;
  let lastRequestId = 0;
  let onPush: (message: ServerPush, size: number) => void = () => {};
  const pendingRequests = new Map<
    number,
    { onResponse: (response: unknown) => void; onError: (error: Error) => void }
  >();
  let fail: (error: Error) => void = () => {};
  const lost = new Promise<never>((_, reject) => {
    fail = reject;
  });
  lost.catch(() => {});

  const end = (error: ConnectionLostError): void => {
    clearInterval(heartbeatTimer);
    stopAddressWatch?.();
    closeError ??= error;
    fail(closeError);
    for (const { onError } of pendingRequests.values()) onError(closeError);
    socket.terminate();
  };

  const welcomed = new Promise<Welcome>((resolve) => {
    socket.on('message', (data) => {
      lastReceivedAt = monotonicMs();
      const chunk = parseBinaryFrame(data);
      if (chunk !== null) return onPush(chunk, chunk.data.length);
      const text = String(data);
      const message = serverMessageSchema.safeParse(parseJson(text)).data;
      // Unknown messages are ignored, because a newer server may send more types.
      if (message === undefined) return;
      if ('welcome' in message) return resolve(message.welcome);
      if (!('id' in message)) return onPush(message, text.length);
      if ('failure' in message)
        return pendingRequests
          .get(message.id)
          ?.onError(
            new ServerRefusalError(
              message.failure.message,
              message.failure.code,
              message.failure.isSecretRevoked,
            ),
          );
      pendingRequests.get(message.id)?.onResponse(message.answer);
    });
  });
  socket.once('upgrade', (response) => {
    rawSocket = response.socket;
    stopAddressWatch = watchLocalAddress({
      address: rawSocket.localAddress,
      isWaiting: () => pendingRequests.size > 0,
      onLost: () => end(new ConnectionLostError('this host has lost the address of the connection')),
    });
  });
  socket.once('open', () => {
    socket.send(JSON.stringify({ hello }));
    onOpen();
  });
  socket.on('pong', () => {
    lastReceivedAt = monotonicMs();
  });
  socket.on('error', ({ message }) => end(new ConnectionLostError(explainSocketError(message))));
  socket.on('close', (code, reason) => end(new ConnectionLostError(`closed: ${code} ${reason}`, code)));
  const welcomeTimer = setTimeout(
    () => end(new ConnectionLostError('the server did not answer in time')),
    2 * connectTimeoutMs,
  );
  const welcome = await Promise.race([welcomed, lost]).finally(() => clearTimeout(welcomeTimer));

  return {
    welcome,
    /** The TLS exporter of RFC 9266 in base64url, or null without TLS. */
    channel: readTlsExporter(rawSocket),
    /**
     * Sends a request. Rejects with ServerRefusalError, or with ConnectionLostError if no response arrives.
     */
    ask: <Name extends RequestName>(name: Name, input: RequestInput<Name>): Promise<RequestResult<Name>> =>
      new Promise((resolve, reject) => {
        if (closeError !== undefined) return reject(closeError);
        lastRequestId += 1;
        const id = lastRequestId;
        const timer = setTimeout(
          () => end(new ConnectionLostError('the server did not answer in time')),
          requestTimeoutMs,
        );
        const settle = (callback: () => void): void => {
          clearTimeout(timer);
          pendingRequests.delete(id);
          callback();
        };
        pendingRequests.set(id, {
          onError: (error) => settle(() => reject(error)),
          onResponse: (response) => {
            const { data } = agentRequests[name].answer.safeParse(response);
            if (data === undefined)
              settle(() => reject(new ServerRefusalError('an answer of another form', undefined)));
            else settle(() => resolve(data as RequestResult<typeof name>));
          },
        });
        socket.send(JSON.stringify({ id, ask: name, input }));
      }),
    /** Resolves when the frame has left this machine, or the connection has ended. */
    send: (frame: string | Buffer): Promise<void> =>
      new Promise((resolve) => {
        if (socket.readyState === WebSocket.OPEN) socket.send(frame, () => resolve());
        else resolve();
      }),
    /**
     * Passes server pushes to the listener from now on. The promise never resolves, and rejects when the
     * connection ends.
     */
    listen: (listener: (message: ServerPush, size: number) => void): Promise<never> => {
      onPush = listener;
      return lost;
    },
    /** Pings at this interval from now on, and closes the connection if it stays silent. */
    startHeartbeat: (intervalMs: number): void => {
      clearInterval(heartbeatTimer);
      heartbeatTimer = setInterval(() => {
        if (monotonicMs() - lastReceivedAt > maxSilentHeartbeats * intervalMs)
          end(new ConnectionLostError('the server fell silent'));
        else if (socket.readyState === WebSocket.OPEN) socket.ping();
      }, intervalMs);
    },
    close: (): void => end(new ConnectionLostError('closed by the agent')),
  };
}
