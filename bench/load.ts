// Generates HTTP load over several connections, each of which sends one request at a time.
import { Agent, request } from 'node:http';

/** A POST request that is sent repeatedly. If `body` is a function, it is called for each request. */
export type LoadRequest = {
  url: string;
  body: string | (() => string);
  headers?: Readonly<Record<string, string>>;
};

/**
 * Sends `count` requests over `connections` keep-alive connections. Each connection waits for a response
 * before it sends its next request.
 * @returns the duration of each request in ms, in order of completion.
 * @throws Error if a status is not 200 or `isValidResponse` rejects a body.
 */
export const runLoad = async (
  { url, body, headers = {} }: LoadRequest,
  {
    count,
    connections,
    isValidResponse = () => true,
  }: { count: number; connections: number; isValidResponse?: (body: string) => boolean },
): Promise<number[]> => {
  const agent = new Agent({ keepAlive: true, maxSockets: connections });
  const options = {
    method: 'POST',
    agent,
    headers: {
      'content-type': 'application/json',
      accept: 'application/json',
      ...headers,
    },
  };
  const sendRequest = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const text = typeof body === 'string' ? body : body();
      const requestOptions = {
        ...options,
        headers: { ...options.headers, 'content-length': Buffer.byteLength(text) },
      };
      request(url, requestOptions, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk)).once('error', reject);
        response.once('end', () => {
          const responseBody = Buffer.concat(chunks).toString();
          if (response.statusCode === 200 && isValidResponse(responseBody)) resolve();
          else reject(new Error(`${url}: ${response.statusCode} ${responseBody.slice(0, 300)}`));
        });
      })
        .once('error', reject)
        .end(text);
    });
  const durationsMs: number[] = [];
  let startedCount = 0;
  const runConnection = async (): Promise<void> => {
    while (startedCount < count) {
      startedCount += 1;
      const startedAt = performance.now();
      await sendRequest();
      durationsMs.push(performance.now() - startedAt);
    }
  };
  try {
    await Promise.all(Array.from({ length: connections }, runConnection));
    return durationsMs;
  } finally {
    agent.destroy();
  }
};
