// Compares the usage that Skep reports with /proc and `docker stats` at the same moment.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

/** GET /containers/{id}/stats, as far as docker computes with it. */
type Stats = {
  cpu_stats: { cpu_usage: { total_usage: number }; system_cpu_usage: number; online_cpus: number };
  memory_stats: { usage: number; limit: number; stats: Record<string, number> };
};

describe.skipIf(engines.kind !== 'real')(`usage on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;
  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1, processes: 'all' });
    await at(system.members, 0).host.importImage?.();
    cluster = await system.formSwarm();
  }, 240_000);
  afterAll(() => system?.stop());

  it('agrees with /proc, df and docker stats', async () => {
    const { host, hostId } = at(system.members, 0);
    const id = await createService(host, {
      name: 'busy',
      command: ['sh', '-c', 'head -c 50000000 /dev/zero > /dev/shm/half; while :; do sleep 0.01; done'],
      template: { Resources: { Limits: { MemoryBytes: 256 * 1024 ** 2 } } },
    });
    const readUsage = () =>
      system.graphql(
        `query($host: ID!, $cluster: ID!, $id: ID!) {
          host(id: $host) { usage { cpuPercent memoryUsedBytes memoryTotalBytes diskUsedBytes diskTotalBytes receivedBytesPerSecond } }
          service(cluster: $cluster, id: $id) { usage { cpuPercent memoryUsedBytes memoryLimitBytes } }
        }`,
        { host: hostId, cluster, id },
      );
    await until(
      async () => (await readUsage()).service.usage?.cpuPercent > 0,
      'the task has reported its CPU',
      60_000,
    );
    const [{ Id }] = await callDocker<[{ Id: string }]>(host, 'GET', '/containers/json');
    const stats = (): Promise<Stats> =>
      callDocker<Stats>(host, 'GET', `/containers/${Id}/stats?stream=false&one-shot=true`);
    const before = await stats();
    // Two more messages of the agent, whose readings are 2 seconds apart.
    const first = (await readUsage()).service.usage.cpuPercent;
    const observed = await until(
      async () => {
        const next = await readUsage();
        return next.service.usage.cpuPercent === first ? undefined : next;
      },
      'the agent has reported it again',
      30_000,
    );
    const after = await stats();
    const cpu =
      ((after.cpu_stats.cpu_usage.total_usage - before.cpu_stats.cpu_usage.total_usage) /
        (after.cpu_stats.system_cpu_usage - before.cpu_stats.system_cpu_usage)) *
      after.cpu_stats.online_cpus *
      100;
    const { usage, limit, stats: memoryStats } = after.memory_stats;
    const memory = usage - (memoryStats.total_inactive_file ?? memoryStats.inactive_file ?? 0);
    const reportedUsage = observed.service.usage;
    expect(Math.abs(reportedUsage.cpuPercent - cpu)).toBeLessThan(Math.max(5, cpu));
    expect(Math.abs(reportedUsage.memoryUsedBytes - memory)).toBeLessThan(memory / 10);
    expect(reportedUsage.memoryUsedBytes).toBeGreaterThan(50_000_000);
    expect(reportedUsage.memoryLimitBytes).toBe(limit);

    const numberIn = async (command: string): Promise<number> =>
      Number(await host.exec?.(['sh', '-c', command]));
    const own = observed.host.usage;
    expect(own.memoryTotalBytes).toBe(
      (await numberIn("awk '/^MemTotal/ { print $2 }' /proc/meminfo")) * 1024,
    );
    const used = await numberIn("df -B1 /var/lib/docker | awk 'NR==2 { print $3 }'");
    const free = await numberIn("df -B1 /var/lib/docker | awk 'NR==2 { print $4 }'");
    expect(Math.abs(own.diskUsedBytes - used)).toBeLessThan(2 ** 30);
    expect(Math.abs(own.diskTotalBytes - used - free)).toBeLessThan(2 ** 30);
    expect(own.cpuPercent).toBeGreaterThan(0);
    expect(own.cpuPercent).toBeLessThanOrEqual(100);
    expect(own.receivedBytesPerSecond).not.toBeNull();
  });

  it('prunes what nothing needs, and neither the images of services nor volumes', async () => {
    const { host } = at(system.members, 0);
    const skep = createAdminCli(system);
    const post = <T>(path: string, body?: object): Promise<T> => callDocker<T>(host, 'POST', path, body);
    await post('/containers/create?name=left', { Image: 'bb:1', Cmd: ['true'] });
    for (const [index, repo] of ['old', 'kept', ''].entries())
      await post(`/commit?container=left&repo=${repo}&tag=${repo && 1}`, { Labels: { n: String(index) } });
    for (const Name of ['data', 'old-data']) await post('/volumes/create', { Name });
    await createService(host, { name: 'asleep', replicas: 0, container: { Image: 'kept:1' } });
    const names = async (): Promise<string[]> =>
      (await callDocker<{ RepoTags: string[] | null }[]>(host, 'GET', '/images/json')).flatMap(
        ({ RepoTags }) => RepoTags ?? ['<none>'],
      );

    const disk = await skep(`host df ${host.hostname}`);
    expect(disk).toMatchObject({ code: 0, out: expect.stringMatching(/^Local Volumes +2 +0 /m) });
    const preview = await skep(`host prune ${host.hostname} --all --volumes old-data --dry-run`);
    expect(preview.err).toContain('1 stopped container: left');
    expect(preview.err).toContain('Unused volumes stay: data');
    const done = await skep(`host prune ${host.hostname} --all --volumes old-data --force`);
    expect(done).toMatchObject({ code: 0, err: expect.stringMatching(/^\S+: removed [^\n]+\n$/) });
    expect((await names()).toSorted()).toEqual(['bb:1', 'kept:1']);
    const { Volumes } = await callDocker<{ Volumes: { Name: string }[] }>(host, 'GET', '/volumes');
    expect(Volumes.map(({ Name }) => Name)).toEqual(['data']);
  });

  it('keeps a volume that was created again after the dry run', async () => {
    const { host, hostId } = at(system.members, 0);
    const perform = createPerform(system.server.url, system.server.adminKey);
    const input = { hosts: [hostId], volumes: ['export'] };
    const create = async () =>
      (await callDocker<{ CreatedAt: string }>(host, 'POST', '/volumes/create', { Name: 'export' }))
        .CreatedAt;
    const preview = async () =>
      (
        await system.graphql(
          'mutation($input: PruneHostsInput!) { pruneHosts(input: $input) { hosts { itemIds } } }',
          { input: { ...input, onlyItems: [], dryRun: true } },
        )
      ).pruneHosts.hosts[0].itemIds;
    const createdAt = await create();
    const outdated = await preview();
    // The engine reports whole seconds.
    await until(async () => {
      await callDocker(host, 'DELETE', '/volumes/export');
      return (await create()) !== createdAt;
    }, 'the volume is a later one');
    expect(await perform('pruneHosts', { ...input, onlyItems: outdated })).toMatchObject({
      state: 'REFUSED',
    });
    expect(await callDocker(host, 'GET', '/volumes/export')).toMatchObject({ Name: 'export' });
    expect(await perform('pruneHosts', { ...input, onlyItems: await preview() })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await expect(callDocker(host, 'GET', '/volumes/export')).rejects.toThrow(/: 404 /);
  });
});
