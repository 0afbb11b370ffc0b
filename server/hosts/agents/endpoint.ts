// The WebSocket endpoint for agents at /agent. It admits sockets, queues their messages and pings them.
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { CommandBody } from '../../../protocol/commands.ts';
import { protocolName } from '../../../protocol/messages.ts';
import { heartbeatSeconds } from '../../../protocol/timing.ts';
import { refuseUpgrade } from '../../access/socket-admission.ts';
import { Failure, toFailureInfo } from '../../platform/failure.ts';
import { createKeepAlive } from '../../platform/keep-alive.ts';
import { createTimeSlicedQueue } from '../../platform/time-sliced-queue.ts';
import { agentLimits, createAgentAdmission } from './admission.ts';
import { type AgentSessionDeps, createAgentSessionFactory } from './agent-session.ts';
import { createHandshakeQueue, type Handshake } from './handshake-queue.ts';
import { type AgentTransport, type MaskError, serveAgent } from './messages.ts';
import { createOlderAgentServer, olderProtocol } from './older-agents/graphql-server.ts';

/**
 * The time budget per event loop iteration for all agents, so that a thousand reconnecting agents do not
 * delay API callers.
 */
const maxSliceMs = 8;
/** A socket is paused when this many of its messages are queued. */
const maxQueuedMessages = 8;
const maxMessageBytes = 16 * 1_024 * 1_024;

const ignoreError = (): void => undefined;

export const createAgentEndpoint = ({
  getSourceAddress,
  forOlderAgents,
  ...deps
}: Omit<AgentSessionDeps, 'admission'> & {
  getSourceAddress: (request: IncomingMessage) => string | null;
  /** Converts a command to the format of agents up to 0.1.0. */
  forOlderAgents: (body: CommandBody) => object;
}) => {
  const { log } = deps;
  const admission = createAgentAdmission();
  const openSession = createAgentSessionFactory({ ...deps, admission });
  const handshakes = createHandshakeQueue();
  const keepAlive = createKeepAlive(heartbeatSeconds * 1_000);
  const taskQueue = createTimeSlicedQueue(maxSliceMs, (error) =>
    log.error({ err: error }, 'a message of an agent was not taken'),
  );
  const sockets = new WebSocketServer({
    noServer: true,
    handleProtocols: (offered) => [protocolName, olderProtocol].find((name) => offered.has(name)) ?? false,
    maxPayload: maxMessageBytes,
    perMessageDeflate: false,
    // A frozen agent never completes the close handshake, which would block the server's shutdown. The option
    // is not in the types yet.
    ...{ closeTimeout: 2_000 },
  });

  let isClosing = false;

  const maskError: MaskError = (error) => {
    // The socket closed during a write. That is not a bug, and the response reaches no one.
    const isGone =
      error instanceof Error && 'code' in error && (error.code === 'EPIPE' || error.code === 'ECONNRESET');
    if (!(error instanceof Failure || isGone))
      log.error({ err: error }, 'an agent’s request failed unexpectedly');
    const { code, message } = toFailureInfo(error);
    return { code, message };
  };
  const serveOlderAgent = createOlderAgentServer(maskError, forOlderAgents);

  const createTransport = (
    socket: WebSocket,
    handshake: Handshake,
    onError: (error: unknown) => void,
  ): AgentTransport => ({
    send: (text) => {
      if (socket.readyState === socket.OPEN) socket.send(text);
    },
    close: (code, reason) => socket.close(code, reason),
    onMessage: (handleMessage) => {
      let queued = 0;
      let inFlight = 0;
      /** Stop reading from an agent that sends faster than the server responds. */
      const applyBackpressure = (): void => {
        const isFull = queued >= maxQueuedMessages || inFlight >= agentLimits.operations;
        if (isFull) socket.pause();
        else if (socket.isPaused) socket.resume();
      };
      socket.on('message', (data) => {
        queued += 1;
        handshake.pendingMessages += 1;
        applyBackpressure();
        taskQueue.add(() => {
          queued -= 1;
          inFlight += 1;
          applyBackpressure();
          handleMessage(data)
            .catch(onError)
            .finally(() => {
              inFlight -= 1;
              handshake.pendingMessages -= 1;
              applyBackpressure();
            });
        });
      });
    },
  });

  const onConnection = (socket: WebSocket, request: IncomingMessage, handshake: Handshake): void => {
    const onError = (error: unknown): void => {
      log.warn({ err: error }, 'a socket of an agent failed');
      socket.close(1011, 'Internal server error');
    };
    const session = openSession(socket, request.socket, getSourceAddress(request), handshake.succeed);
    const transport = createTransport(socket, handshake, onError);
    const onClose =
      socket.protocol === protocolName
        ? serveAgent(transport, session, maskError)
        : serveOlderAgent(transport, session);
    keepAlive.watch(socket);
    const endSession = (): void => {
      onClose?.();
      session
        .end({ hasTimedOut: keepAlive.hasTimedOut(socket) })
        .catch((error: unknown) => log.warn({ err: error }, 'could not handle an agent’s disconnect'));
    };
    // A network failure closes thousands of sockets at once. At shutdown, there are no requests to yield to.
    socket.once('error', onError).once('close', () => (isClosing ? endSession() : taskQueue.add(endSession)));
  };

  return {
    upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
      const source = getSourceAddress(request);
      // The socket has no other error listener until its task runs.
      socket.on('error', ignoreError);
      taskQueue.notifyNewConnection();
      const accept = (handshake: Handshake) => {
        socket.off('error', ignoreError);
        if (socket.destroyed) return handshake.end();
        socket.once('close', handshake.end);
        const status = admission.getRejectionStatus(source);
        if (status !== null) return refuseUpgrade(socket, status);
        sockets.handleUpgrade(request, socket, head, (connection) => {
          admission.opened(connection, socket, source);
          onConnection(connection, request, handshake);
        });
      };
      handshakes.add((handshake) => taskQueue.add(() => accept(handshake)));
    },
    close: (): Promise<void> => {
      isClosing = true;
      keepAlive.stop();
      for (const client of sockets.clients) client.close(1001, 'the server stops');
      return new Promise((resolve, reject) => sockets.close((error) => (error ? reject(error) : resolve())));
    },
  };
};
