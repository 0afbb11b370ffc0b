// Measures whether the server grows with ephemeral hosts that have come and gone. Simulated machines with real agents
// join in waves, and the waves leave and vanish in turn.
import { setTimeout as delay } from 'node:timers/promises';
import { sendLeaveRequest } from '../../agent/leave/leave-socket.ts';
import type { LabHost } from '../../lab/host.ts';
import { queryDatabase } from '../../test/support/database.ts';
import { startInProcessAgent } from '../../test/support/in-process.ts';
import { type System, startSystem } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import { readMemoryUsage } from '../cpu.ts';
import { buildInProcessBundles } from '../in-process-build.ts';
import { connectInspector, inspectorEnv } from '../inspector.ts';
import type { Measure } from '../measure.ts';

const waveTimeoutMs = 300_000;
const pollMs = 250;
const unscannedSql = 'SELECT 1 FROM "Host" WHERE "isEphemeral" AND "volumesReadAt" IS NULL';
/** The usage of removed hosts is dropped within a minute, which is six seconds on the clock of the simulation. */
const settleMs = 15_000;

const runWave = async (system: System, secret: string, size: number, isLeaving: boolean): Promise<void> => {
  const { machines, dir, server, graphql } = system;
  const waitFor = (query: string, count: number): Promise<unknown> =>
    until(
      async () => (await graphql(`{ list: ${query} { edges { cursor } } }`)).list.edges.length === count,
      `${query} has ${count} entries`,
      waveTimeoutMs,
      pollMs,
    );
  const hosts: LabHost[] = [];
  while (hosts.length < size) hosts.push(await machines.addHost());
  const members = await Promise.all(
    hosts.map(async (host) => {
      const env = { ...machines.clockEnv, SKEP_AGENT_BOOT_ID: host.hostname, SKEP_AGENT_LOG_LEVEL: 'fatal' };
      const agent = await startInProcessAgent({ dir, host, server: server.agentUrl, enrolment: secret, env });
      return { host, agent };
    }),
  );
  try {
    await waitFor('nodes(first: 100, filter: { state: [READY] })', size + 1);
    await waitFor('operations(filter: { open: true })', 0);
    // Skep keeps a host that vanishes before its volumes were read.
    if (isLeaving) await Promise.all(members.map(({ agent }) => sendLeaveRequest(agent.stateDir, 60)));
    else await until(async () => (await queryDatabase(dir, unscannedSql)).length === 0, 'all are scanned');
  } finally {
    await Promise.all(members.map(({ host, agent }) => agent.end().then(() => host.down())));
  }
  await waitFor('hosts', 1);
  await waitFor('nodes', 1);
};

export const ephemeralHosts: Measure = {
  rows: [
    {
      id: 'ephemeralMemory',
      what: 'Memory (RSS) of the server after 5,000 ephemeral hosts have come and gone; reference: after 500',
      unit: 'MB',
      compare: 'ratio',
      goal: 1.2,
    },
  ],
  maxRounds: 1,
  run: async (context) => {
    const [waveSize, early, late] = context.short ? [2, 2, 4] : [50, 500, 5_000];
    await buildInProcessBundles();
    const system = await context.manage(
      () =>
        startSystem({
          engines: { kind: 'simulated', version: '28.5', speed: 10 },
          hosts: 1,
          processes: 'server',
          env: { ...inspectorEnv },
        }),
      (started) => started.stop(),
    );
    const inspector = await context.manage(
      () => connectInspector(system.server.logPath),
      (connected) => connected.close(),
    );
    const join = { cluster: await system.formSwarm(), ephemeralMinutes: 1 };
    const { createEnrolment } = await system.graphql(
      'mutation($input: CreateEnrolmentInput!) { createEnrolment(input: $input) { secret } }',
      { input: { hosts: waveSize, minutes: 7 * 24 * 60, join } },
    );
    let total = 0;
    const readMemoryMbAfter = async (hosts: number): Promise<number> => {
      for (; total < hosts; total += waveSize)
        await runWave(system, createEnrolment.secret, waveSize, (total / waveSize) % 2 === 0);
      if (!context.short) await delay(settleMs);
      await inspector.collectGarbage();
      const heapMb = (await inspector.evaluate<number>('process.memoryUsage().heapUsed')) / 2 ** 20;
      context.log(`after ${hosts} hosts, the heap has ${heapMb.toFixed(1)} MB`);
      return readMemoryUsage(system.server.pid()).rssKb / 1_024;
    };
    const reference = await readMemoryMbAfter(early);
    return { ephemeralMemory: [{ ours: await readMemoryMbAfter(late), reference }] };
  },
};
