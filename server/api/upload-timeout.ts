// Ends requests whose body arrives too slowly. Node has one deadline for all requests, which is either too long for
// a stalled sender or too short for a large stack.
import type { IncomingMessage, ServerResponse } from 'node:http';

const intervalMs = 15_000;
const minBytesPerInterval = 1_048_576;
/** The deadline of a body that keeps arriving. The largest request needs 1.7 Mbit/s. */
export const maxUploadMs = 120_000;

export const timeOutSlowUpload = (request: IncomingMessage, response: ServerResponse): void => {
  const { socket } = request;
  let previousBytes = socket.bytesRead;
  const timer = setTimeout(() => {
    if (request.complete) return;
    if (socket.bytesRead - previousBytes >= minBytesPerInterval) {
      previousBytes = socket.bytesRead;
      timer.refresh();
      return;
    }
    // The handler still owns the response, so the status is written to the socket, as Node does.
    if (socket.writable && !response.headersSent)
      socket.write('HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n');
    socket.destroy();
  }, intervalMs).unref();
  request.once('close', () => clearTimeout(timer));
};
