// Starts a large simulated swarm with full protection, whose workers have lightweight agents that answer probes.
import { join } from 'node:path';
import { capabilities } from '../protocol/capabilities.ts';
import type { HostReport } from '../protocol/report.ts';
import { dataPathCommands } from '../server/hosts/preflight/check-data-paths.ts';
import { at } from '../test/support/at.ts';
import { seedFleet, serializeFleetHost } from '../test/support/fleet.ts';
import { createService } from '../test/support/services.ts';
import { until } from '../test/support/until.ts';
import { sendFleetCommand } from './fleet-server.ts';
import type { MeasureContext } from './measure.ts';
import { type Peer, startPeer } from './peer.ts';
import { type BenchServer, protectCluster, startBenchServer } from './server.ts';

export type ConnectedFleet = BenchServer & {
  fleet: Peer;
  /** The workers, in the order of their names. */
  workers: readonly { hostName: string; nodeId: string }[];
  waitForHealth(state: string): Promise<unknown>;
};

const serviceCount = 20;

const allowProbes = (report: HostReport): object => ({
  ...report,
  allow: dataPathCommands,
  capabilities: [capabilities.routineProbes],
  swarm: { ...report.swarm, nodeAddress: report.addresses[0]?.address },
  overlay: { mtu: 1_500 },
});

/** Resolves when all nodes are healthy. The swarm has one manager, with a real agent, and 20 services. */
export const startConnectedFleet = async (
  context: MeasureContext,
  count: number,
): Promise<ConnectedFleet> => {
  // This is the default interval.
  const bench = await startBenchServer(context, { nodes: count, env: { SKEP_WATCH_INTERVAL_MS: '2000' } });
  const { system, request, cluster } = bench;
  const { server, dir } = system;
  for (let index = 0; index < serviceCount; index += 1)
    await createService(at(system.members, 0).host, { name: `app-${index}`, replicas: 2 });
  await protectCluster(system, cluster);
  const { nodes } = await request(
    '{ nodes(first: 1000, filter: { role: [WORKER] }) { edges { node { id } } } }',
  );
  const nodeIds: string[] = nodes.edges.map(({ node }: { node: { id: string } }) => node.id);
  await server.stop();
  const hosts = seedFleet(join(dir, 'data/skep.db'), nodeIds.length, { nodeIds })
    .map(serializeFleetHost)
    .map((host) => ({ ...host, report: allowProbes(host.report as HostReport) }));
  const fleet = await startPeer(context, 'fleet', {
    url: server.socketUrl.replace(/graphql$/, 'agent'),
    hosts,
  });
  await server.start();
  await sendFleetCommand(fleet, 'dial');
  const waitForHealth = (state: string): Promise<unknown> =>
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
      180_000,
      500,
    );
  await waitForHealth('HEALTHY');
  const workers = hosts.map(({ report }, index) => ({
    hostName: (report as HostReport).hostname,
    nodeId: at(nodeIds, index),
  }));
  return { ...bench, pid: server.pid(), fleet, workers, waitForHealth };
};
