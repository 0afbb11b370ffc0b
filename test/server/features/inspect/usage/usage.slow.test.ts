// The resource usage of hosts, tasks and services, from kernel files to GraphQL and /metrics.
import { createHash } from 'node:crypto';
import { rmSync, statfsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createHostRoot, gib, type HostRoot } from '../../../../../lab/simulated/host-root.ts';
import { at } from '../../../../support/at.ts';
import { scrape } from '../../../../support/metrics.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const hostFields =
  'cpuPercent memoryUsedBytes memoryTotalBytes diskUsedBytes diskTotalBytes inodesUsed inodesTotal receivedBytesPerSecond sentBytesPerSecond';

describe('usage on simulated engines', () => {
  const roots: HostRoot[] = [createHostRoot(1), createHostRoot(2, 'system.slice')];
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      hosts: 3,
      env: { SKEP_WEBHOOK_GRACE_SECONDS: '0.5' },
      // The third agent finds no files of its host’s kernel.
      agentEnv: ({ index }) => ({ SKEP_AGENT_HOST_ROOT: roots[index - 1]?.path ?? '/nowhere' }),
    });
    cluster = await system.formSwarm();
  });
  afterAll(async () => {
    await system.stop();
    for (const { path } of roots) rmSync(path, { recursive: true });
  });

  const usageOf = async (index: number): Promise<Record<string, number | null> | null> => {
    const { host } = await system.graphql(`query($id: ID!) { host(id: $id) { usage { ${hostFields} } } }`, {
      id: system.members[index]?.hostId,
    });
    return host.usage;
  };

  it('reports CPU, memory, disk and network of a host', async () => {
    const observed = await until(async () => {
      roots[0]?.advance(10, { busyPercent: 25, receivedBytes: 50_000 });
      const usage = await usageOf(0);
      return usage?.cpuPercent ? usage : undefined;
    }, 'the host has reported its CPU');
    expect(observed.cpuPercent).toBeCloseTo(25);
    expect(observed).toMatchObject({
      memoryUsedBytes: 2 * gib,
      memoryTotalBytes: 8 * gib,
      // Of the network card alone: neither loopback nor containers.
      receivedBytesPerSecond: 5_000,
      sentBytesPerSecond: 2_500,
    });
    const disk = statfsSync(join(roots[0]?.path ?? '', 'var/lib/docker'));
    expect(observed.diskTotalBytes).toBeGreaterThan(0);
    expect(observed.diskTotalBytes).toBeLessThanOrEqual(disk.blocks * disk.bsize);
    expect(observed.inodesTotal).toBe(disk.files === 0 ? null : disk.files);
  });

  it('reports null, never 0, for what an agent cannot know', async () => {
    const observed = await until(() => usageOf(2), 'the third host has reported something');
    expect(Object.values(observed)).toEqual(Object.values(observed).map(() => null));
  });

  it('reports CPU and memory of tasks and of their service, with both cgroup versions', async () => {
    const manager = system.members[0]?.host;
    if (!manager) throw new Error('no manager');
    const service = await createService(manager, { name: 'web', replicas: 3 });
    const tasks = await until(async () => {
      const all = await listTasks(manager);
      return all.filter(({ Status }) => Status.State === 'running').length === 3 ? all : undefined;
    }, 'three tasks run');
    const { nodes } = await system.graphql('{ nodes { edges { node { id host { id } } } } }');
    const rootOf = (nodeId: string | undefined): HostRoot | undefined => {
      const found = nodes.edges.find(({ node }: { node: { id: string } }) => node.id === nodeId);
      return roots[system.members.findIndex(({ hostId }) => hostId === found?.node.host.id)];
    };
    // As the simulated engine names them.
    const containerOf = (task: string): string => createHash('sha256').update(task).digest('hex');
    for (const { ID, NodeID } of tasks)
      rootOf(NodeID)?.addContainer(containerOf(ID), { used: gib / 4, cache: gib, limit: 2 * gib });
    const usage = 'usage { cpuPercent memoryUsedBytes memoryLimitBytes }';
    const observed = await until(async () => {
      for (const { ID, NodeID } of tasks) rootOf(NodeID)?.advance(10, { tasks: { [containerOf(ID)]: 150 } });
      const { service: web } = await system.graphql(
        `query($cluster: ID!, $id: ID!) { service(cluster: $cluster, id: $id) { ${usage.replace('{', '{ tasks')} tasks { id ${usage} } usageHistory { memoryUsedBytes } } }`,
        { cluster, id: service },
      );
      return web.usage?.cpuPercent > 290 ? web : undefined;
    }, 'two of three tasks have reported their CPU');
    const own = { cpuPercent: expect.closeTo(150), memoryUsedBytes: gib / 4, memoryLimitBytes: 2 * gib };
    expect(observed.tasks.filter(({ usage: known }: { usage: unknown }) => known)).toMatchObject([
      { usage: own },
      { usage: own },
    ]);
    expect(observed.usage).toEqual({
      tasks: 2,
      cpuPercent: expect.closeTo(300),
      memoryUsedBytes: gib / 2,
      memoryLimitBytes: 4 * gib,
    });
  });

  it('reports the same in /metrics, and omits unknown values', async () => {
    const metrics = await scrape(system.server.url, system.server.adminKey);
    const labels = (index: number) => ({ cluster, host: system.members[index]?.hostId ?? '' });
    expect(metrics.value('skep_host_memory_used_bytes', labels(0))).toBe(2 * gib);
    expect(metrics.filter('skep_host_memory_used_bytes', labels(2))).toEqual([]);
    expect(metrics.value('skep_service_memory_used_bytes', { cluster, name: 'web' })).toBe(gib / 2);
  });

  // https://github.com/moby/moby/issues/37809
  it('lists tasks that docker pause froze as a problem, although the managers report them as running', async () => {
    for (const root of roots) root.freeze();
    const paused = await until(async () => {
      const { problems } = await system.graphql('{ problems { kind what nextStep { command } } }');
      const found = problems.filter(({ kind }: { kind: string }) => kind === 'TASK_PAUSED');
      return found.length === 2 ? found : undefined;
    }, 'both are listed');
    expect(paused[0].what).toMatch(/^a task of web is paused on /);
    expect(paused[0].nextStep.command).toMatch(
      /^docker unpause \$\(docker ps -q --filter label=com\.docker\.swarm\.task\.id=\w+\)$/,
    );
  });

  it('skep node top and skep service top show it, the fullest first and the unknown last', async () => {
    const skep = createAdminCli(system);
    const name = (index: number): string => system.members[index]?.host.hostname ?? '';
    const nodes = await skep('node top --sort memory');
    expect(nodes).toMatchObject({ code: 0, err: '' });
    const lines = nodes.out.trimEnd().split('\n');
    expect(lines[0]).toMatch(/^HOSTNAME +CPU % +MEMORY +MEMORY % +DISK/);
    expect(lines[1]).toMatch(/ 2 GiB \/ 8 GiB +25.0% /);
    expect(lines[3]).toMatch(new RegExp(`^${name(2)}( +-){7}$`));
    const { out } = await skep('service top --no-stream --format json');
    expect(JSON.parse(out)).toMatchObject([{ name: 'web', usage: { tasks: 2, memoryUsedBytes: gib / 2 } }]);
    expect((await skep('service top web')).out).toMatch(/^web\.\d +\S+ +\S+ +256 MiB \/ 2 GiB +12.5%$/m);
    expect(await skep('service top nosuch')).toMatchObject({ code: 1 });
  });

  it('lists a disk that the agent cannot read as a problem', async () => {
    // A link to itself fails for root as well, which missing permissions do not.
    const folder = join(roots[1]?.path ?? '', 'var/lib/docker');
    rmSync(folder, { recursive: true });
    symlinkSync(folder, folder);
    const listed = await until(async () => {
      // Agents report more often while someone looks.
      await usageOf(1);
      const { problems } = await system.graphql('{ problems { kind cause subject { id } } }');
      const found = problems.filter(({ kind }: { kind: string }) => kind === 'DISK_UNREADABLE');
      return found.length > 0 ? found : undefined;
    }, 'it is listed');
    expect(listed).toMatchObject([
      {
        subject: { id: system.members[1]?.hostId },
        cause: expect.stringContaining('/var/lib/docker (ELOOP)'),
      },
    ]);
  });

  it('reports neither the figures nor the tasks of a machine that is off as current', async () => {
    const { host, agent, hostId } = at(system.members, 1);
    await createService(at(system.members, 0).host, { name: 'monitor', mode: { Global: {} } });
    const printTasks = async (): Promise<string> => (await createAdminCli(system)('service ps monitor')).out;
    await until(async () => (await printTasks()).match(/Running \d/g)?.length === 3, 'its tasks run');
    await system.withFrozenClock(async () => {
      await until(() => usageOf(1), 'its usage is current');
      await agent.stop();
      await until(
        async () =>
          (await system.graphql(`{ host(id: "${hostId}") { status } }`)).host.status === 'DISCONNECTED',
        'its agent is gone',
      );
      expect(await usageOf(1)).toBeNull();
    });
    await host.powerOff();
    const notKnown = new RegExp(`${host.hostname} .*Not known since [\\d: -]+ UTC`);
    await until(async () => notKnown.test(await printTasks()), 'its task is not known');
    expect((await printTasks()).match(/Running \d/g)).toHaveLength(2);
  });
});
