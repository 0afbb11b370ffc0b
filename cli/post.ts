// The subset of fetch that the client needs, built on node:http. Node's own fetch takes as long to load as
// the rest of the command.
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http';

type PostOptions = { method: string; headers: Record<string, string>; body: string; signal: AbortSignal };
type PostResponse = { status: number; text(): Promise<string> };

const readBody = async (response: IncomingMessage): Promise<string> => {
  response.setEncoding('utf8');
  let text = '';
  for await (const chunk of response) text += chunk;
  return text;
};

/** The same connect timeout as Node's own fetch. */
export const connectTimeoutMs = 10_000;

/** Uses the error code of Node's own fetch, from which the client knows that nothing was sent. */
export const createConnectTimeout = (): Error =>
  Object.assign(new Error('no connection in time'), { code: 'UND_ERR_CONNECT_TIMEOUT' });

/** A smaller body fits into the socket's buffer at once, so a broken connection is noticed only after it is sent. */
const minSplitBytes = 65_536;

/**
 * Writes the last byte of a large body only after the others. Until then, the server cannot have the whole request. A
 * failed write alone does not prove that, because Node ends a request with an empty write, which can also fail.
 */
const writeBody = (outgoing: ClientRequest, body: Buffer): void => {
  if (body.length < minSplitBytes) outgoing.end(body);
  else
    outgoing.write(body.subarray(0, -1), (error) => {
      if (!error && !outgoing.destroyed) outgoing.end(body.subarray(-1));
    });
};

const isConnectionReset = ({ code }: NodeJS.ErrnoException): boolean =>
  code === 'EPIPE' || code === 'ECONNRESET';

type RequestFunction = (
  url: URL,
  options: RequestOptions,
  onResponse: (response: IncomingMessage) => void,
) => ClientRequest;

const loadRequestFunction = async (url: URL): Promise<RequestFunction> =>
  url.protocol === 'https:' ? (await import('node:https')).request : (await import('node:http')).request;

/**
 * @param agent enforces its own connect timeout. If it is undefined, Node's global agent is used.
 * @throws the connection's error. It has `isRequestIncomplete` if the connection broke before the whole body was sent,
 * from which the client knows that nothing was executed.
 */
export const post = async (
  address: string,
  { method, headers, body, signal }: PostOptions,
  agent: Agent | undefined,
): Promise<PostResponse> => {
  const url = new URL(address);
  const request = await loadRequestFunction(url);
  return new Promise((resolve, reject) => {
    const bytes = Buffer.from(body);
    const lengthHeader = { 'content-length': String(bytes.length) };
    const outgoing = request(
      url,
      { method, headers: { ...headers, ...lengthHeader }, signal, agent },
      (response) => {
        // The server has refused a request that it answers early, so the rest need not be uploaded.
        response.once('end', () => {
          if (!outgoing.writableFinished) outgoing.destroy();
        });
        resolve({ status: response.statusCode ?? 0, text: () => readBody(response) });
      },
    );
    const timer = agent
      ? undefined
      : setTimeout(() => outgoing.destroy(createConnectTimeout()), connectTimeoutMs);
    outgoing
      .once('socket', (socket) => {
        // A reused keep-alive socket is already connected.
        if (socket.connecting) socket.once('connect', () => clearTimeout(timer));
        else clearTimeout(timer);
      })
      .once('close', () => clearTimeout(timer))
      .once('error', (error) => {
        const isRequestIncomplete = isConnectionReset(error) && !outgoing.writableEnded;
        reject(isRequestIncomplete ? Object.assign(error, { isRequestIncomplete }) : error);
      });
    writeBody(outgoing, bytes);
  });
};
