// Serves GraphQL over WebSocket. graphql-ws implements the protocol, and this file adds limits,
// authentication and connection handling.

import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type ExecutionResult, execute, type GraphQLError } from 'graphql';
import { CloseCode, handleProtocols, makeServer } from 'graphql-ws';
import { type WebSocket, WebSocketServer } from 'ws';
import { createSocketAdmission, refuseUpgrade, type SocketLimits } from '../../access/socket-admission.ts';
import type { Requester } from '../../audit/actor.ts';
import { anonymousActor } from '../../audit/denials.ts';
import { onAccessEnd } from '../../graphql/access-end.ts';
import { Failure } from '../../platform/failure.ts';
import { createKeepAlive } from '../../platform/keep-alive.ts';
import { encodeTextFrame } from '../../platform/text-frame.ts';
import type { Credentials } from '../authenticate.ts';
import { createMaskError, omitHttpExtension } from '../errors.ts';
import { validateParams } from '../request-body.ts';
import { createOverloadedFailure, type Reservation } from '../request-budget.ts';
import {
  getBodyLimits,
  isMostlyStrings,
  isStackRequest,
  maxBodyBytes,
  maxStackBodyBytes,
} from '../request-limits.ts';
import { schema } from '../schema.ts';
import type { TransportDeps } from '../transport-deps.ts';
import { type ClusterFollower, createRebuildWatcher } from './follow-rebuilds.ts';
import { getMaxChunks, limitIncompleteMessages, messageTooBig, tryAgainLater } from './message-limit.ts';
import { createSubscribe, type SubscribeArgs } from './subscribe.ts';

export type SocketEndpoint = {
  upgrade(request: IncomingMessage, socket: Duplex, messagePrefix: Buffer): void;
  close(): Promise<void>;
};

/**
 * These limits are not configurable. `operations` is the maximum number of concurrent operations on one
 * socket.
 */
export const clientSocketLimits = { unidentified: 40, operations: 50 } as const;

/** The subprotocol of subscriptions-transport-ws. The library graphql-ws has another one. */
const legacyProtocol = 'graphql-ws';
const legacyProtocolReason = 'Use the subprotocol graphql-transport-ws, as the library graphql-ws does';

const keepAliveMs = 12_000;

/** graphql-ws reconnects and subscribes again after this close code, and so does every release of Skep's client. */
const subscribeAgain = 4205;

/** graphql-ws resets its backoff with each accepted connection, so a client that is closed at once would spin. */
const unrecordedAckDelayMs = 2_000;

/** `reservation` and `requestId` are set once the message has turned out to be an authenticated request. */
type MessageState = { bytes: number; reservation?: Reservation; requestId?: string };

/**
 * The state of one connection. `credentials` starts as the cookie of the upgrade request, and is replaced by
 * a key in the first message.
 */
type Connection = {
  socket: WebSocket;
  /**
   * The stream underneath the socket. `ws` writes each frame in one go, so Skep can write its own frames in
   * between.
   */
  stream: Duplex;
  sourceAddress: string | null;
  credentials: Credentials;
  /** This is null until the caller is authenticated. */
  requester: Requester | null;
  /** The message that is being handled. */
  message: MessageState;
  follower: ClusterFollower;
};

export const createSocketEndpoint = ({
  deps,
  readCredentials,
  authenticate,
  readDocument,
  admit,
  budget,
  origins,
  slowReaders,
  limits,
  log,
}: TransportDeps & { limits: SocketLimits & { operations: number } }): SocketEndpoint => {
  const sockets = new WebSocketServer({
    noServer: true,
    // A client of the old protocol gets its connection, because only a close frame can tell it what to use.
    handleProtocols: (offered) => handleProtocols(offered) || (offered.has(legacyProtocol) && legacyProtocol),
    // These limits fit the callers who may send the most. `serve` enforces the limit of each socket's own
    // caller.
    maxPayload: maxStackBodyBytes,
    perMessageDeflate: false,
    maxFragments: 512,
    maxBufferedChunks: getMaxChunks(maxStackBodyBytes),
    // This timeout applies to a client that does not respond to the close frame. The type definitions do not
    // have the option yet.
    ...{ closeTimeout: 2_000 },
  });
  const admission = createSocketAdmission(limits);
  const keepAlive = createKeepAlive(keepAliveMs);
  const maskError = createMaskError(log, deps.counts.error);
  const mask = (error: unknown): GraphQLError => omitHttpExtension(maskError(error));
  const maskResult = (result: ExecutionResult): ExecutionResult =>
    result.errors ? { ...result, errors: result.errors.map(mask) } : result;

  const followClusters = createRebuildWatcher(deps);

  const server = makeServer<Record<string, unknown>, Connection>({
    connectionInitWaitTimeout: 5_000,
    execute: async (args) => maskResult(await execute(args)),
    subscribe: createSubscribe(deps.principals, maskResult),
    onConnect: async ({ connectionParams, extra }) => {
      const { socket, sourceAddress } = extra;
      const authorization = connectionParams?.authorization ?? connectionParams?.Authorization ?? null;
      if (authorization !== null) extra.credentials = { authorization };
      try {
        const caller = await authenticate(extra.credentials, sourceAddress);
        if (socket.readyState !== socket.OPEN) return false;
        admission.identified(socket);
        extra.requester = caller.requester;
        socket.once(
          'close',
          onAccessEnd(deps, caller, (reason) =>
            reason === 'GRANTS_CHANGED'
              ? socket.close(subscribeAgain, 'Grants changed')
              : socket.close(CloseCode.Forbidden, 'Forbidden'),
          ),
        );
        if (deps.clusters.getUnrecordedSince()) await deps.clock.delay(unrecordedAckDelayMs);
        return true;
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        // The protocol's 4429 means a second init message, and graphql-ws never reconnects after it.
        if (error.code === 'RATE_LIMITED') socket.close(tryAgainLater, 'Too many attempts');
        return false;
      }
    },
    onSubscribe: async ({ subscriptions, extra }, id, payload) => {
      // This is read before the first await, because the next message replaces it.
      const { message, socket, stream } = extra;
      const isLarge = message.bytes > maxBodyBytes;
      try {
        if (Object.keys(subscriptions).length > limits.operations)
          throw new Failure(
            'RATE_LIMITED',
            `this socket already has ${limits.operations} open operations`,
            'complete some of them first',
            { retryAfterSeconds: 1 },
          );
        const caller = await authenticate(extra.credentials, extra.sourceAddress);
        message.requestId = caller.requester.requestId;
        message.reservation = budget.createReservation(caller.requester.actor.id);
        if (!message.reservation.resize(message.bytes)) throw createOverloadedFailure();
        await message.reservation.activate(() => socket.readyState !== socket.OPEN || !(id in subscriptions));
        const { query, operationName, variables } = validateParams(payload);
        const createTooLargeFailure = (): Failure =>
          new Failure(
            'BAD_USER_INPUT',
            `the message is larger than ${maxBodyBytes} bytes`,
            'send it with POST; only the files of a stack, as variables, can be larger',
          );
        if (query.length > maxBodyBytes) throw createTooLargeFailure();
        const { document, errors } = readDocument(query);
        if (isLarge && !isStackRequest(document, operationName)) throw createTooLargeFailure();
        if (errors.length > 0) return errors.map(mask);
        await admit({ document, operationName, variables }, caller);
        const messagePrefix = `{"id":${JSON.stringify(id)},"type":"next","payload":`;
        const args: SubscribeArgs = {
          schema,
          document,
          operationName,
          variableValues: variables,
          contextValue: {
            ...deps,
            ...caller,
            requestReconnect: (reason: string) => socket.close(tryAgainLater, reason),
            onClusterResolved: extra.follower.onClusterResolved,
          },
          wantsCursors: payload.extensions?.cursorUpdates === true,
          send: (payload) => {
            if (stream.writableNeedDrain || socket.readyState !== socket.OPEN) return false;
            stream.write(encodeTextFrame(`${messagePrefix}${payload}}`));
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
    const sourceAddress = deps.getSourceAddress(request);
    admission.opened(socket, sourceAddress);
    keepAlive.watch(socket);
    const credentials = readCredentials(request);
    const connection: Connection = {
      socket,
      stream,
      sourceAddress,
      credentials,
      requester: null,
      message: { bytes: 0 },
      follower: followClusters(() => socket.close(subscribeAgain, 'Cluster rebuilt')),
    };
    socket.once('close', connection.follower.stop);
    const maxBytes = (): number =>
      connection.requester ? getBodyLimits(deps.principals, connection.requester).stack : maxBodyBytes;
    limitIncompleteMessages(socket, stream, maxBytes, () =>
      budget.createReservation((connection.requester?.actor ?? anonymousActor).id),
    );
    /** A close frame has room for 123 bytes, and the reason may contain an id chosen by the client. */
    const close = (code?: number, reason = ''): void =>
      socket.close(code, Buffer.from(reason).subarray(0, 120).toString());
    if (socket.protocol === legacyProtocol) close(CloseCode.SubprotocolNotAcceptable, legacyProtocolReason);
    const onClosed = server.opened(
      {
        protocol: socket.protocol,
        // The promise resolves once the connection has accepted the data, so a slow client delays only
        // itself.
        send: async (text) => {
          if (socket.readyState === socket.OPEN)
            await new Promise<void>((resolve) => stream.write(encodeTextFrame(text), () => resolve()));
        },
        close,
        onMessage: (handleMessage) =>
          socket.on('message', (data: Buffer) => {
            if (data.length > maxBodyBytes && (data.length > maxBytes() || !isMostlyStrings(data)))
              return close(messageTooBig);
            const message: MessageState = { bytes: data.length };
            connection.message = message;
            deps.requests
              .during({}, () => handleMessage(String(data)))
              .catch((error: unknown) => {
                if (socket.readyState !== socket.OPEN) return;
                // graphql-ws throws this for the messages that only a server sends.
                if (error instanceof Error && error.message.startsWith('Unexpected message of type'))
                  return close(CloseCode.BadRequest, 'Invalid message received');
                log.error({ err: error }, 'a socket’s message failed unexpectedly');
                close(CloseCode.InternalServerError, 'Internal server error');
              })
              .finally(() => message.reservation?.release(message.requestId));
          }),
      },
      connection,
    );
    socket
      .on('error', (error) => log.debug({ err: error }, 'a socket failed'))
      .once('close', (code, reason) => void onClosed(code, String(reason)));
  };

  return {
    upgrade: (request, socket, messagePrefix) => {
      const status = origins.mayConnect(request)
        ? admission.getRejectionStatus(deps.getSourceAddress(request))
        : 403;
      if (status !== null) return refuseUpgrade(socket, status);
      slowReaders.watch(socket);
      sockets.handleUpgrade(request, socket, messagePrefix, (opened) => serve(opened, socket, request));
    },
    close: async () => {
      keepAlive.stop();
      for (const client of sockets.clients) client.close(1001, 'the server stops');
      await new Promise<void>((resolve) => sockets.close(() => resolve()));
    },
  };
};
