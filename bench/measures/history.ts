// Measures pages of the nodes' history, of outages and of the audit log in a large installation. Each row is that of
// the slowest filter.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRequester, type GraphQLRequester } from '../../lab/client.ts';
import { startServer } from '../../lab/processes.ts';
import { createListings, early, type Listing } from '../history-filters.ts';
import { clusterId, createLargeInstallation, seedOutages } from '../large-installation.ts';
import type { Measure, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { median } from '../rounds.ts';
import { seedCreatedKeys, seedJoins } from '../seed-access.ts';

const repetitions = 9;

/** No index helps with these filters of the audit log, and no record matches, so each reads many or all records. */
const scanningFilters: readonly object[] = [
  { outcome: 'CANCELLED' },
  { phase: ['DENIED'] },
  { cluster: clusterId, from: early, phase: ['DENIED'] },
  { actor: 'key-0', outcome: 'CANCELLED' },
  { actor: 'key-0', action: 'updateNodeLabels', cluster: clusterId, outcome: 'CANCELLED' },
  { actions: ['updateNodeLabels', 'setNodeAvailability', 'drainNodes'], phase: ['DENIED'] },
];

const scanAuditLog = async (graphql: GraphQLRequester, log: (line: string) => void): Promise<void> => {
  for (const filter of scanningFilters) {
    const startedAt = performance.now();
    const { auditLog } = await graphql(
      'query($filter: AuditFilter) { auditLog(filter: $filter) { edges { cursor } } }',
      { filter },
    );
    if (auditLog.edges.length > 0) throw new Error(`auditLog has records for ${JSON.stringify(filter)}`);
    log(`auditWait: ${Math.round(performance.now() - startedAt)} ms ${JSON.stringify(filter)}`);
  }
};

/** @returns the median time of the first page or of a late one, whichever is slower, in ms. */
const timeFilter = async (
  graphql: GraphQLRequester,
  { field, filterType, selection, filters }: Listing,
  filter: object,
): Promise<number> => {
  const query = `query($filter: ${filterType}, $first: Int, $last: Int, $after: String) {
    page: ${field}(filter: $filter, first: $first, last: $last, after: $after) {
      edges { cursor node { ${selection} } }
      pageInfo { hasNextPage endCursor }
    }
  }`;
  const timePage = async (after: string | null): Promise<number> => {
    const durationsMs: number[] = [];
    while (durationsMs.length < repetitions) {
      const startedAt = performance.now();
      await graphql(query, { filter, first: 50, after });
      durationsMs.push(performance.now() - startedAt);
    }
    return median(durationsMs);
  };
  const { page }: Record<string, any> = await graphql(query, { filter, last: 51 });
  const [oldEdge] = page.edges;
  if (filters.matching.includes(filter) !== (oldEdge !== undefined))
    throw new Error(`${field} has ${page.edges.length} entries for ${JSON.stringify(filter)}`);
  return Math.max(await timePage(null), oldEdge ? await timePage(oldEdge.cursor) : 0);
};

const createRow = (id: string, what: string) =>
  ({ id, what, unit: 'ms', compare: 'ours', goal: 50 }) as const;

export const history: Measure = {
  rows: [
    createRow(
      'nodeHistory',
      'A page of 50 of 790,000 changes of 5,000 nodes, with a million audit records, p50 of the slowest filter',
    ),
    createRow('outagePage', 'A page of 50 of 100,000 outages, p50 of the slowest filter'),
    createRow(
      'auditPage',
      'A page of 50 of a million audit records with their summaries, p50 of the slowest filter',
    ),
    createRow(
      'auditRefused',
      'A page of the refusals among a million audit records, p50 of the slowest filter',
    ),
    createRow(
      'auditRotations',
      'A page of the token rotations among a million audit records, p50 of the slowest filter',
    ),
    createRow(
      'auditPerson',
      'A page of what one actor and up to 200 created keys did, among a million audit records, p50 of the slowest filter',
    ),
    createRow(
      'joinTokens',
      'A page of the joins with one token, among 50,000 joins, p50 of the slowest filter',
    ),
    createRow('auditScan', 'A search of a million audit records by time, p50 of the slowest period'),
    {
      ...createRow(
        'auditWait',
        'Longest wait of another caller while searches read a million audit records; reference: CPU in one wait',
      ),
      goal: 200,
    },
  ],
  maxRounds: 3,
  run: async (context) => {
    const size = context.short ? { hosts: 50, records: 6_000 } : { hosts: 5_000, records: 1_000_000 };
    const dir = await context.manage(
      async () => mkdtempSync(join(tmpdir(), 'skep-history-')),
      (path) => rmSync(path, { recursive: true, force: true }),
    );
    const { adminKey } = await createLargeInstallation(context, dir, size);
    const databaseFile = join(dir, 'data/skep.db');
    seedOutages(databaseFile, size.hosts);
    seedJoins(databaseFile, size.hosts);
    seedCreatedKeys(databaseFile);
    const server = await context.manage(
      () => startServer({ dir }),
      (started) => started.stop(),
    );
    const graphql = createRequester(() => server.url, adminKey);
    const samples: Record<string, Sample[]> = {};
    for (const [id, listing] of Object.entries(createListings(size))) {
      const rounds: Sample[] = [];
      while (rounds.length < context.rounds) {
        const timings: { filter: object; ms: number }[] = [];
        for (const filter of [...listing.filters.matching, ...listing.filters.empty])
          timings.push({ filter, ms: await timeFilter(graphql, listing, filter) });
        const slowest = timings.sort((a, b) => b.ms - a.ms).slice(0, 3);
        context.log(
          `${id}: ${slowest.map(({ filter, ms }) => `${ms.toFixed(1)} ms ${JSON.stringify(filter).slice(0, 120)}`).join(', ')}`,
        );
        rounds.push({ ours: slowest[0]?.ms ?? 0, reference: 0 });
      }
      samples[id] = rounds;
    }
    const measureWait = await startOtherCaller(context, { url: server.url, adminKey, pid: server.pid() });
    const auditWait: Sample[] = [];
    while (auditWait.length < context.rounds)
      auditWait.push(await measureWait(() => scanAuditLog(graphql, context.log)));
    return { ...samples, auditWait };
  },
};
