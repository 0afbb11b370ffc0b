// The sockets of agents, at /agent: whoever comes is let in, heard in turn, and pinged.
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { CommandBody } from '../../../protocol/commands.ts';
import { protocolName } from '../../../protocol/messages.ts';
import { heartbeatSeconds } from '../../../protocol/timing.ts';
import { refuseUpgrade } from '../../access/socket-admission.ts';
import { createTimeSlicedQueue } from '../../platform/bounded-turns.ts';
import { Failure, toFailureInfo } from '../../platform/failure.ts';
import { createKeepAlive } from '../../platform/keep-alive.ts';
import { agentLimits, createAgentAdmission } from './admission.ts';
import { type ConverseDeps, createConverse } from './conversation.ts';
import { type Line, type Mask, speak } from './messages.ts';
import { createSpeakToOlder, olderProtocol } from './older-agents/speak.ts';

/** Of one turn of the event loop, for all agents: a thousand that come back must not keep callers waiting. */
const maxTurnMs = 8;
/** Messages of one socket that wait for their turn before it is read no further. */
const maxWaiting = 8;
const longestMessage = 16 * 1_024 * 1_024;

const ignored = (): void => undefined;

export const createAgentEndpoint = ({
  sourceOf,
  forOlderAgents,
  ...parts
}: Omit<ConverseDeps, 'admission'> & {
  sourceOf: (request: IncomingMessage) => string | null;
  /** A command in the words of agents up to 0.1.0. */
  forOlderAgents: (body: CommandBody) => object;
}) => {
  const { log } = parts;
  const admission = createAgentAdmission();
  const converse = createConverse({ ...parts, admission });
  const keepAlive = createKeepAlive(heartbeatSeconds * 1_000);
  const turns = createTimeSlicedQueue(maxTurnMs, (error) =>
    log.error({ err: error }, 'a message of an agent was not taken'),
  );
  const sockets = new WebSocketServer({
    noServer: true,
    handleProtocols: (offered) => [protocolName, olderProtocol].find((name) => offered.has(name)) ?? false,
    maxPayload: longestMessage,
    perMessageDeflate: false,
    // A frozen agent does not answer the close, and the server's stop waits for it: not in the types yet.
    ...{ closeTimeout: 2_000 },
  });

  const mask: Mask = (error) => {
    // Its socket went away while it was told: nobody's defect, and nobody hears this.
    const isGone =
      error instanceof Error && 'code' in error && (error.code === 'EPIPE' || error.code === 'ECONNRESET');
    if (!(error instanceof Failure || isGone))
      log.error({ err: error }, 'an agent’s request failed unexpectedly');
    const { code, message } = toFailureInfo(error);
    return { code, message };
  };
  const speakToOlder = createSpeakToOlder(mask, forOlderAgents);

  const lineOf = (socket: WebSocket, broken: (error: unknown) => void): Line => ({
    send: (text) => {
      if (socket.readyState === socket.OPEN) socket.send(text);
    },
    close: (code, reason) => socket.close(code, reason),
    onMessage: (hear) => {
      let waiting = 0;
      let open = 0;
      /** An agent that says more than is answered is read no further. */
      const pace = (): void => {
        const isFull = waiting >= maxWaiting || open >= agentLimits.operations;
        if (isFull) socket.pause();
        else if (socket.isPaused) socket.resume();
      };
      socket.on('message', (data) => {
        waiting += 1;
        pace();
        turns.add(() => {
          waiting -= 1;
          open += 1;
          pace();
          hear(String(data))
            .catch(broken)
            .finally(() => {
              open -= 1;
              pace();
            });
        });
      });
    },
  });

  const opened = (socket: WebSocket, request: IncomingMessage): void => {
    const broken = (error: unknown): void => {
      log.warn({ err: error }, 'a socket of an agent failed');
      socket.close(1011, 'Internal server error');
    };
    const conversation = converse(socket, request.socket, sourceOf(request));
    const line = lineOf(socket, broken);
    const closed =
      socket.protocol === protocolName ? speak(line, conversation, mask) : speakToOlder(line, conversation);
    keepAlive.watch(socket);
    socket.once('error', broken).once('close', () => {
      closed?.();
      conversation
        .end()
        .catch((error: unknown) => log.warn({ err: error }, 'the end of an agent’s socket was not told'));
    });
  };

  return {
    upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
      const source = sourceOf(request);
      // Nobody else listens until its turn comes.
      socket.on('error', ignored);
      turns.notifyNewConnection();
      turns.add(() => {
        socket.off('error', ignored);
        if (socket.destroyed) return;
        const status = admission.refuses(source);
        if (status !== null) return refuseUpgrade(socket, status);
        sockets.handleUpgrade(request, socket, head, (connection) => {
          admission.opened(connection, socket, source);
          opened(connection, request);
        });
      });
    },
    close: (): Promise<void> => {
      keepAlive.stop();
      for (const client of sockets.clients) client.close(1001, 'the server stops');
      return new Promise((resolve, reject) => sockets.close((error) => (error ? reject(error) : resolve())));
    },
  };
};
