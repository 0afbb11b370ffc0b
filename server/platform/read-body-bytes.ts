// Reads a request body up to a size limit.
import type { IncomingMessage } from 'node:http';

/**
 * How long the rest of an oversized body is read and discarded. A client that is still sending would lose the
 * response.
 */
const drainMs = 1_000;

/** Rejects with `tooLarge()` if the body exceeds `maxBytes`, and with `endedEarly()` if it is cut off. */
export const readBodyBytes = (
  request: IncomingMessage,
  maxBytes: number,
  { tooLarge, endedEarly }: { tooLarge: () => Error; endedEarly: () => Error },
): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    /** `close` also fires after every complete request. The error is only created when it is needed. */
    const onClose = (): void => {
      if (!request.readableEnded) reject(endedEarly());
    };
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (bytes <= maxBytes) return void chunks.push(chunk);
      request.off('data', onData).resume();
      setTimeout(() => reject(tooLarge()), drainMs).unref();
    };
    request
      .on('data', onData)
      .once('end', () => (bytes > maxBytes ? reject(tooLarge()) : resolve(Buffer.concat(chunks))))
      .once('error', onClose)
      .once('close', onClose);
  });
