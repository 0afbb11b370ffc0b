// Implements `npm run soak -- [--minutes 30] [--hosts 20] [--every 15]`: runs the built server under a mixed,
// bounded load for a long time, with full protection and probes, and checks that its heap does not grow
// and that its RSS levels off.
import { createWriteStream, mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { createLifetime } from '../lab/lifetime.ts';
import { printTable } from '../lab/print-table.ts';
import { startAgent } from '../lab/processes.ts';
import type { Member, System } from '../test/support/system.ts';
import { connectInspector, inspectorEnv } from './inspector.ts';
import { startProtectedSwarm } from './protected-swarm.ts';
import { createSoakLoad } from './soak/load.ts';
import {
  assessRss,
  maxRssGrowthKbPerMinute,
  minRssMinutes,
  type Point,
  summarizeThirds,
} from './soak/rss.ts';
import { type SoakSample, takeSoakSample } from './soak/sample.ts';
import { estimateSlope } from './soak/slope.ts';

/**
 * The limit for heap growth in kB per minute, at the upper end of the 95% confidence interval. A ten-minute
 * run is enough to resolve this rate.
 */
const maxGrowthKbPerMinute = 100;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '30' },
    hosts: { type: 'string', default: '20' },
    /** The interval between samples, in seconds. */
    every: { type: 'string', default: '15' },
  },
});
const minutes = Number(values.minutes);
const intervalMs = Number(values.every) * 1_000;
const log = (line: string): void => console.log(`soak: ${line}`);
const outputDir = fileURLToPath(new URL('.data', import.meta.url));
const lifetime = createLifetime();

/** Only an agent in a process of its own can be inspected. It cannot probe, because it has no simulated network. */
const joinInspectedHost = async (system: System): Promise<Member> => {
  const env = { ...inspectorEnv, SKEP_AGENT_ALLOW: 'reads,membership,nodes,services,disk' };
  const member = await system.enrol(await system.machines.addHost(), (options) =>
    startAgent({ ...options, env }),
  );
  const { joinHosts } = await system.graphql(
    'mutation($input: JoinHostsInput!) { joinHosts(input: $input) { state failure { message } } }',
    { input: { cluster: 'test', hosts: [{ host: member.hostId }] } },
  );
  if (joinHosts.state !== 'SUCCEEDED') throw new Error(`join: ${JSON.stringify(joinHosts)}`);
  return member;
};

const toPoints = (samples: readonly SoakSample[], field: keyof SoakSample): Point[] =>
  samples.map((sample) => ({ x: sample.minute, y: sample[field] }));

const printThirds = (samples: readonly SoakSample[]): void => {
  const fields = [
    'rssKb',
    'mallocKb',
    'heapTotalKb',
    'filesKb',
    'heapUsedKb',
    'externalKb',
    'databaseKb',
  ] as const;
  const rows = fields.map((field) => [
    field,
    ...summarizeThirds(toPoints(samples, field), minutes).map(
      ({ median, slope }) => `${median} (${slope.toFixed(0)})`,
    ),
  ]);
  printTable(['median (growth a minute)', 'first third', 'second third', 'last third'], rows, log);
};

const rssMessages = {
  LEVEL: `RSS levels off: it grows by less than ${maxRssGrowthKbPerMinute} kB a minute in the last third`,
  GROWING: `RSS DOES NOT LEVEL OFF: the limit is ${maxRssGrowthKbPerMinute} kB a minute in the last third`,
  TOO_SHORT: `RSS was not checked, because SQLite's cache must fill first. Use --minutes ${minRssMinutes} or more.`,
};

const main = async (): Promise<void> => {
  mkdirSync(outputDir, { recursive: true });
  const hosts = Number(values.hosts) - 1;
  const system = await startProtectedSwarm(lifetime, { hosts, managers: 3, services: 20, env: inspectorEnv });
  const { agent } = await joinInspectedHost(system);
  const inspect = async (logPath: string) =>
    lifetime.manage(
      () => connectInspector(logPath),
      (inspector) => inspector.close(),
    );
  const server = await inspect(system.server.logPath);
  const agentInspector = await inspect(agent.logPath);
  const load = createSoakLoad(system);
  log('the load begins by filling what has a limit');
  await load.fillCaches();
  await lifetime.manage(
    async () => load.start(),
    () => load.stop(),
  );

  const startedAt = performance.now();
  const outputPath = `${outputDir}/soak-${new Date().toISOString().replaceAll(':', '-').slice(0, 19)}`;
  const csv = createWriteStream(`${outputPath}.csv`);
  const samples: SoakSample[] = [];
  const recordSample = async (): Promise<void> => {
    const sample = await takeSoakSample({
      minute: (performance.now() - startedAt) / 60_000,
      server,
      agent: agentInspector,
      pid: system.server.pid(),
      dataDir: `${system.dir}/data`,
      logPath: system.server.logPath,
      counts: load.counts(),
    });
    if (samples.length === 0) csv.write(`${Object.keys(sample).join(',')}\n`);
    csv.write(`${Object.values(sample).join(',')}\n`);
    samples.push(sample);
    if (samples.length % 8 === 1) log(JSON.stringify(sample));
  };
  while (performance.now() - startedAt < minutes * 60_000) {
    const nextSampleAt = performance.now() + intervalMs;
    await recordSample();
    await delay(Math.max(0, nextSampleAt - performance.now()));
  }
  await recordSample();
  csv.end();

  const steadySamples = samples.filter(({ minute }) => minute >= minutes / 3);
  const slopes = (['heapUsedKb', 'codeKb', 'rssKb', 'agentHeapUsedKb', 'handles', 'fds'] as const).map(
    (field) => ({
      field,
      ...estimateSlope(toPoints(steadySamples, field)),
    }),
  );
  const heap = slopes.find(({ field }) => field === 'heapUsedKb');
  const agentHeap = slopes.find(({ field }) => field === 'agentHeapUsedKb');
  const isFlat = [heap, agentHeap].every((growth) => growth && growth.most < maxGrowthKbPerMinute);
  for (const { field, slope, least: min, most: max } of slopes)
    log(`${field}: ${slope.toFixed(1)} a minute, ${min.toFixed(1)} to ${max.toFixed(1)}`);
  printThirds(samples);
  const rss = assessRss(toPoints(samples, 'rssKb'), minutes);
  log(rssMessages[rss]);
  writeFileSync(
    `${outputPath}.json`,
    `${JSON.stringify({ minutes, mostGrowthKbPerMinute: maxGrowthKbPerMinute, isFlat, rss, slopes, counts: load.counts(), errors: load.errors(), samples }, null, 2)}\n`,
  );
  log(
    `the heap is ${isFlat ? 'flat' : 'NOT FLAT'}: the limit is ${maxGrowthKbPerMinute} kB a minute; ${outputPath}.csv`,
  );
  for (const [message, count] of load.errors()) log(`unexpected, ${count} times: ${message}`);
  if (!isFlat || rss === 'GROWING') process.exitCode = 1;
};

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => void lifetime.end().finally(() => process.exit(1)));

main()
  .catch((error: unknown) => {
    log(error instanceof Error ? (error.stack ?? error.message) : String(error));
    process.exitCode = 1;
  })
  .finally(() => lifetime.end().finally(() => process.exit()));
