// Ends requests whose body arrives too slowly. Node has one deadline for all requests, which is either too long for
// a stalled sender or too short for a large stack.
import type { IncomingMessage, ServerResponse } from 'node:http';

/** An interval is counted in ticks, so that a stall of the server, in which it reads nothing, costs the sender only one. */
const tickMs = 1_000;
const ticksPerInterval = 15;
const minBytesPerInterval = 1_048_576;
/** The deadline of a body that keeps arriving. The largest request needs 1.7 Mbit/s. */
export const maxUploadMs = 120_000;

export const timeOutSlowUpload = (request: IncomingMessage, response: ServerResponse): void => {
  const { socket } = request;
  let previousBytes = socket.bytesRead;
  let ticks = 0;
  const timer = setInterval(() => {
    if (request.complete) return clearInterval(timer);
    ticks += 1;
    if (ticks % ticksPerInterval !== 0) return;
    if (socket.bytesRead - previousBytes >= minBytesPerInterval) {
      previousBytes = socket.bytesRead;
      return;
    }
    clearInterval(timer);
    // The handler still owns the response, so the status is written to the socket, as Node does.
    if (socket.writable && !response.headersSent)
      socket.write('HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n');
    socket.destroy();
  }, tickMs).unref();
  request.once('close', () => clearInterval(timer));
};
