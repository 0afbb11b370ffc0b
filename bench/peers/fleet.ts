// Simulates the agents of a fleet in a separate process. POST /dial connects them and POST /cut disconnects
// them. POST /usage-reports counts the usage reports that the server has accepted. POST /block drops all
// probes to the host that was probed last.
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import type { CommandBody } from '../../protocol/commands.ts';
import type { HostAmounts } from '../../protocol/usage.ts';
import { startInSlices } from '../../server/platform/time-slices.ts';
import { deserializeFleetHost, type SerializedFleetHost } from '../../test/support/fleet.ts';
import { type AgentConnection, HandshakeTimeoutError, prepareAgent } from './lightweight-agent.ts';
import { listenAndPrintPort, readInput } from './startup.ts';

type UsageOptions = { intervalMs: number; amounts: HostAmounts };

const {
  url,
  hosts,
  usage,
  batchSize = hosts.length,
} = await readInput<{
  url: string;
  hosts: readonly SerializedFleetHost[];
  usage?: UsageOptions;
  batchSize?: number;
}>();
const datagramCounts = new Map<string, number>();
const blockedAddresses = new Set<string>();
let lastProbedAddress = '';

const executeProbe = (body: CommandBody): unknown => {
  if (body.kind === 'CountDatagrams')
    return { count: datagramCounts.get(body.address) ?? 0, atMs: performance.now() };
  if (body.kind !== 'SendDatagrams') return undefined;
  const { address, count } = body;
  lastProbedAddress = address;
  if (!blockedAddresses.has(address)) datagramCounts.set(address, (datagramCounts.get(address) ?? 0) + count);
  return { error: null };
};

const fleet = hosts.map((host) => prepareAgent(url, deserializeFleetHost(host), executeProbe));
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

const tasksPerHost = 4;
const serviceCount = 2_000;

/** The agents report at evenly spread times, until their connection is replaced. */
const reportUsage = async (
  connection: AgentConnection,
  index: number,
  { intervalMs, amounts }: UsageOptions,
): Promise<void> => {
  const tasks = Array.from({ length: tasksPerHost }, (_, slot) => {
    const number = index * tasksPerHost + slot;
    const service = String(number % serviceCount).padStart(25, 's');
    return {
      id: String(number).padStart(25, 't'),
      service,
      serviceName: service,
      cpuPercent: 12.5,
      memoryUsedBytes: 2e8,
      memoryLimitBytes: 1e9,
    };
  });
  await delay((intervalMs * index) / fleet.length);
  while (connections[index] === connection) {
    connection.reportUsage({ host: amounts, tasks, clockMs: Date.now() });
    await delay(intervalMs);
  }
};

/**
 * Connects all agents at once, or in batches of `batchSize`.
 * @returns the time until the last one was attached, and until the last one had reported.
 */
const connectAll = async (): Promise<{ attachedMs: number; readyMs: number }> => {
  const startedAtMs = performance.now();
  // Opening all sockets in one loop would keep this process from answering the first handshakes for seconds.
  for (let start = 0; start < fleet.length; start += batchSize)
    await startInSlices(fleet.slice(start, start + batchSize).entries(), ([index, connectHost]) =>
      connectAgent(connectHost, start + index),
    );
  if (usage)
    for (const [index, connection] of connections.entries()) void reportUsage(connection, index, usage);
  const attachedAtMs = Math.max(...connections.map((connection) => connection.attachedAtMs() ?? 0));
  return { attachedMs: attachedAtMs - startedAtMs, readyMs: performance.now() - startedAtMs };
};

const disconnectAll = (): void => {
  for (const connection of connections) connection.cut();
};

listenAndPrintPort(
  createServer((request, response) => {
    const runCommand = async (): Promise<unknown> => {
      if (request.url === '/usage-reports')
        return connections.reduce((sum, connection) => sum + connection.countAcceptedUsage(), 0);
      if (request.url === '/block')
        return lastProbedAddress && blockedAddresses.add(lastProbedAddress) && lastProbedAddress;
      return request.url === '/dial' ? connectAll() : disconnectAll();
    };
    runCommand().then(
      (result) => response.end(JSON.stringify(result ?? null)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  }),
);
