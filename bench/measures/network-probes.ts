// Measures what the routine probes of the overlay network cost an agent, and how soon they find a blocked port.
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { at } from '../../test/support/at.ts';
import { until } from '../../test/support/until.ts';
import { startConnectedFleet } from '../connected-fleet.ts';
import { measureCpuMs } from '../cpu.ts';
import { sendFleetCommand } from '../fleet-server.ts';
import type { Measure, Sample } from '../measure.ts';
import { startThreeEngines } from '../three-engines.ts';

/** Two rounds of probes. */
const windowMs = 120_000;

/** Counts what an agent reads and writes on its sockets, and what its host sends and receives. */
const readTrafficBytes = (pid: number): number => {
  const io = readFileSync(`/proc/${pid}/io`, 'utf8');
  const counters =
    /eth0:(.*)/
      .exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8'))?.[1]
      ?.trim()
      .split(/\s+/) ?? [];
  const values = [/^rchar: (\d+)$/m.exec(io)?.[1], /^wchar: (\d+)$/m.exec(io)?.[1], counters[0], counters[8]];
  return values.reduce((sum: number, value) => sum + Number(value ?? 0), 0);
};

export const probeCost: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'probeCpu',
      what: 'Agent CPU of a worker while its overlay network is probed, against a swarm without probes; 3 real engines',
      unit: '% of a core',
      compare: 'difference',
      goal: 0.2,
    },
    {
      id: 'probeTraffic',
      what: 'Traffic of that agent and its host, in both directions',
      unit: 'kB/s',
      compare: 'difference',
      goal: 2,
    },
  ],
  run: async (context) => {
    const pids: number[] = [];
    for (const SKEP_NETWORK_PROBES of ['on', 'off'])
      pids.push(
        at((await startThreeEngines(context, { SKEP_NETWORK_PROBES })).system.members, 1).agent.pid(),
      );
    const durationMs = context.short ? 1_000 : windowMs;
    const measure = async (pid: number): Promise<{ cpu: number; traffic: number }> => {
      const before = readTrafficBytes(pid);
      const cpuMs = await measureCpuMs(pid, () => delay(durationMs));
      return { cpu: (cpuMs / durationMs) * 100, traffic: (readTrafficBytes(pid) - before) / durationMs };
    };
    // The joins cause full-size probes, and the agents are still warming up.
    await delay(durationMs);
    const probeCpu: Sample[] = [];
    const probeTraffic: Sample[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const [ours, reference] = await Promise.all([measure(at(pids, 0)), measure(at(pids, 1))]);
      probeCpu.push({ ours: ours.cpu, reference: reference.cpu });
      probeTraffic.push({ ours: ours.traffic, reference: reference.traffic });
    }
    return { probeCpu, probeTraffic };
  },
};

export const probeDetection: Measure = {
  maxRounds: 1,
  rows: [
    {
      id: 'probeDetection',
      what: 'Until a problem names a blocked port of 1 of 1,000 simulated nodes, which has just been probed',
      unit: 's',
      compare: 'ours',
      goal: 300,
    },
  ],
  run: async (context) => {
    const { request, fleet } = await startConnectedFleet(context, context.short ? 5 : 1_000);
    // The probes that follow the start of the server come before the rounds.
    await delay(context.short ? 0 : windowMs);
    await until(
      async () => (await sendFleetCommand<string>(fleet, 'block')) !== '',
      'a host was probed',
      120_000,
    );
    const startedAtMs = performance.now();
    await until(
      async () => {
        const { problems } = await request('{ problems { kind } }');
        return problems.some(({ kind }: { kind: string }) => kind === 'DATA_PATH_BLOCKED');
      },
      'the port is a problem',
      900_000,
      1_000,
    );
    return { probeDetection: [{ ours: (performance.now() - startedAtMs) / 1_000, reference: 0 }] };
  },
};
