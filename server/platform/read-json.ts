// Reads a small JSON body for endpoints other than GraphQL. Error messages never quote the body.
import type { IncomingMessage } from 'node:http';
import { Failure } from './failure.ts';
import { readBodyBytes } from './read-body-bytes.ts';

/** @throws Failure BAD_USER_INPUT */
export const readJsonBody = async (request: IncomingMessage, maxBytes: number): Promise<unknown> => {
  const badInput = (message: string): Failure =>
    new Failure('BAD_USER_INPUT', message, `send JSON of at most ${maxBytes} bytes`);
  const type = request.headers['content-type']?.split(';', 1)[0]?.trim().toLowerCase();
  // Browsers let a page send some other content types to another site without a CORS preflight.
  if (type !== 'application/json') throw badInput('the body must be application/json');
  const bytes = await readBodyBytes(request, {
    checkSize: (size) => (size > maxBytes ? badInput(`the body is larger than ${maxBytes} bytes`) : null),
    endedEarly: () => badInput('the body ended early'),
  });
  try {
    return JSON.parse(bytes.toString());
  } catch {
    throw badInput('the body is not JSON');
  }
};
