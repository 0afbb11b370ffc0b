// Measures the limit that the README states: 5,000 connected agents, with a million audit records. The agents
// reconnect without the jitter that real ones add. All are workers, so no cluster is read meanwhile.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { startServer } from '../../lab/processes.ts';
import { serializeFleetHost } from '../../test/support/fleet.ts';
import { readPeakMemoryMb } from '../cpu.ts';
import { sendFleetCommand } from '../fleet-server.ts';
import { createLargeInstallation } from '../large-installation.ts';
import type { Measure, Sample } from '../measure.ts';
import { startPeer } from '../peer.ts';

const pageQuery = `query($after: String) { nodes(first: 50, after: $after) {
  edges { node { id hostname availability lastAvailabilityChange { new at reason actor { name } } } }
  pageInfo { hasNextPage endCursor }
} }`;
const pagesPerRound = 20;
/** After a reconnect, each agent receives a signed head and confirms it. That belongs to the measured period. */
const settleMs = 3_000;

/** @returns the median time of a page, in ms. */
const timePages = async (graphql: GraphQLRequester): Promise<number> => {
  const durationsMs: number[] = [];
  let after: string | null = null;
  while (durationsMs.length < pagesPerRound) {
    const startedAt = performance.now();
    const { nodes }: Record<string, any> = await graphql(pageQuery, { after });
    durationsMs.push(performance.now() - startedAt);
    // The log is random, so a few nodes may have no such change in it.
    const answered = nodes.edges.filter(
      ({ node }: { node: Record<string, unknown> }) => node.lastAvailabilityChange,
    );
    if (answered.length < 45) throw new Error(`only ${answered.length} nodes say who set their availability`);
    after = nodes.pageInfo.hasNextPage ? nodes.pageInfo.endCursor : null;
  }
  return durationsMs.sort((a, b) => a - b)[pagesPerRound / 2] ?? 0;
};

const createRow = (id: string, what: string, goal: number, unit = 'ms') =>
  ({ id, what, unit, compare: 'ours', goal }) as const;

export const hostLimit: Measure = {
  rows: [
    createRow(
      'reconnect5000',
      '5,000 agents reconnect at once to a server with a million audit records',
      15_000,
    ),
    createRow(
      'wait5000',
      'Longest wait of another caller while 5,000 agents reconnect; reference: CPU of the main thread in one wait',
      200,
    ),
    createRow(
      'drainedBy',
      'A page of 50 of 5,000 nodes with who set their availability, with a million audit records, p50',
      50,
    ),
    createRow(
      'memory5000',
      'Peak memory (RSS) of the server with 5,000 agents and a million audit records',
      1_000,
      'MB',
    ),
  ],
  maxRounds: 3,
  run: async (context) => {
    const size = context.short ? { hosts: 50, records: 6_000 } : { hosts: 5_000, records: 1_000_000 };
    const dir = await context.manage(
      async () => mkdtempSync(join(tmpdir(), 'skep-limit-')),
      (path) => rmSync(path, { recursive: true, force: true }),
    );
    const { adminKey, hosts } = await createLargeInstallation(context, dir, size);
    const server = await context.manage(
      () => startServer({ dir }),
      (started) => started.stop(),
    );
    const graphql = createRequester(() => server.url, adminKey);
    const url = server.socketUrl.replace(/graphql$/, 'agent');
    const fleet = await startPeer(context, 'fleet', { url, hosts: hosts.map(serializeFleetHost) });
    const caller = await startPeer(context, 'waiting-caller', {
      url: server.url,
      key: adminKey,
      pid: server.pid(),
    });
    const takeLongestWait = async (): Promise<Sample> => {
      const response = await fetch(`http://127.0.0.1:${caller.port}`);
      const { waitMs, cpuMs } = (await response.json()) as { waitMs: number; cpuMs: number };
      return { ours: waitMs, reference: cpuMs };
    };

    const samples = {
      reconnect5000: [] as Sample[],
      wait5000: [] as Sample[],
      drainedBy: [] as Sample[],
    };
    // The first round is the reconnect after a restart of the server. In the others, the connections break.
    for (let round = 0; round < context.rounds; round += 1) {
      await takeLongestWait();
      await sendFleetCommand(fleet, 'cut');
      const { readyMs } = await sendFleetCommand<{ readyMs: number }>(fleet, 'dial');
      await graphql('mutation { createEnrolment(input: {}) { operation { id } } }');
      if (!context.short) await delay(settleMs);
      context.log(`all agents reconnected in ${Math.round(readyMs)} ms`);
      samples.reconnect5000.push({ ours: readyMs, reference: 0 });
      samples.wait5000.push(await takeLongestWait());
      const { hosts: connected } = await graphql('{ hosts(filter: { status: CONNECTED }) { totalCount } }');
      if (connected.totalCount !== size.hosts)
        throw new Error(`${connected.totalCount} agents are connected`);
      samples.drainedBy.push({ ours: await timePages(graphql), reference: 0 });
    }
    return { ...samples, memory5000: [{ ours: readPeakMemoryMb(server.pid()), reference: 0 }] };
  },
};
