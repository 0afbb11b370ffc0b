// Starts a swarm of two hosts whose agents reach the server over TLS, and measures the moves of services on it.
import { readFileSync, writeFileSync } from 'node:fs';
import type { EngineKind } from '../lab/machines.ts';
import { startAgent, startServer } from '../lab/processes.ts';
import { at } from '../test/support/at.ts';
import { startSystem } from '../test/support/system.ts';
import { startVolumeService } from '../test/support/volume-service.ts';
import { readMemoryUsage, readPeakMemoryMb } from './cpu.ts';
import type { MeasureContext } from './measure.ts';
import { startPeer } from './peer.ts';

/** @param roundTripMs between each agent and the server. */
export const startVolumeLab = async (context: MeasureContext, engines: EngineKind, roundTripMs = 0) => {
  // This process and its peers accept the server's own certificate.
  await context.manage(
    async () => Object.assign(process.env, { NODE_TLS_REJECT_UNAUTHORIZED: '0' }),
    () => void delete process.env.NODE_TLS_REJECT_UNAUTHORIZED,
  );
  const launch: typeof startServer = async (options) => {
    const server = await startServer({ ...options, env: { ...options.env, SKEP_TLS: 'self-signed' } });
    const port = Number(new URL(server.url).port);
    const agentPort =
      roundTripMs > 0 ? (await startPeer(context, 'delay-relay', { port, roundTripMs })).port : port;
    return {
      ...server,
      url: server.url.replace('http:', 'https:'),
      agentUrl: `wss://127.0.0.1:${agentPort}/agent`,
    };
  };
  // The agents stay outside the networks of their hosts, from which the server's port cannot be reached.
  const launchAgent: typeof startAgent = (options) =>
    startAgent({ ...options, host: { ...options.host, netns: undefined } });
  const agentEnv = () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' });
  const system = await context.manage(
    () =>
      startSystem({ engines, hosts: 2, processes: 'all', syncClocks: false, launch, launchAgent, agentEnv }),
    (started) => started.stop(),
  );
  await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  const cluster = await system.formSwarm();
  const [source, target] = [at(system.members, 0), at(system.members, 1)];
  const processes = { server: system.server, source: source.agent, target: target.agent };

  return {
    server: { ...system.server, pid: system.server.pid() },
    source: source.host,
    target: target.host,
    startService: (name: string) => startVolumeService(system, { name, cluster, source, target }),
    countDisconnects: (): number =>
      readFileSync(system.server.logPath, 'utf8').match(/"agents? gone"/g)?.length ?? 0,
    /** @returns a function that returns the largest growth of the server or an agent since then, in MB. */
    watchMemory: (): (() => number) => {
      const baselines = Object.entries(processes).map(([name, { pid }]) => {
        // This resets the peak to the current size.
        writeFileSync(`/proc/${pid()}/clear_refs`, '5');
        return { name, pid: pid(), mb: readMemoryUsage(pid()).rssKb / 1_024 };
      });
      return () => {
        const growths = baselines.map(({ name, pid, mb }) => ({ name, mb: readPeakMemoryMb(pid) - mb }));
        context.log(`memory: ${growths.map(({ name, mb }) => `${name} +${mb.toFixed(0)} MB`).join(', ')}`);
        return Math.max(...growths.map(({ mb }) => mb));
      };
    },
  };
};
