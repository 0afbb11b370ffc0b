// Simulates the agents of a fleet in a separate process. POST /dial connects them and POST /cut disconnects
// them.
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { startInSlices } from '../../server/platform/time-slices.ts';
import { deserializeFleetHost, type SerializedFleetHost } from '../../test/support/fleet.ts';
import { type AgentConnection, HandshakeTimeoutError, prepareAgent } from './lightweight-agent.ts';
import { listenAndPrintPort, readInput } from './startup.ts';

const { url, hosts } = await readInput<{ url: string; hosts: readonly SerializedFleetHost[] }>();
const fleet = hosts.map((host) => prepareAgent(url, deserializeFleetHost(host)));
const connections: AgentConnection[] = [];

/** The longest first delay of a real agent. */
const retryDelayMs = 200;
const maxAttempts = 5;

/** Like a real agent, it tries again if the server closes a handshake that took too long. */
const connectAgent = async (connectHost: (typeof fleet)[number], index: number): Promise<void> => {
  const head = connections[index]?.head() ?? null;
  for (let attempt = 1; ; attempt += 1) {
    const connection = connectHost(head);
    connections[index] = connection;
    try {
      return await connection.ready;
    } catch (error) {
      if (attempt === maxAttempts || !(error instanceof HandshakeTimeoutError)) throw error;
      connection.cut();
      await delay(retryDelayMs);
    }
  }
};

/**
 * Connects all agents at once.
 * @returns the time until the last one was attached, and until the last one had reported.
 */
const connectAll = async (): Promise<{ attachedMs: number; readyMs: number }> => {
  const startedAtMs = performance.now();
  // Opening all sockets in one loop would keep this process from answering the first handshakes for seconds.
  await startInSlices(fleet.entries(), ([index, connectHost]) => connectAgent(connectHost, index));
  const attachedAtMs = Math.max(...connections.map((connection) => connection.attachedAtMs() ?? 0));
  return { attachedMs: attachedAtMs - startedAtMs, readyMs: performance.now() - startedAtMs };
};

const disconnectAll = (): void => {
  for (const connection of connections) connection.cut();
};

listenAndPrintPort(
  createServer((request, response) => {
    const runCommand = async (): Promise<unknown> =>
      request.url === '/dial' ? connectAll() : disconnectAll();
    runCommand().then(
      (result) => response.end(JSON.stringify(result ?? null)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  }),
);
