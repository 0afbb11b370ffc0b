// Simulates the agents of a fleet in a separate process. POST /dial connects them and POST /cut disconnects
// them.
import { createServer } from 'node:http';
import { deserializeFleetHost, type SerializedFleetHost } from '../../test/support/fleet.ts';
import { type AgentConnection, prepareAgent } from './lightweight-agent.ts';
import { listenAndPrintPort, readInput } from './startup.ts';

const { url, hosts } = await readInput<{ url: string; hosts: readonly SerializedFleetHost[] }>();
const fleet = hosts.map((host) => prepareAgent(url, deserializeFleetHost(host)));
let connections: AgentConnection[] = [];

/**
 * Connects all agents at once.
 * @returns the time until the last one was attached, and until the last one had reported.
 */
const connectAll = async (): Promise<{ attachedMs: number; readyMs: number }> => {
  const startedAtMs = performance.now();
  const heads = connections.map((connection) => connection.head());
  connections = fleet.map((connectHost, index) => connectHost(heads[index] ?? null));
  await Promise.all(connections.map(({ ready }) => ready));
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
