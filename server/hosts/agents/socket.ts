// Wraps an agent's WebSocket so that it closes within half a second and can be probed for liveness.
import { randomBytes } from 'node:crypto';
import type { WebSocket } from 'ws';
import { protocolName } from '../../../protocol/messages.ts';
import type { AgentSocket } from './agent-connections.ts';

/** A peer that does not complete the close handshake in this time is terminated. */
const closeTimeoutMs = 500;
/** This covers two round trips on a busy machine, and is longer than any pause of a healthy agent. */
const probeTimeoutMs = 5_000;

export const toAgentSocket = (socket: WebSocket): AgentSocket => ({
  send:
    socket.protocol === protocolName
      ? (frame) =>
          new Promise((resolve) => {
            if (socket.readyState === socket.OPEN) socket.send(frame, () => resolve());
            else resolve();
          })
      : null,
  close: (code, reason) => {
    socket.close(code, reason);
    setTimeout(() => socket.terminate(), closeTimeoutMs).unref();
  },
  probe: () =>
    new Promise((resolve) => {
      if (socket.readyState !== socket.OPEN) return resolve(false);
      // The nonce distinguishes this pong from the empty heartbeat pongs, which may have been in transit for
      // a long time.
      const nonce = randomBytes(8);
      const end = (isAlive: boolean): void => {
        clearTimeout(timer);
        socket.off('pong', onPong).off('close', onClose);
        resolve(isAlive);
      };
      const onPong = (data: Buffer): void => {
        if (data.equals(nonce)) end(true);
      };
      const onClose = (): void => end(false);
      const timer = setTimeout(onClose, probeTimeoutMs);
      socket.on('pong', onPong).on('close', onClose);
      socket.ping(nonce);
    }),
});
