// Enforces a message size limit per WebSocket. `ws` has only one limit for all sockets, which is fixed before
// a client has sent its key.
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import type { Reservation } from '../request-budget.ts';

export const messageTooBig = 1009;
const policyViolation = 1008;
export const tryAgainLater = 1013;

/** The allowance for the headers of a message's frames. */
const headerBytes = 16_384;
/** Each buffered chunk costs memory, however small it is. A TCP segment carries more than a kilobyte. */
export const getMaxChunks = (bytes: number): number => Math.max(1_024, bytes / 1_024);

/**
 * Closes the socket and stops reading as soon as an incomplete message exceeds `maxBytes()` or the budget. The
 * receiver has to check the size of complete messages.
 */
export const limitIncompleteMessages = (
  socket: WebSocket,
  stream: Duplex,
  maxBytes: () => number,
  createReservation: () => Reservation,
): void => {
  let reservation: Reservation | null = null;
  let pendingBytes = 0;
  let pendingChunks = 0;
  const onControlFrame = (data: Buffer): void => {
    // A masked control frame has a header of six bytes.
    pendingBytes = Math.max(0, pendingBytes - data.length - 6);
  };
  socket.on('ping', onControlFrame).on('pong', onControlFrame);
  const reset = (): void => {
    pendingBytes = 0;
    reservation?.release();
    reservation = null;
  };
  socket.on('message', reset).on('close', reset);
  // The `data` listener of `ws` runs between these two listeners, and emits the messages that a chunk
  // completes.
  stream.prependListener('data', ({ length }: Buffer) => {
    pendingChunks = pendingBytes === 0 ? 1 : pendingChunks + 1;
    pendingBytes += length;
  });
  stream.on('data', () => {
    if (pendingBytes === 0 || socket.readyState === socket.CLOSED) return;
    reservation ??= createReservation();
    const limit = maxBytes();
    if (pendingBytes > limit + headerBytes) socket.close(messageTooBig);
    else if (pendingChunks > getMaxChunks(limit)) socket.close(policyViolation);
    else if (!reservation.resize(pendingBytes)) socket.close(tryAgainLater, 'OVERLOADED');
    else return;
    socket.pause();
  });
};
