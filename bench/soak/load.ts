// Generates the load of a soak test: the traffic of frontends, scripts, operators, agents and unauthenticated
// clients, each at a bounded rate.
import { setMaxListeners } from 'node:events';
import { connect as connectTcp, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import WebSocket from 'ws';
import { postGraphQL } from '../../lab/client.ts';
import { callEngine } from '../../lab/engines/engine-http.ts';
import { at } from '../../test/support/at.ts';
import { callDocker } from '../../test/support/docker.ts';
import type { System } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import { createPinnedService } from '../protected-swarm.ts';

export type LoadCounts = {
  queries: number;
  refusals: number;
  subscriptions: number;
  changes: number;
  reconnects: number;
  /** The services that got an automatic pin, and were then removed. */
  pins: number;
  /** The datagrams of probes that the hosts have received. */
  datagrams: number;
};

export type SoakLoad = {
  /** Fills the bounded caches, so that filling them does not count as growth. */
  fillCaches(): Promise<void>;
  start(): void;
  stop(): Promise<void>;
  counts(): LoadCounts;
  /** Returns the message of each unexpected error and how often it occurred. */
  errors(): [string, number][];
};

const nodesQuery =
  '{ nodes(first: 100) { totalCount edges { node { id hostname role status { state } labels { key value } } } } }';
const topics = ['nodeChanged', 'hostChanged', 'clusterChanged', 'operationChanged', 'auditRecorded'];
const maxSockets = 30;

export const createSoakLoad = (system: System): SoakLoad => {
  const { server, graphql } = system;
  const counts = { queries: 0, refusals: 0, subscriptions: 0, changes: 0, reconnects: 0, pins: 0 };
  const errors = new Map<string, number>();
  const stopping = new AbortController();
  // Each loop waits for this signal.
  setMaxListeners(20, stopping.signal);
  const loops: Promise<void>[] = [];
  const sockets: WebSocket[] = [];
  const stalledSockets: Socket[] = [];
  let step = 0;

  const recordError = (error: unknown): void => {
    const message = (error instanceof Error ? error.message : String(error)).slice(0, 200);
    if (errors.size < 50 || errors.has(message)) errors.set(message, (errors.get(message) ?? 0) + 1);
  };
  /** Runs `work` repeatedly, at most once per interval and never concurrently. */
  const repeatEvery = (intervalMs: number, work: (iteration: number) => Promise<void>): void => {
    const loop = async (): Promise<void> => {
      for (let iteration = 0; !stopping.signal.aborted; iteration += 1) {
        const nextRunAt = performance.now() + intervalMs;
        await work(iteration).catch(recordError);
        await delay(Math.max(0, nextRunAt - performance.now()), undefined, { signal: stopping.signal }).catch(
          () => undefined,
        );
      }
    };
    loops.push(loop());
  };

  const query = async (text: string): Promise<void> => {
    await graphql(text);
    counts.queries += 1;
  };
  const updateLabel = async (iteration: number): Promise<void> => {
    const { nodes } = await graphql('{ nodes(first: 100) { edges { node { id } } } }');
    const id = nodes.edges[iteration % nodes.edges.length]?.node.id;
    const { updateNodeLabels } = await graphql(
      `mutation { updateNodeLabels(input: { nodes: ["${id}"], set: [{ key: "soak", value: "${iteration}" }] }) { state failure { code } } }`,
    );
    if (updateNodeLabels.state !== 'SUCCEEDED')
      throw new Error(`labels: ${JSON.stringify(updateNodeLabels)}`);
    counts.changes += 1;
  };
  const drainAndActivate = async (iteration: number): Promise<void> => {
    const { nodes } = await graphql(
      '{ nodes(first: 100, filter: { role: WORKER }) { edges { node { id } } } }',
    );
    const id = nodes.edges[iteration % nodes.edges.length]?.node.id;
    for (const change of [
      `drainNodes(input: { nodes: ["${id}"] })`,
      `setNodeAvailability(input: { nodes: ["${id}"], availability: ACTIVE })`,
    ]) {
      await graphql(`mutation { ${change} { state } }`);
      counts.changes += 1;
    }
  };
  /** Sends a request as an unauthenticated or faulty client would. */
  const sendInvalidRequest = async (iteration: number): Promise<void> => {
    const invalidRequests: [key: string | null, text: string][] = [
      [null, '{ __typename }'],
      [`skep_key_soak${String(iteration % 1_000).padStart(4, '0')}_${'x'.repeat(43)}`, '{ __typename }'],
      [server.adminKey, `{ unknown${iteration} }`],
      [server.adminKey, '{ nodes('],
      [server.adminKey, `{ node(ref: "none-${iteration}") { id } nodes(first: 100000) { totalCount } }`],
      [server.adminKey, `mutation { renameHost(input: { id: "none-${iteration}", name: "x" }) { state } }`],
    ];
    const [key, text] = invalidRequests[iteration % invalidRequests.length] ?? [null, ''];
    await postGraphQL(server.url, key, text);
    counts.refusals += 1;
  };
  const openAndClose = async (iteration: number): Promise<void> => {
    const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws').on('error', () => undefined);
    const send = (message: object): void => socket.send(JSON.stringify(message));
    socket.once('open', () => send({ type: 'connection_init', payload: { authorization: server.adminKey } }));
    socket.once('message', () => {
      for (const topic of [topics[iteration % 5], topics[(iteration + 1) % 5]])
        send({
          id: String(topic),
          type: 'subscribe',
          payload: { query: `subscription { ${topic} { cursor } }` },
        });
      counts.subscriptions += 2;
    });
    sockets.push(socket);
    // Half of the sockets disconnect abruptly, like a closed browser tab.
    const oldest = sockets.length > maxSockets ? sockets.shift() : undefined;
    if (iteration % 2 === 0) oldest?.terminate();
    else oldest?.close(1000);
  };
  /** Subscribes over SSE and never reads the response. */
  const openStalledSubscription = async (): Promise<void> => {
    const { hostname, port } = new URL(server.url);
    const body = JSON.stringify({
      query: 'subscription { auditRecorded { cursor record { input changes { path old new } } } }',
    });
    const socket = connectTcp(Number(port), hostname);
    socket.on('error', () => undefined).pause();
    socket.write(
      `POST /graphql HTTP/1.1\r\nHost: soak\r\nAuthorization: Bearer ${server.adminKey}\r\nAccept: text/event-stream\r\nContent-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
    );
    stalledSockets.push(socket);
    if (stalledSockets.length > 5) stalledSockets.shift()?.destroy();
  };
  const pinAndRemove = async (iteration: number): Promise<void> => {
    const name = `data-${iteration}`;
    await createPinnedService(system, name);
    await callDocker(at(system.members, 0).host, 'DELETE', `/services/${name}`);
    for (const { host } of system.members)
      await until(async () => {
        const { status } = await callEngine(host.socketPath, { method: 'DELETE', path: `/volumes/${name}` });
        return status !== 409;
      }, `the volume ${name} is removed`);
    counts.pins += 1;
  };
  /** The last member is inspected, so it keeps running. */
  const reconnect = async (iteration: number): Promise<void> => {
    const restartableMembers = system.members.slice(-Math.ceil(system.members.length / 3), -1);
    const agent = restartableMembers[iteration % restartableMembers.length]?.agent;
    if (iteration % 2 === 0) await agent?.end();
    else await agent?.stop();
    await agent?.start();
    counts.reconnects += 1;
  };

  return {
    fillCaches: async () => {
      // These documents are longer than any that the load sends, so they use up the remaining capacity of the
      // cache.
      for (let n = 0; n < 64; n += 1)
        await query(
          `{ __typename ${Array.from({ length: 19 }, (_, i) => `f${n}_${i}: __typename`).join(' ')} #${'x'.repeat(7_000)}\n}`,
        );
      for (let n = 0; n < 150; n += 1) await updateLabel(n);
    },
    start: () => {
      repeatEvery(200, () => query(nodesQuery));
      repeatEvery(500, () => {
        step += 1;
        return query(
          `{ n${step % 5_000}: nodes(first: ${1 + (step % 100)}) { edges { node { hostname } } } hosts(first: 5) { totalCount } }`,
        );
      });
      repeatEvery(1_000, () =>
        query(
          '{ clusters { name state quorum { tolerates } reminders { code } cleanup { advice } } operations(first: 20) { edges { node { state steps { name } } } } }',
        ),
      );
      repeatEvery(5_000, () =>
        query('{ verifyAudit { ok } auditLog(first: 50) { edges { node { hash } } } }'),
      );
      repeatEvery(500, sendInvalidRequest);
      repeatEvery(700, openAndClose);
      repeatEvery(20_000, openStalledSubscription);
      repeatEvery(1_500, updateLabel);
      repeatEvery(10_000, drainAndActivate);
      repeatEvery(15_000, reconnect);
      repeatEvery(30_000, pinAndRemove);
    },
    stop: async () => {
      stopping.abort();
      for (const socket of sockets) socket.terminate();
      for (const socket of stalledSockets) socket.destroy();
      await Promise.all(loops);
    },
    counts: () => {
      const received = system.machines.world?.simulateOverlay().state.received.values() ?? [];
      return { ...counts, datagrams: [...received].reduce((sum, count) => sum + count, 0) };
    },
    errors: () => [...errors],
  };
};
