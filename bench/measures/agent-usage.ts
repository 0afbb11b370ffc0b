// Measures what it costs an agent to report the resource usage of its host and 20 running tasks, at the rate
// used while a client is watching.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createHostRoot, gib } from '../../lab/simulated/host-root.ts';
import { inactiveInfo, startFakeEngine } from '../../test/agent/fake-engine.ts';
import { startFakeServer } from '../../test/agent/fake-server.ts';
import { until } from '../../test/support/until.ts';
import { measureCpuMs, readMemoryUsage } from '../cpu.ts';
import type { Measure, MeasureContext } from '../measure.ts';
import { runAlternating } from '../rounds.ts';

const agentPath = fileURLToPath(new URL('../../dist/agent.cjs', import.meta.url));
const containerCount = 20;
const watchedIntervalMs = 2_000;
/** An interval so long that only the first report is sent. */
const neverMs = 10 ** 9;

const run = async (context: MeasureContext) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-usage-'));
  const host = createHostRoot(2);
  await context.manage(
    async () => [dir, host.path],
    (folders) => {
      for (const folder of folders) rmSync(folder, { recursive: true });
    },
  );
  const server = await context.manage(
    () => startFakeServer(join(dir, 'server.sock')),
    (started) => started.close(),
  );
  const engine = await context.manage(
    () => startFakeEngine(join(dir, 'engine.sock')),
    (started) => started.close(),
  );
  const ids = Array.from({ length: containerCount }, (_, index) => String(index).padStart(64, '0'));
  for (const id of ids) host.addContainer(id, { used: gib, cache: gib });
  engine.responses['GET /info'] = { body: { ...inactiveInfo, DockerRootDir: '/var/lib/docker' } };
  engine.responses['GET /containers/json'] = {
    body: ids.map((Id) => ({
      Id,
      Names: [`/${Id}`],
      Labels: {
        'com.docker.swarm.task.id': Id.slice(0, 25),
        'com.docker.swarm.service.id': 's'.repeat(25),
        'com.docker.swarm.service.name': 'web',
      },
    })),
  };
  const env = {
    SKEP_AGENT_SERVER: server.url,
    SKEP_AGENT_STATE: join(dir, 'state'),
    SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
    SKEP_AGENT_ENROLMENT: `skep_enr_e1.c2VjcmV0.${server.pin}`,
    SKEP_AGENT_HOST_ROOT: host.path,
  };
  const durationMs = context.short ? 2_500 : 7_000;
  const measure = async (intervalMs: number): Promise<{ cpu: number; memory: number }> => {
    server.mode.usageEveryMs = intervalMs;
    const previousReports = server.findReceived('usage').length;
    const agent: ChildProcess = spawn(process.execPath, [agentPath], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    try {
      await until(
        () => server.findReceived('usage').length > previousReports,
        'the agent tells its usage',
        20_000,
      );
      const reportedTasks = server.findReceived('usage').at(-1)?.input.tasks;
      if (!Array.isArray(reportedTasks) || reportedTasks.length !== containerCount)
        throw new Error('not all tasks were reported');
      const pid = agent.pid ?? 0;
      const cpuMs = await measureCpuMs(pid, () => delay(durationMs));
      return { cpu: (cpuMs / durationMs) * 100, memory: readMemoryUsage(pid).pssKb };
    } finally {
      const exited = once(agent, 'exit');
      agent.kill('SIGKILL');
      await exited;
    }
  };
  const samples = await runAlternating(context.rounds, {
    ours: () => measure(watchedIntervalMs),
    reference: () => measure(neverMs),
  });
  const pick = (field: 'cpu' | 'memory') =>
    samples.map(({ ours, reference }) => ({ ours: ours[field], reference: reference[field] }));
  return { agentUsageCpu: pick('cpu'), agentUsageMemory: pick('memory') };
};

export const agentUsage: Measure = {
  maxRounds: 3,
  rows: [
    {
      id: 'agentUsageCpu',
      what: 'Agent CPU while reporting the usage of its host and 20 tasks every 2 s, against an agent that does not',
      unit: '% of a core',
      compare: 'difference',
      goal: 0.5,
    },
    {
      id: 'agentUsageMemory',
      what: 'Agent memory (PSS) while reporting usage, against an agent that does not',
      unit: 'kB',
      compare: 'difference',
      goal: 10_240,
    },
  ],
  run,
};
