// Measures whether the server grows with ephemeral hosts that have come and gone. Simulated machines with real agents
// join in waves, and the waves leave and vanish in turn.
import { setTimeout as delay } from 'node:timers/promises';
import { sendLeaveRequest } from '../../agent/leave/leave-socket.ts';
import type { LabHost } from '../../lab/host.ts';
import { createClock } from '../../shared/clock.ts';
import { queryDatabase } from '../../test/support/database.ts';
import { startInProcessAgent } from '../../test/support/in-process.ts';
import { type System, startSystem } from '../../test/support/system.ts';
import { until } from '../../test/support/until.ts';
import { readMemoryUsage } from '../cpu.ts';
import { buildInProcessBundles } from '../in-process-build.ts';
import { connectInspector, inspectorEnv } from '../inspector.ts';
import type { Measure } from '../measure.ts';

const timeoutMs = 180_000;
const pollMs = 200;
const logEveryHosts = 500;
/** A faster clock removes vanished hosts sooner, but makes all periodic work of the server more frequent. */
const speed = 3;
/** The hosts of at most this many waves exist at once. */
const maxWaves = 3;
/** The usage of removed hosts is dropped within a minute. */
const settleMs = 75_000 / speed;
const hostsSql = 'SELECT "name", "volumesReadAt", "autoJoinJson" FROM "Host" WHERE "isEphemeral"';
const problemsQuery = '{ problems { what cause } }';

type HostRow = { name: string; volumesReadAt: string | null; autoJoinJson: string };

/** Skep keeps a host that vanishes before its volumes were read. */
const isSettled = ({ volumesReadAt, autoJoinJson }: HostRow): boolean =>
  volumesReadAt !== null && JSON.parse(autoJoinJson).state === 'JOINED';

/** Reads the database, because requests would add to the memory and the load of the server. */
const waitForHosts = async (
  { dir, graphql }: System,
  description: string,
  check: (rows: readonly HostRow[]) => boolean,
): Promise<void> => {
  let rows: HostRow[] = [];
  const poll = async (): Promise<boolean> => {
    rows = await queryDatabase<HostRow>(dir, hostsSql);
    return check(rows);
  };
  await until(poll, description, timeoutMs, pollMs).catch(async (error: Error) => {
    const { problems } = await graphql(problemsQuery);
    const state = { count: rows.length, hosts: rows.slice(0, 5), problems: problems.slice(0, 5) };
    throw new Error(`${error.message}: ${JSON.stringify(state)}`);
  });
};

/**
 * Starts machines and switches them off again. Skep removes those that vanish while the next wave joins.
 * @returns how many of them have asked to leave without success.
 */
const runWave = async (system: System, secret: string, size: number, isLeaving: boolean): Promise<number> => {
  const { machines, dir, server } = system;
  await waitForHosts(system, 'earlier waves are removed', (rows) => rows.length <= (maxWaves - 1) * size);
  const hosts: LabHost[] = [];
  while (hosts.length < size) hosts.push(await machines.addHost());
  // On the fast clock, the agents would poll their engines so often that the manager misses its timeouts.
  const clock = { ...createClock(), now: machines.clock.now };
  const members = await Promise.all(
    hosts.map(async (host) => {
      const env = { SKEP_AGENT_BOOT_ID: host.hostname, SKEP_AGENT_LOG_LEVEL: 'fatal' };
      const agent = await startInProcessAgent({
        dir,
        host,
        server: server.agentUrl,
        enrolment: secret,
        env,
        clock,
      });
      return { host, agent };
    }),
  );
  const names = new Set(hosts.map(({ hostname }) => hostname));
  try {
    await waitForHosts(
      system,
      'a wave has joined',
      (rows) => rows.filter((row) => names.has(row.name) && isSettled(row)).length === size,
    );
    if (!isLeaving) return 0;
    const outcomes = await Promise.all(members.map(({ agent }) => sendLeaveRequest(agent.stateDir, 60)));
    return outcomes.filter(({ hasLeft }) => !hasLeft).length;
  } finally {
    await Promise.all(members.map(({ host, agent }) => agent.end().then(() => host.down())));
  }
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
          engines: { kind: 'simulated', version: '28.5', speed: context.short ? 10 : speed },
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
      { input: { hosts: maxWaves * waveSize, minutes: 7 * 24 * 60, join } },
    );
    const pid = system.server.pid();
    const startedAtMs = performance.now();
    let [total, failedLeaves] = [0, 0];
    const logMemory = async (when: string): Promise<number> => {
      const heapMb = (await inspector.evaluate<number>('process.memoryUsage().heapUsed')) / 2 ** 20;
      const rssMb = readMemoryUsage(pid).rssKb / 1_024;
      const seconds = (performance.now() - startedAtMs) / 1_000;
      context.log(
        `${total} hosts, ${when}: RSS ${rssMb.toFixed(1)} MB, heap ${heapMb.toFixed(1)} MB, ${failedLeaves} failed leaves, ${seconds.toFixed(0)} s`,
      );
      return rssMb;
    };
    const readMemoryMbAfter = async (hosts: number): Promise<number> => {
      while (total < hosts) {
        failedLeaves += await runWave(system, createEnrolment.secret, waveSize, (total / waveSize) % 2 === 1);
        total += waveSize;
        if (total % logEveryHosts === 0) await logMemory('under load');
      }
      await waitForHosts(system, 'all hosts are removed', (rows) => rows.length === 0);
      if (!context.short) await delay(settleMs);
      await inspector.collectGarbage();
      return logMemory('after garbage collection');
    };
    const reference = await readMemoryMbAfter(early);
    return { ephemeralMemory: [{ ours: await readMemoryMbAfter(late), reference }] };
  },
};
