// Starts the built server for a measure, with a cluster in its projection.
import type { GraphQLRequester } from '../lab/client.ts';
import { joinWithoutAgents } from '../test/support/join-without-agents.ts';
import { type System, startSystem } from '../test/support/system.ts';
import { until } from '../test/support/until.ts';
import type { MeasureContext } from './measure.ts';

/** A running server with one cluster. */
export type BenchServer = {
  pid: number;
  url: string;
  socketUrl: string;
  adminKey: string;
  request: GraphQLRequester;
  /** The id of the cluster. */
  cluster: string;
  system: System;
};

/** Turns on full protection, which includes automatic pins. */
export const protectCluster = async ({ graphql }: System, cluster: string): Promise<void> => {
  const { updateCluster } = await graphql(
    'mutation($input: UpdateClusterInput!) { updateCluster(input: $input) { state failure { message } } }',
    { input: { cluster, protection: 'FULL' } },
  );
  if (updateCluster.state !== 'SUCCEEDED') throw new Error(`protection: ${JSON.stringify(updateCluster)}`);
};

/**
 * Starts the built server with an empty data folder and a simulated cluster of `nodes` nodes, one of which
 * has an agent. Everything stops when the measure ends. Once the nodes have been observed, the watcher polls
 * only once a minute, so that polling does not distort the measurement.
 * @param env additional server settings.
 */
export const startBenchServer = async (
  context: MeasureContext,
  { nodes, env = {} }: { nodes: number; env?: NodeJS.ProcessEnv },
): Promise<BenchServer> => {
  const system = await context.manage(
    () =>
      startSystem({
        processes: 'all',
        syncClocks: false,
        engines: { kind: 'simulated', version: '28.5', speed: 50 },
        hosts: 1,
        env: { SKEP_WATCH_INTERVAL_MS: '60000', SKEP_LOG_LEVEL: 'info', ...env },
      }),
    (started) => started.stop(),
  );
  const cluster = await system.formSwarm();
  await joinWithoutAgents(system, nodes - 1);
  await until(
    async () => {
      const { nodes: page } = await system.graphql('{ nodes { totalCount edges { node { hostname } } } }');
      return (
        page.totalCount === nodes &&
        page.edges.every(({ node }: { node: { hostname: string } }) => node.hostname !== '')
      );
    },
    `the projection has ${nodes} nodes`,
    90_000,
  );
  const { server, graphql } = system;
  return {
    pid: server.pid(),
    url: server.url,
    socketUrl: server.socketUrl,
    adminKey: server.adminKey,
    request: graphql,
    cluster,
    system,
  };
};
