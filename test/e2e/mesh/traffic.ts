// Sends HTTP requests at a fixed rate, without retries, and counts those that fail.
import { Agent, get } from 'node:http';

export type TrafficSource = { port: number; keepAlive: boolean; intervalMs: number };
/** `reused` counts the requests on an existing connection. Each failure has its time and its cause. */
export type TrafficResult = { sent: number; reused: number; failures: string[] };

const timeoutMs = 10_000;
/** Each client has its own connections, so that every node gets some. */
const clientCount = 6;

/** Sends until `finished` settles, then waits for the open requests. */
export const sendTraffic = async (
  { port, keepAlive, intervalMs }: TrafficSource,
  finished: Promise<unknown>,
): Promise<TrafficResult> => {
  const agents = Array.from({ length: clientCount }, () => new Agent({ keepAlive }));
  const requests: Promise<string | null>[] = [];
  let reused = 0;

  const send = (): Promise<string | null> =>
    new Promise((resolve) => {
      const sentAt = new Date().toISOString();
      const fail = ({ message }: Error): void => resolve(`${sentAt} ${message}`);
      const agent = agents[requests.length % clientCount];
      const request = get(
        { host: '127.0.0.1', port, agent, signal: AbortSignal.timeout(timeoutMs) },
        (response) => {
          if (request.reusedSocket) reused += 1;
          if (response.statusCode !== 200) fail(new Error(`status ${response.statusCode}`));
          response
            .on('error', fail)
            .on('end', () => resolve(null))
            .resume();
        },
      );
      request.on('error', fail);
    });

  const timer = setInterval(() => requests.push(send()), intervalMs);
  await Promise.allSettled([finished]);
  clearInterval(timer);
  const failures = (await Promise.all(requests)).filter((failure) => failure !== null);
  for (const agent of agents) agent.destroy();
  return { sent: requests.length, reused, failures };
};
