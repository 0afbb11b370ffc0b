// What it costs the agent to tell how full its host is, with 20 running tasks, as often as while somebody looks.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { inactiveInfo, startEngineDouble } from '../../test/agent/fake-engine.ts';
import { startStandInServer } from '../../test/agent/fake-server.ts';
import { createHostRoot, gib } from '../../test/server/features/usage/host-root.ts';
import { until } from '../../test/support/until.ts';
import { cpuMsDuring, memoryOf } from '../cpu.ts';
import type { Context, Measure } from '../measure.ts';
import { alternate } from '../rounds.ts';

const built = fileURLToPath(new URL('../../dist/agent.cjs', import.meta.url));
const containers = 20;
const watchedMs = 2_000;
/** Never again after the first time. */
const never = 10 ** 9;

const run = async (context: Context) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-usage-'));
  const host = createHostRoot(2);
  await context.own(
    async () => [dir, host.path],
    (folders) => {
      for (const folder of folders) rmSync(folder, { recursive: true });
    },
  );
  const server = await context.own(
    () => startStandInServer(join(dir, 'server.sock')),
    (started) => started.close(),
  );
  const engine = await context.own(
    () => startEngineDouble(join(dir, 'engine.sock')),
    (started) => started.close(),
  );
  const ids = Array.from({ length: containers }, (_, index) => String(index).padStart(64, '0'));
  for (const id of ids) host.container(id, { used: gib, cache: gib });
  engine.answers['GET /info'] = { body: { ...inactiveInfo, DockerRootDir: '/var/lib/docker' } };
  engine.answers['GET /containers/json'] = {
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
  const lastMs = context.short ? 2_500 : 7_000;
  const measure = async (everyMs: number): Promise<{ cpu: number; memory: number }> => {
    server.mode.usageEveryMs = everyMs;
    const before = server.heardOf('usage').length;
    const agent: ChildProcess = spawn(process.execPath, [built], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    try {
      await until(() => server.heardOf('usage').length > before, 'the agent tells its usage', 20_000);
      const told = server.heardOf('usage').at(-1)?.input.tasks;
      if (!Array.isArray(told) || told.length !== containers) throw new Error('not all tasks were told');
      const pid = agent.pid ?? 0;
      const cpuMs = await cpuMsDuring(pid, () => delay(lastMs));
      return { cpu: (cpuMs / lastMs) * 100, memory: memoryOf(pid).pssKb };
    } finally {
      const ended = once(agent, 'exit');
      agent.kill('SIGKILL');
      await ended;
    }
  };
  const samples = await alternate(context.rounds, {
    ours: () => measure(watchedMs),
    reference: () => measure(never),
  });
  const pick = (field: 'cpu' | 'memory') =>
    samples.map(({ ours, reference }) => ({ ours: ours[field], reference: reference[field] }));
  return { agentUsageCpu: pick('cpu'), agentUsageMemory: pick('memory') };
};

export const agentUsage: Measure = {
  mostRounds: 3,
  rows: [
    {
      id: 'agentUsageCpu',
      what: 'CPU of an agent that tells the usage of its host and 20 tasks every 2 s, over one that does not',
      unit: '% of a core',
      compare: 'difference',
      goal: 0.5,
    },
    {
      id: 'agentUsageMemory',
      what: 'The same for its memory (PSS)',
      unit: 'kB',
      compare: 'difference',
      goal: 10_240,
      isInSameLine: true,
    },
  ],
  run,
};
