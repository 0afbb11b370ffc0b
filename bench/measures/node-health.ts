// Measures the health of 1,000 nodes with agents: a restart of the server, and the loss of the only manager.
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { agentGraceMs } from '../../server/swarm/clusters/health/health-delays.ts';
import { at } from '../../test/support/at.ts';
import { queryDatabase } from '../../test/support/database.ts';
import { seedFleet, serializeFleetHost } from '../../test/support/fleet.ts';
import { until } from '../../test/support/until.ts';
import { sendFleetCommand } from '../fleet-server.ts';
import type { Measure, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { startPeer } from '../peer.ts';
import { startBenchServer } from '../server.ts';

const timeoutMs = 180_000;
const pollMs = 500;
const healthEventsSql = `SELECT COUNT(*) AS "count" FROM "Event" WHERE "topic" = 'NODE' AND "changesJson" LIKE '%"health.state"%'`;

export const nodeHealth: Measure = {
  rows: [
    {
      id: 'healthRestart',
      what: 'Health events after a restart of the server with 1,000 healthy nodes and their agents',
      unit: 'events',
      compare: 'ours',
      goal: 0,
    },
    {
      id: 'healthWait',
      what: 'Longest wait of another caller while these nodes lose their manager; reference: CPU in one wait',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
    {
      id: 'healthReturnWait',
      what: 'The same while their manager returns, and all nodes become healthy again',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
  ],
  maxRounds: 3,
  run: async (context) => {
    const count = context.short ? 5 : 1_000;
    const bench = await startBenchServer(context, { nodes: count, env: { SKEP_WATCH_INTERVAL_MS: '2000' } });
    const { system, request } = bench;
    const { server, dir } = system;
    const { nodes } = await request(
      '{ nodes(first: 1000, filter: { role: [WORKER] }) { edges { node { id } } } }',
    );
    const nodeIds: string[] = nodes.edges.map(({ node }: { node: { id: string } }) => node.id);
    await server.stop();
    const hosts = seedFleet(join(dir, 'data/skep.db'), nodeIds.length, { nodeIds }).map(serializeFleetHost);
    const fleet = await startPeer(context, 'fleet', {
      url: server.socketUrl.replace(/graphql$/, 'agent'),
      hosts,
    });
    const start = async (): Promise<void> => {
      await server.start();
      await sendFleetCommand(fleet, 'dial');
    };
    const countEvents = async (): Promise<number> =>
      Number(at(await queryDatabase<{ count: number }>(dir, healthEventsSql), 0).count);
    const waitForAll = (state: string): Promise<unknown> =>
      until(
        async () => {
          const { nodes: page } = await request(
            '{ nodes(first: 1000) { edges { node { health { state } } } } }',
          );
          return page.edges.every(
            ({ node }: { node: { health: { state: string } } }) => node.health.state === state,
          );
        },
        `all nodes are ${state}`,
        timeoutMs,
        pollMs,
      );
    await start();
    await waitForAll('HEALTHY');

    const healthRestart: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const before = await countEvents();
      await server.stop();
      await start();
      // An event would be due once the agents' grace period has passed.
      await delay(context.short ? 0 : 2 * agentGraceMs);
      healthRestart.push({ ours: (await countEvents()) - before, reference: 0 });
    }

    const measureWait = await startOtherCaller(context, { ...bench, pid: server.pid() });
    const { agent } = at(system.members, 0);
    const healthWait: Sample[] = [];
    const healthReturnWait: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const before = await countEvents();
      healthWait.push(await measureWait(() => agent.stop().then(() => waitForAll('UNKNOWN'))));
      healthReturnWait.push(await measureWait(() => agent.start().then(() => waitForAll('HEALTHY'))));
      const events = (await countEvents()) - before;
      if (events !== 2 * count) throw new Error(`${count} nodes failed and recovered with ${events} events`);
    }
    return { healthRestart, healthWait, healthReturnWait };
  },
};
