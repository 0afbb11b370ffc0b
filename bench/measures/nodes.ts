// Measures pages of nodes from the server with all its limits enabled, compared with plain node:http and with
// mercurius using JIT.
import { postGraphQL } from '../../lab/client.ts';
import { measureCpuMs } from '../cpu.ts';
import { runLoad } from '../load.ts';
import type { Measure, MeasureContext, MeasureRow, Sample } from '../measure.ts';
import { startPeer } from '../peer.ts';
import { runAlternating } from '../rounds.ts';
import { startBenchServer } from '../server.ts';

/** These fields depend only on the node, so its serialized form can be cached until it changes. */
const cacheableFields =
  'id hostname role observedRole availability status { state message address } managerStatus { leader reachability } labels { key value } platform { os architecture } resources { cpus memoryBytes } engineVersion joinedAt updatedAt version';
/** `stale` depends on the cluster, so a query that selects it serializes every node again. */
const createQuery = (fields: string): string =>
  `query($first: Int) { nodes(first: $first) { totalCount edges { node { ${fields} } } pageInfo { hasNextPage endCursor } } }`;
const cacheableQuery = createQuery(cacheableFields);
const uncacheableQuery = createQuery(`${cacheableFields} stale`);
/** Selects the data that the peers need to return the same responses. */
const peerDataQuery = createQuery(
  `${cacheableFields} managerStatus { address } engineLabels { key value } plugins { type name } downSince`,
);

const createRow = (id: string, what: string, goal: number): MeasureRow => ({
  id,
  what,
  unit: 'µs CPU/request',
  compare: 'ratio',
  goal,
});

type CostSampler = () => Promise<number>;

export const nodes: Measure = {
  rows: [
    createRow(
      'nodesKept',
      'A cached query of 50 nodes with 16 fields, against node:http sending the same bytes',
      2,
    ),
    createRow('nodesComputed', 'A query of 50 nodes that have all changed, against Mercurius with JIT', 1),
  ],
  run: async (context: MeasureContext) => {
    const server = await startBenchServer(context, { nodes: 50 });
    const fetchPage = async (query: string, first: number) =>
      (await postGraphQL(server.url, server.adminKey, query, { first })).body;
    const page = (await fetchPage(peerDataQuery, 50)).data?.nodes as { edges: { node: unknown }[] };
    const input = { nodes: page.edges.map(({ node }) => node) };
    const mercurius = await startPeer(context, 'nodes-mercurius', input);
    const staticServer = await startPeer(context, 'ready-bytes', {
      text: JSON.stringify(await fetchPage(cacheableQuery, 50)),
    });

    let sent = 0;
    const createCostSampler = (
      { pid, url }: { pid: number; url: string },
      { query, first, isRepeated = false }: { query: string; first: number; isRepeated?: boolean },
    ): CostSampler => {
      const requestCount = context.short ? 20 : 2_000;
      // The server ignores an undeclared variable, but it makes each request body unique.
      const body = () =>
        JSON.stringify({ query, variables: { first, ...(isRepeated ? {} : { sent: sent++ }) } });
      const headers = { authorization: `Bearer ${server.adminKey}` };
      return async () => {
        const ms = await measureCpuMs(
          pid,
          async () => void (await runLoad({ url, body, headers }, { count: requestCount, connections: 16 })),
        );
        return (ms * 1_000) / requestCount;
      };
    };
    const toTarget = ({ pid, port }: { pid: number; port: number }) => ({
      pid,
      url: `http://127.0.0.1:${port}/graphql`,
    });
    const runRounds = async (ours: CostSampler, reference: CostSampler): Promise<Sample[]> => {
      // Warm up the JIT compiler.
      if (!context.short) await runAlternating(1, { ours, reference });
      return runAlternating(context.rounds, { ours, reference });
    };
    const firstPage = (query: string) => ({ query, first: 50 });
    return {
      nodesKept: await runRounds(
        createCostSampler(server, { ...firstPage(cacheableQuery), isRepeated: true }),
        createCostSampler(toTarget(staticServer), { ...firstPage(cacheableQuery), isRepeated: true }),
      ),
      nodesComputed: await runRounds(
        createCostSampler(server, firstPage(uncacheableQuery)),
        createCostSampler(toTarget(mercurius), firstPage(uncacheableQuery)),
      ),
    };
  },
};
