// Measures what the routine probes of the overlay network cost an agent, and how soon they find a blocked port.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { capabilities } from '../../protocol/capabilities.ts';
import type { HostReport } from '../../protocol/report.ts';
import { dataPathCommands } from '../../server/hosts/preflight/check-data-paths.ts';
import { at } from '../../test/support/at.ts';
import { seedFleet, serializeFleetHost } from '../../test/support/fleet.ts';
import { until } from '../../test/support/until.ts';
import { measureCpuMs } from '../cpu.ts';
import { sendFleetCommand } from '../fleet-server.ts';
import type { Measure, Sample } from '../measure.ts';
import { startPeer } from '../peer.ts';
import { startBenchServer } from '../server.ts';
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

const allowProbes = (report: HostReport): object => ({
  ...report,
  allow: dataPathCommands,
  capabilities: [capabilities.routineProbes],
  swarm: { ...report.swarm, nodeAddress: report.addresses[0]?.address },
  overlay: { mtu: 1_500 },
});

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
    const { system, request } = await startBenchServer(context, { nodes: context.short ? 5 : 1_000 });
    const { server, dir } = system;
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
