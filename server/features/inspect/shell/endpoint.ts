// The /exec WebSocket endpoint, which runs a program such as a shell in a task. The first message specifies
// what to run; then bytes flow in both directions.
// From the caller: binary frames for input, and the text frames { input: null } for the end of input and {
// size: { columns, rows } }. To the caller: binary frames whose first byte is 1 for stdout or 2 for stderr,
// then a final text frame { exitCode } or { error: { code, message, hint } }. Web pages also acknowledge
// output; see web-page.ts.
// Either side may stop reading for hours: the program when it is busy, the caller when its output is consumed
// slowly. Pings therefore have no timeout, and TCP detects dead callers.

import { on } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import * as z from 'zod';
import { parseShellOutput, type ServerChannel, type ShellInput } from '../../../../protocol/streams.ts';
import { parseJson } from '../../../../shared/json.ts';
import { createSocketAdmission, refuseUpgrade } from '../../../access/socket-admission.ts';
import type { Requester } from '../../../audit/actor.ts';
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import type { Log } from '../../../platform/log.ts';
import type { OpenShell } from './open-shell.ts';
import { type ShellRequest, shellRequestSchema, terminalSizeSchema } from './shell-request.ts';
import { createPageFlowControl, isWebPage, pingMessage } from './web-page.ts';

/**
 * Authorizes a request to open a shell.
 * @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED
 */
export type AuthorizeShell = (
  request: IncomingMessage,
) => Promise<{ requester: Requester; onEnd: (listener: () => void) => () => void }>;

export type ShellEndpoint = {
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  close(): void;
};

const controlMessageSchema = z.union([
  z.strictObject({ input: z.null() }),
  z.strictObject({ size: terminalSizeSchema }),
]);

const limits = { total: 200, perSource: 50, unidentified: 40 };
const requestTimeoutMs = 10_000;
const maxMessageBytes = 256 * 1_024;
/** Proxies close connections that are idle for a minute. */
const pingIntervalMs = 10_000;
/**
 * How many messages are buffered while the program is not reading. A page needs more, so that its
 * acknowledgements get past pasted input.
 */
const maxBufferedMessages = { program: 1, page: 64 };
/** A caller may still have output to read when the program has ended. */
const maxDrainMs = 24 * 3_600_000;
const closeTimeoutMs = 2_000;

const send = (socket: WebSocket, data: string | Buffer): Promise<void> =>
  new Promise((resolve) => {
    if (socket.readyState === socket.OPEN) socket.send(data, () => resolve());
    else resolve();
  });

type Messages = AsyncIterableIterator<[data: Buffer, isBinary: boolean]>;

const readShellRequest = async (messages: Messages): Promise<ShellRequest> => {
  const timer = setTimeout(() => void messages.return?.(), requestTimeoutMs);
  const first = await messages.next().catch(() => null);
  clearTimeout(timer);
  if (!first?.value) throw new Failure('BAD_USER_INPUT', 'no request came');
  const [data, isBinary] = first.value;
  const { data: request, error } = shellRequestSchema.safeParse(
    isBinary ? null : (parseJson(String(data)) ?? null),
  );
  if (request) return request;
  const [issue] = error.issues;
  throw new Failure('BAD_USER_INPUT', `${issue?.path.join('.') || 'request'}: ${issue?.message}`);
};

const sendInput = async (messages: Messages, channel: ServerChannel<'RunInTask'>): Promise<void> => {
  for await (const [data, isBinary] of messages) {
    const chunk: ShellInput | undefined = isBinary
      ? { input: data.toString('base64') }
      : controlMessageSchema.safeParse(parseJson(String(data))).data;
    if (chunk) await channel.write(chunk);
  }
};

/** @param pace is called with the number of bytes sent, and waits for a slow reader. */
const sendOutput = async (
  channel: ServerChannel<'RunInTask'>,
  socket: WebSocket,
  pace?: (bytes: number) => Promise<void>,
): Promise<void> => {
  for await (const data of channel.read()) {
    const chunk = parseShellOutput(data);
    if (chunk === null) continue;
    if ('bytes' in chunk) {
      const bytes = Buffer.from(chunk.bytes, 'base64');
      await send(socket, Buffer.concat([Buffer.of(chunk.stream), bytes]));
      await pace?.(bytes.length);
    } else await send(socket, JSON.stringify({ exitCode: chunk.exitCode }));
  }
};

const closeWithTimeout = (socket: WebSocket, code: number, reason: string): void => {
  socket.close(code, reason);
  setTimeout(() => socket.terminate(), closeTimeoutMs).unref();
};

export const createShellEndpoint = ({
  admit,
  mayConnect,
  getSourceAddress,
  openShell,
  log,
}: {
  admit: AuthorizeShell;
  mayConnect: (request: IncomingMessage) => boolean;
  getSourceAddress: (request: IncomingMessage) => string | null;
  openShell: OpenShell;
  log: Log;
}): ShellEndpoint => {
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: maxMessageBytes,
    perMessageDeflate: false,
    ...{ closeTimeout: maxDrainMs },
  });
  const admission = createSocketAdmission(limits);
  const pages = new WeakSet<WebSocket>();
  const pings = setInterval(() => {
    for (const socket of sockets.clients) {
      socket.ping();
      if (pages.has(socket)) socket.send(pingMessage);
    }
  }, pingIntervalMs).unref();

  const serve = async (socket: WebSocket, request: IncomingMessage): Promise<void> => {
    // Start buffering immediately, because many messages can arrive at once. Unread messages apply
    // backpressure to the caller.
    const isPage = isWebPage(request);
    const highWaterMark = isPage ? maxBufferedMessages.page : maxBufferedMessages.program;
    const messages = on(socket, 'message', { close: ['close'], highWaterMark }) as Messages;
    const pace = isPage ? createPageFlowControl(socket) : undefined;
    if (isPage) pages.add(socket);
    try {
      const shellRequestPromise = readShellRequest(messages);
      // The promise may reject while the key is still being checked.
      shellRequestPromise.catch(() => undefined);
      const { requester, onEnd } = await admit(request);
      admission.identified(socket);
      const unsubscribe = onEnd(() => closeWithTimeout(socket, 4403, 'Forbidden'));
      socket.once('close', unsubscribe);
      const { channel, failure } = await openShell(requester, await shellRequestPromise);
      const end = (): void => channel.end();
      socket.once('close', end);
      if (socket.readyState !== socket.OPEN) end();
      sendInput(messages, channel).catch(end);
      await sendOutput(channel, socket, pace);
      const endFailure = await failure();
      if (endFailure) throw endFailure;
    } finally {
      void messages.return?.();
    }
  };

  const onConnection = (socket: WebSocket, request: IncomingMessage): void => {
    admission.opened(socket, getSourceAddress(request));
    socket.on('error', (error) => log.debug({ err: error }, 'a socket of a shell failed'));
    serve(socket, request)
      .catch((error: unknown) => {
        if (!(error instanceof Failure)) log.error({ err: error }, 'a shell failed unexpectedly');
        const { code, message, hint } = toFailureInfo(error);
        return send(socket, JSON.stringify({ error: { code, message, hint } }));
      })
      .finally(() => {
        socket.resume();
        socket.close(1000);
      });
  };

  return {
    upgrade: (request, socket, head) => {
      const status = mayConnect(request) ? admission.getRejectionStatus(getSourceAddress(request)) : 403;
      if (status !== null) refuseUpgrade(socket, status);
      else {
        if (socket instanceof Socket) socket.setKeepAlive(true, pingIntervalMs);
        sockets.handleUpgrade(request, socket, head, (webSocket) => onConnection(webSocket, request));
      }
    },
    close: () => {
      clearInterval(pings);
      for (const client of sockets.clients) closeWithTimeout(client, 1001, 'the server stops');
      sockets.close();
    },
  };
};
