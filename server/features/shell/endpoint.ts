// The WebSocket /exec: a program in a task, such as a shell. The first message says what to run; then bytes go both ways.
//
// From the caller: text frames { input: null } for the end of input and { size: { columns, rows } }, binary frames for input.
// To the caller: binary frames, whose first byte is 1 for standard output and 2 for standard error; at the end a text frame
// { exitCode } or { error: { code, message, hint } }. Web pages also confirm what they have shown: see web-page.ts.
//
// Each side may stop reading for hours: the program when it is busy, the caller when its output is read slowly. So no ping must
// be answered in time; TCP finds out which callers are gone.

import { on } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import * as z from 'zod';
import { parseShellOutput, type ServerChannel, type ShellInput } from '../../../protocol/streams.ts';
import { parseJson } from '../../../shared/json.ts';
import { createSocketAdmission, refuseUpgrade } from '../../access/socket-admission.ts';
import type { Requester } from '../../audit/actor.ts';
import { Failure, toFailureInfo } from '../../platform/failure.ts';
import type { Log } from '../../platform/log.ts';
import type { OpenShell } from './open-shell.ts';
import { type ShellRequest, shellRequest, terminalSize } from './shell-request.ts';
import { isWebPage, pacePage, pingText } from './web-page.ts';

/** Who may open one. @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED */
export type AdmitShell = (
  request: IncomingMessage,
) => Promise<{ requester: Requester; onEnd: (listener: () => void) => () => void }>;

export type ShellEndpoint = {
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  close(): void;
};

const control = z.union([z.strictObject({ input: z.null() }), z.strictObject({ size: terminalSize })]);

const limits = { total: 200, perSource: 50, unidentified: 40 };
const firstWithinMs = 10_000;
const longestMessage = 256 * 1_024;
/** Proxies end connections on which nothing comes for a minute. */
const pingMs = 10_000;
/** Messages that are held while the program takes none. A page's confirmations must get past what it pastes. */
const maxHeld = { program: 1, page: 64 };
/** A caller may still have output to read when the program has ended. */
const maxReadingMs = 24 * 3_600_000;
const closeWithinMs = 2_000;

const send = (socket: WebSocket, data: string | Buffer): Promise<void> =>
  new Promise((resolve) => {
    if (socket.readyState === socket.OPEN) socket.send(data, () => resolve());
    else resolve();
  });

type Messages = AsyncIterableIterator<[data: Buffer, isBinary: boolean]>;

const firstOf = async (messages: Messages): Promise<ShellRequest> => {
  const timer = setTimeout(() => void messages.return?.(), firstWithinMs);
  const first = await messages.next().catch(() => null);
  clearTimeout(timer);
  if (!first?.value) throw new Failure('BAD_USER_INPUT', 'no request came');
  const [data, isBinary] = first.value;
  const { data: asked, error } = shellRequest.safeParse(isBinary ? null : (parseJson(String(data)) ?? null));
  if (asked) return asked;
  const [issue] = error.issues;
  throw new Failure('BAD_USER_INPUT', `${issue?.path.join('.') || 'request'}: ${issue?.message}`);
};

const sendInput = async (messages: Messages, channel: ServerChannel<'RunInTask'>): Promise<void> => {
  for await (const [data, isBinary] of messages) {
    const piece: ShellInput | undefined = isBinary
      ? { input: data.toString('base64') }
      : control.safeParse(parseJson(String(data))).data;
    if (piece) await channel.write(piece);
  }
};

/** @param pace waits for a slow reader, after so many bytes */
const sendOutput = async (
  channel: ServerChannel<'RunInTask'>,
  socket: WebSocket,
  pace?: (bytes: number) => Promise<void>,
): Promise<void> => {
  for await (const data of channel.read()) {
    const piece = parseShellOutput(data);
    if (piece === null) continue;
    if ('bytes' in piece) {
      const bytes = Buffer.from(piece.bytes, 'base64');
      await send(socket, Buffer.concat([Buffer.of(piece.stream), bytes]));
      await pace?.(bytes.length);
    } else await send(socket, JSON.stringify({ exitCode: piece.exitCode }));
  }
};

const closeSoon = (socket: WebSocket, code: number, reason: string): void => {
  socket.close(code, reason);
  setTimeout(() => socket.terminate(), closeWithinMs).unref();
};

export const createShellEndpoint = ({
  admit,
  mayConnect,
  sourceOf,
  openShell,
  log,
}: {
  admit: AdmitShell;
  mayConnect: (request: IncomingMessage) => boolean;
  sourceOf: (request: IncomingMessage) => string | null;
  openShell: OpenShell;
  log: Log;
}): ShellEndpoint => {
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: longestMessage,
    perMessageDeflate: false,
    ...{ closeTimeout: maxReadingMs },
  });
  const admission = createSocketAdmission(limits);
  const pages = new WeakSet<WebSocket>();
  const pings = setInterval(() => {
    for (const socket of sockets.clients) {
      socket.ping();
      if (pages.has(socket)) socket.send(pingText);
    }
  }, pingMs).unref();

  const serve = async (socket: WebSocket, request: IncomingMessage): Promise<void> => {
    // From now on, since much can come at once. What is not taken yet holds up the caller.
    const isPage = isWebPage(request);
    const highWaterMark = isPage ? maxHeld.page : maxHeld.program;
    const messages = on(socket, 'message', { close: ['close'], highWaterMark }) as Messages;
    const pace = isPage ? pacePage(socket) : undefined;
    if (isPage) pages.add(socket);
    try {
      const asking = firstOf(messages);
      // It may fail while the key is looked at.
      asking.catch(() => undefined);
      const { requester, onEnd } = await admit(request);
      admission.identified(socket);
      const forget = onEnd(() => closeSoon(socket, 4403, 'Forbidden'));
      socket.once('close', forget);
      const { channel, failure } = await openShell(requester, await asking);
      const end = (): void => channel.end();
      socket.once('close', end);
      if (socket.readyState !== socket.OPEN) end();
      sendInput(messages, channel).catch(end);
      await sendOutput(channel, socket, pace);
      const why = failure();
      if (why) throw why;
    } finally {
      void messages.return?.();
    }
  };

  const opened = (socket: WebSocket, request: IncomingMessage): void => {
    admission.opened(socket, sourceOf(request));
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
      const status = mayConnect(request) ? admission.refuses(sourceOf(request)) : 403;
      if (status !== null) refuseUpgrade(socket, status);
      else {
        if (socket instanceof Socket) socket.setKeepAlive(true, pingMs);
        sockets.handleUpgrade(request, socket, head, (made) => opened(made, request));
      }
    },
    close: () => {
      clearInterval(pings);
      for (const client of sockets.clients) closeSoon(client, 1001, 'the server stops');
      sockets.close();
    },
  };
};
