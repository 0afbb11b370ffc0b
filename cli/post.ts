// What the client needs of fetch, over node:http: Node's own fetch takes as long to load as all the rest of the command.
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http';

type Asked = { method: string; headers: Record<string, string>; body: string; signal: AbortSignal };
type Answer = { status: number; text(): Promise<string> };

const textOf = async (response: IncomingMessage): Promise<string> => {
  response.setEncoding('utf8');
  let text = '';
  for await (const chunk of response) text += chunk;
  return text;
};

/** As long as Node's own fetch waits for a connection. */
export const connectTimeoutMs = 10_000;

/** It has the code of Node's own fetch, by which the client knows that nothing was sent. */
export const createConnectTimeout = (): Error =>
  Object.assign(new Error('no connection in time'), { code: 'UND_ERR_CONNECT_TIMEOUT' });

type Request = (
  url: URL,
  options: RequestOptions,
  onAnswer: (answer: IncomingMessage) => void,
) => ClientRequest;

const requestOf = async (url: URL): Promise<Request> =>
  url.protocol === 'https:' ? (await import('node:https')).request : (await import('node:http')).request;

/** @param agent enforces its own connect timeout; undefined: Node's global agent. */
export const post = async (
  address: string,
  { method, headers, body, signal }: Asked,
  agent: Agent | undefined,
): Promise<Answer> => {
  const url = new URL(address);
  const request = await requestOf(url);
  return new Promise((resolve, reject) => {
    const length = { 'content-length': String(Buffer.byteLength(body)) };
    const sent = request(url, { method, headers: { ...headers, ...length }, signal, agent }, (response) =>
      resolve({ status: response.statusCode ?? 0, text: () => textOf(response) }),
    );
    const timer = agent
      ? undefined
      : setTimeout(() => sent.destroy(createConnectTimeout()), connectTimeoutMs);
    sent
      .once('socket', (socket) => {
        // One that was kept is connected already.
        if (socket.connecting) socket.once('connect', () => clearTimeout(timer));
        else clearTimeout(timer);
      })
      .once('close', () => clearTimeout(timer))
      .once('error', reject)
      .end(body);
  });
};
