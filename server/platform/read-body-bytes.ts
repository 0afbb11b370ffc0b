// Reads a request body up to a size limit.
import type { IncomingMessage } from 'node:http';

/**
 * How long the rest of a refused body is read and discarded. A client that is still sending would lose the
 * response.
 */
const drainMs = 1_000;

/**
 * @param checkSize receives the number of bytes so far, and returns an error to refuse the body.
 * @param endedEarly creates the error for a body that is cut off.
 */
export const readBodyBytes = (
  request: IncomingMessage,
  { checkSize, endedEarly }: { checkSize: (bytes: number) => Error | null; endedEarly: () => Error },
): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    let refusal: Error | null = null;
    /** `close` also fires after every complete request. The error is only created when it is needed. */
    const onClose = (): void => {
      if (!request.readableEnded) reject(endedEarly());
    };
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      refusal = checkSize(bytes);
      if (!refusal) return void chunks.push(chunk);
      chunks.length = 0;
      request.off('data', onData).resume();
      setTimeout(() => reject(refusal), drainMs).unref();
    };
    request
      .on('data', onData)
      // The listeners live as long as the request, so they must not retain the chunks.
      .once('end', () => (refusal ? reject(refusal) : resolve(Buffer.concat(chunks.splice(0)))))
      .once('error', onClose)
      .once('close', onClose);
  });
