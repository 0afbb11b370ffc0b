// Limits how many agent sockets are admitted, and how much each may send before it has proved its key.
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { createSocketAdmission, type SocketLimits } from '../../access/socket-admission.ts';

/**
 * There is no separate limit per address, because the agents of a site share one. `unidentified` counts
 * sockets that have not proved their key yet. `unattachedBytes`: a
 * greeting and a proof need about 2,000.
 */
export const agentLimits: SocketLimits & { unattachedBytes: number; operations: number } = {
  total: 10_000,
  perSource: 10_000,
  unidentified: 1_000,
  unattachedBytes: 16_384,
  /** Concurrent requests per socket. An agent that was offline sends all its results at once. */
  operations: 200,
};

export type AgentAdmission = ReturnType<typeof createAgentAdmission>;

export const createAgentAdmission = (limits = agentLimits) => {
  const admission = createSocketAdmission(limits);
  const stopCounting = new WeakMap<WebSocket, () => void>();
  return {
    /** Returns the HTTP status with which to reject the upgrade, or null to allow it. */
    getRejectionStatus: admission.getRejectionStatus,
    /**
     * @param rawSocket the underlying stream. It is destroyed if it receives too much data before `attached`.
     */
    opened: (socket: WebSocket, rawSocket: Duplex, source: string | null): void => {
      admission.opened(socket, source);
      let bytes = 0;
      const countBytes = (chunk: Buffer): void => {
        bytes += chunk.length;
        if (bytes > limits.unattachedBytes) rawSocket.destroy();
      };
      rawSocket.on('data', countBytes);
      stopCounting.set(socket, () => void rawSocket.off('data', countBytes));
    },
    /** The agent has proved its key, so it no longer counts as unidentified. */
    identified: admission.identified,
    attached: (socket: WebSocket): void => {
      stopCounting.get(socket)?.();
      stopCounting.delete(socket);
    },
  };
};
