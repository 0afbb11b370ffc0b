// Measures the dry run and the application of a fleet document with 500 nodes and 200 networks.
import { join } from 'node:path';
import { openSqlite } from '../../server/platform/database/open-sqlite.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { type BenchServer, startBenchServer } from '../server.ts';

const maxApplyRounds = 2;

/**
 * Inserts hosts for the nodes that joined without an agent, because a fleet document refers to hosts. These
 * hosts are offline.
 */
const addHosts = async ({ system, cluster }: BenchServer): Promise<void> => {
  const { nodes } = await system.graphql(
    '{ nodes(first: 1000) { edges { node { id hostname host { id } } } } }',
  );
  await system.server.stop();
  const database = openSqlite(join(system.dir, 'data/skep.db'));
  const insert = database.prepare(
    'INSERT INTO Host (id, name, publicKey, enrolledAt, membershipId, clusterId) VALUES (?, ?, ?, ?, ?, ?)',
  );
  database.exec('BEGIN');
  for (const { node } of nodes.edges)
    if (node.host === null)
      insert.run(
        `host_${node.id}`,
        node.hostname,
        `key of ${node.id}`,
        new Date().toISOString(),
        node.id,
        cluster,
      );
  database.exec('COMMIT');
  database.close();
  await system.server.start();
};

const createFleetDocument = (manager: string, networks: number, round: number): string =>
  [
    'skepFleet: 1',
    'cluster: test',
    'nodes:',
    `  - { host: ${manager}, role: manager }`,
    `  - { match: { name: "*" }, role: worker, labels: { round: "${round}" } }`,
    'networks:',
    ...Array.from({ length: networks }, (_, index) => `  - name: round-${round}-${index}`),
  ].join('\n');

export const largeFleet: Measure = {
  rows: [
    {
      id: 'fleetDryRun',
      what: 'Dry run of a fleet document that changes 500 nodes and adds 200 networks',
      unit: 'ms',
      compare: 'ours',
      goal: 2_000,
    },
    {
      id: 'fleetApplied',
      what: 'Applying a fleet document that changes 500 nodes and adds 200 networks',
      unit: 'ms',
      compare: 'ours',
      goal: 60_000,
    },
  ],
  run: async (context) => {
    const server = await startBenchServer(context, {
      nodes: context.short ? 5 : 500,
      env: { SKEP_WATCH_INTERVAL_MS: '2000' },
    });
    const { system, request } = server;
    await addHosts(server);
    const manager = system.machines.hosts[0]?.hostname ?? '';
    const timeApply = async (
      input: object,
    ): Promise<{ ms: number; operation: { id: string; state: string } }> => {
      const startedAt = performance.now();
      const { applyFleet } = await request(
        'mutation($input: ApplyFleetInput!) { applyFleet(input: $input) { id state failure { message } } }',
        { input },
      );
      const operation = applyFleet;
      if (!('dryRun' in input))
        await until(
          async () => {
            const { operation: current } = await request(
              'query($id: ID!) { operation(id: $id) { state failure { message } } }',
              {
                id: operation.id,
              },
            );
            Object.assign(operation, current);
            return current.state !== 'RUNNING' && current.state !== 'QUEUED';
          },
          'the document is applied',
          600_000,
        );
      if (operation.state !== 'SUCCEEDED') throw new Error(JSON.stringify(operation));
      return { ms: performance.now() - startedAt, operation };
    };
    await until(
      async () =>
        (await request('query($id: ID!) { host(id: $id) { status } }', { id: system.members[0]?.hostId }))
          .host.status === 'CONNECTED',
      'the manager’s agent is back',
    );
    const fleetDryRun: Sample[] = [];
    const fleetApplied: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const document = createFleetDocument(manager, context.short ? 2 : 200, Math.min(round, maxApplyRounds));
      fleetDryRun.push({ ours: (await timeApply({ document, dryRun: true })).ms, reference: 0 });
      if (round >= maxApplyRounds) continue;
      fleetApplied.push({ ours: (await timeApply({ document, waitSeconds: 0 })).ms, reference: 0 });
      context.log(`applied in ${Math.round(fleetApplied.at(-1)?.ours ?? 0)} ms`);
    }
    return { fleetDryRun, fleetApplied };
  },
};
