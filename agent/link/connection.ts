// One connection to the server: asks with a deadline, what the server tells by itself, heartbeats; never reconnects.

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import WebSocket, { type ClientOptions } from 'ws';
import type { z } from 'zod/mini';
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
import { loadTunnelAgent } from './tunnel.ts';

const answerWithinMs = 20_000;
const connectTimeoutMs = 10_000;
/** The largest is a config in base64: 1.4 MB. */
const maximumMessageBytes = 2 * 1024 * 1024;

/** The connection ended, or never began. `code`: the WebSocket close code where there was one. */
export class ConnectionLost extends Error {
  readonly code: number | undefined;
  constructor(message: string, code?: number) {
    super(message);
    this.code = code;
  }
}

/** The server refused what was asked. */
export class ServerRefusal extends Error {
  readonly code: string | undefined;
  constructor(message: string, code: string | undefined) {
    super(message);
    this.code = code;
  }
}

type FromServer = z.infer<typeof serverMessageSchema>;
/** What the server says without being asked. */
export type Told = Exclude<FromServer, { welcome: unknown } | { id: number }>;

/** One connection. */
export type Connection = Awaited<ReturnType<typeof connect>>;

// No roots where the certificate is not looked at: Node would load its own. Before TLS 1.3 the exporter is unique only with an extension that Node does not tell of (RFC 9266, 3).
const tlsOptions: Readonly<Record<Binding, ClientOptions>> = {
  'tls-exporter': { rejectUnauthorized: false, ca: [], minVersion: 'TLSv1.3' },
  none: { rejectUnauthorized: true, minVersion: 'TLSv1.2' },
};

// The global `performance` would load a module for this.
function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

function exporterOf(socket: Socket | undefined): string | null {
  if (!isTls(socket)) return null;
  return socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('base64url');
}

// Not by its class: to name that would load Node's TLS where there is none.
function isTls(socket: Socket | undefined): socket is TLSSocket {
  return socket !== undefined && 'exportKeyingMaterial' in socket;
}

function explainSocketError(message: string): string {
  // ws says so of a server that speaks only the protocol of earlier agents.
  if (/subprotocol/.test(message)) return 'the server is older than this agent; update the server first';
  if (message.endsWith('response: 426'))
    return 'a proxy in front of the server does not forward WebSockets; make it forward the headers Upgrade and Connection';
  return message;
}

/**
 * Opens a connection and waits for the server's welcome. Rejects with ConnectionLost.
 *
 * @param onOpen - called when `hello` is about to be sent, in the same turn
 * @param ca - see `ServerAddress`
 */
export async function connect(url: string, hello: Hello, onOpen: () => void = () => {}, ca?: string[]) {
  const proxy = findProxy(new URL(url));
  const socket = new WebSocket(url, protocolName, {
    ...(proxy && { agent: await loadTunnelAgent(new URL(url), proxy) }),
    maxPayload: maximumMessageBytes,
    perMessageDeflate: false,
    handshakeTimeout: connectTimeoutMs,
    ca,
    ...tlsOptions[hello.binding],
  });
  let underneath: Socket | undefined;
  let lastHeard = monotonicMs();
  let heart: NodeJS.Timeout | undefined;
  let ended: ConnectionLost | undefined;
  let asked = 0;
  let hear: (told: Told, size: number) => void = () => {};
  const waiting = new Map<number, { take: (answer: unknown) => void; lose: (error: Error) => void }>();
  let fail: (error: Error) => void = () => {};
  const lost = new Promise<never>((_, reject) => {
    fail = reject;
  });
  lost.catch(() => {});

  const end = (error: ConnectionLost): void => {
    clearInterval(heart);
    ended ??= error;
    fail(ended);
    for (const { lose } of waiting.values()) lose(ended);
    socket.terminate();
  };

  const welcomed = new Promise<Welcome>((resolve) => {
    socket.on('message', (data) => {
      lastHeard = monotonicMs();
      const text = String(data);
      const message = serverMessageSchema.safeParse(parseJson(text)).data;
      // A newer server may say more.
      if (message === undefined) return;
      if ('welcome' in message) return resolve(message.welcome);
      if (!('id' in message)) return hear(message, text.length);
      if ('failure' in message)
        return waiting
          .get(message.id)
          ?.lose(new ServerRefusal(message.failure.message, message.failure.code));
      waiting.get(message.id)?.take(message.answer);
    });
  });
  socket.once('upgrade', (response) => {
    underneath = response.socket;
  });
  socket.once('open', () => {
    socket.send(JSON.stringify({ hello }));
    onOpen();
  });
  socket.on('pong', () => {
    lastHeard = monotonicMs();
  });
  socket.on('error', ({ message }) => end(new ConnectionLost(explainSocketError(message))));
  socket.on('close', (code, reason) => end(new ConnectionLost(`closed: ${code} ${reason}`, code)));
  const late = setTimeout(
    () => end(new ConnectionLost('the server did not answer in time')),
    2 * connectTimeoutMs,
  );
  const welcome = await Promise.race([welcomed, lost]).finally(() => clearTimeout(late));

  return {
    welcome,
    /** The TLS exporter of RFC 9266 in base64url; null without TLS. */
    channel: exporterOf(underneath),
    /** Rejects with ServerRefusal, or with ConnectionLost when no answer came. */
    ask: <Name extends RequestName>(name: Name, input: RequestInput<Name>): Promise<RequestResult<Name>> =>
      new Promise((resolve, reject) => {
        if (ended !== undefined) return reject(ended);
        asked += 1;
        const id = asked;
        const timer = setTimeout(
          () => end(new ConnectionLost('the server did not answer in time')),
          answerWithinMs,
        );
        const settle = (act: () => void): void => {
          clearTimeout(timer);
          waiting.delete(id);
          act();
        };
        waiting.set(id, {
          lose: (error) => settle(() => reject(error)),
          take: (answer) => {
            const { data } = agentRequests[name].answer.safeParse(answer);
            if (data === undefined)
              settle(() => reject(new ServerRefusal('an answer of another form', undefined)));
            else settle(() => resolve(data as RequestResult<typeof name>));
          },
        });
        socket.send(JSON.stringify({ id, ask: name, input }));
      }),
    /** Resolves when the text has left this machine, or the connection has ended. */
    send: (text: string): Promise<void> =>
      new Promise((resolve) => {
        if (socket.readyState === WebSocket.OPEN) socket.send(text, () => resolve());
        else resolve();
      }),
    /** Hears what the server tells from now on. Rejects when the connection ends, as it always does. */
    listen: (listener: (told: Told, size: number) => void): Promise<never> => {
      hear = listener;
      return lost;
    },
    /** Pings this often from now on; a connection that stays silent is closed. */
    beat: (intervalMs: number): void => {
      clearInterval(heart);
      heart = setInterval(() => {
        if (monotonicMs() - lastHeard > maxSilentHeartbeats * intervalMs)
          end(new ConnectionLost('the server fell silent'));
        else if (socket.readyState === WebSocket.OPEN) socket.ping();
      }, intervalMs);
    },
    close: (): void => end(new ConnectionLost('closed by the agent')),
  };
}
