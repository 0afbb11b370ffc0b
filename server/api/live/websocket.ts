// GraphQL over WebSocket. graphql-ws speaks the protocol; here are the limits, the keys and the connection.

import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type ExecutionResult, execute, type GraphQLError } from 'graphql';
import { CloseCode, handleProtocols, makeServer } from 'graphql-ws';
import { type WebSocket, WebSocketServer } from 'ws';
import { createSocketAdmission, refuseUpgrade, type SocketLimits } from '../../access/socket-admission.ts';
import type { Requester } from '../../audit/actor.ts';
import { onAccessEnd } from '../../graphql/access-end.ts';
import { Failure } from '../../platform/failure.ts';
import { createKeepAlive } from '../../platform/keep-alive.ts';
import { encodeTextFrame } from '../../platform/text-frame.ts';
import type { Credentials } from '../authenticate.ts';
import { createMaskError, withoutHttp } from '../errors.ts';
import { readParams } from '../request-body.ts';
import {
  bodyLimitsOf,
  isMostlyStrings,
  isStackRequest,
  maxBodyBytes,
  maxStackBodyBytes,
} from '../request-limits.ts';
import { schema } from '../schema.ts';
import type { Transport } from '../transport.ts';
import { limitIncompleteMessages, maxChunksFor, messageTooBig } from './message-limit.ts';
import { createSubscribe, type SubscribeArgs } from './subscribe.ts';

export type SocketEndpoint = {
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  close(): Promise<void>;
};

/** Limits that are not settings. `operations`: open at the same time on one socket. */
export const callerLimits = { unidentified: 40, operations: 50 } as const;

const keepAliveMs = 12_000;

/** One connection. `credentials`: at first the cookie of the request, then the key of the first message. */
type Connection = {
  socket: WebSocket;
  /** Below the socket. ws writes each of its frames at once, so our own can be written in between. */
  stream: Duplex;
  sourceAddress: string | null;
  credentials: Credentials;
  /** Null until the caller is authenticated. */
  requester: Requester | null;
  /** Of the message that is being handled. */
  messageBytes: number;
};

export const createSocketEndpoint = ({
  parts,
  credentialsOf,
  authenticate,
  read,
  admit,
  origins,
  slowReaders,
  limits,
  log,
}: Transport & { limits: SocketLimits & { operations: number } }): SocketEndpoint => {
  const sockets = new WebSocketServer({
    noServer: true,
    handleProtocols,
    // These are for the callers who may send the most. `serve` holds each socket to the limit of its own caller.
    maxPayload: maxStackBodyBytes,
    perMessageDeflate: false,
    maxFragments: 512,
    maxBufferedChunks: maxChunksFor(maxStackBodyBytes),
    // For a client that does not answer the close. The types do not have it yet.
    ...{ closeTimeout: 2_000 },
  });
  const admission = createSocketAdmission(limits);
  const keepAlive = createKeepAlive(keepAliveMs);
  const maskError = createMaskError(log, parts.counts.error);
  const mask = (error: unknown): GraphQLError => withoutHttp(maskError(error));
  const maskResult = (result: ExecutionResult): ExecutionResult =>
    result.errors ? { ...result, errors: result.errors.map(mask) } : result;

  const server = makeServer<Record<string, unknown>, Connection>({
    connectionInitWaitTimeout: 5_000,
    execute: async (args) => maskResult(await execute(args)),
    subscribe: createSubscribe(parts.principals, maskResult),
    onConnect: async ({ connectionParams, extra }) => {
      const { socket, sourceAddress } = extra;
      const authorization = connectionParams?.authorization ?? connectionParams?.Authorization ?? null;
      if (authorization !== null) extra.credentials = { authorization };
      try {
        const asker = await authenticate(extra.credentials, sourceAddress);
        if (socket.readyState !== socket.OPEN) return false;
        admission.identified(socket);
        extra.requester = asker.requester;
        socket.once(
          'close',
          onAccessEnd(parts, asker, () => socket.close(CloseCode.Forbidden, 'Forbidden')),
        );
        return true;
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        if (error.code === 'RATE_LIMITED')
          socket.close(CloseCode.TooManyInitialisationRequests, 'Too many attempts');
        return false;
      }
    },
    onSubscribe: async ({ subscriptions, extra }, id, payload) => {
      // This is read before the first await, because the next message replaces it.
      const isLarge = extra.messageBytes > maxBodyBytes;
      try {
        if (Object.keys(subscriptions).length > limits.operations)
          throw new Failure(
            'RATE_LIMITED',
            `this socket already has ${limits.operations} open operations`,
            'complete some of them first',
            { retryAfterSeconds: 1 },
          );
        const asker = await authenticate(extra.credentials, extra.sourceAddress);
        const { query, operationName, variables } = readParams(payload);
        const tooLarge = (): Failure =>
          new Failure(
            'BAD_USER_INPUT',
            `the message is larger than ${maxBodyBytes} bytes`,
            'send it with POST; only the files of a stack, as variables, can be larger',
          );
        if (query.length > maxBodyBytes) throw tooLarge();
        const { document, errors } = read(query);
        if (isLarge && !isStackRequest(document, operationName)) throw tooLarge();
        if (errors.length > 0) return errors.map(mask);
        await admit({ document, operationName, variables }, asker);
        const { socket, stream } = extra;
        const head = `{"id":${JSON.stringify(id)},"type":"next","payload":`;
        const args: SubscribeArgs = {
          schema,
          document,
          operationName,
          variableValues: variables,
          contextValue: { ...parts, ...asker },
          send: (payload) => {
            if (stream.writableNeedDrain || socket.readyState !== socket.OPEN) return false;
            stream.write(encodeTextFrame(`${head}${payload}}`));
            return true;
          },
        };
        return args;
      } catch (error) {
        return [mask(error)];
      }
    },
    onError: (_context, _id, _payload, errors) => errors.map((error) => mask(error).toJSON()),
  });

  const serve = (socket: WebSocket, stream: Duplex, request: IncomingMessage): void => {
    const sourceAddress = parts.sourceOf(request);
    admission.opened(socket, sourceAddress);
    keepAlive.watch(socket);
    const credentials = credentialsOf(request);
    const connection: Connection = {
      socket,
      stream,
      sourceAddress,
      credentials,
      requester: null,
      messageBytes: 0,
    };
    const maxBytes = (): number =>
      connection.requester ? bodyLimitsOf(parts.principals, connection.requester).stack : maxBodyBytes;
    limitIncompleteMessages(socket, stream, maxBytes);
    /** A close frame has room for 123 bytes, and the reason may have a client's own id. */
    const close = (code?: number, reason = ''): void =>
      socket.close(code, Buffer.from(reason).subarray(0, 120).toString());
    const closed = server.opened(
      {
        protocol: socket.protocol,
        // Ends when the client's connection has taken it, so a slow client only holds up itself.
        send: async (text) => {
          if (socket.readyState === socket.OPEN)
            await new Promise<void>((resolve) => stream.write(encodeTextFrame(text), () => resolve()));
        },
        close,
        onMessage: (take) =>
          socket.on('message', (data: Buffer) => {
            if (data.length > maxBodyBytes && (data.length > maxBytes() || !isMostlyStrings(data)))
              return close(messageTooBig);
            connection.messageBytes = data.length;
            parts.requests
              .during({}, () => take(String(data)))
              .catch((error: unknown) => {
                if (socket.readyState !== socket.OPEN) return;
                // graphql-ws throws this for the messages that only a server sends.
                if (error instanceof Error && error.message.startsWith('Unexpected message of type'))
                  return close(CloseCode.BadRequest, 'Invalid message received');
                log.error({ err: error }, 'a socket’s message failed unexpectedly');
                close(CloseCode.InternalServerError, 'Internal server error');
              });
          }),
      },
      connection,
    );
    socket
      .on('error', (error) => log.debug({ err: error }, 'a socket failed'))
      .once('close', (code, reason) => void closed(code, String(reason)));
  };

  return {
    upgrade: (request, socket, head) => {
      const status = origins.mayConnect(request)
        ? admission.getRejectionStatus(parts.sourceOf(request))
        : 403;
      if (status !== null) return refuseUpgrade(socket, status);
      slowReaders.watch(socket);
      sockets.handleUpgrade(request, socket, head, (opened) => serve(opened, socket, request));
    },
    close: async () => {
      keepAlive.stop();
      for (const client of sockets.clients) client.close(1001, 'the server stops');
      await new Promise<void>((resolve) => sockets.close(() => resolve()));
    },
  };
};
