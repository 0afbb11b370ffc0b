// Pruning removes what a dry run lists, and nothing that a service, the task history or Skep needs.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { runInTerminal } from '../../../../support/terminal.ts';
import { until } from '../../../../support/until.ts';

const digest = `sha256:${'a'.repeat(64)}`;

describe('host prune, on simulated engines', () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let cluster: string;
  let service: string;
  const hostId = (index: number): string => at(system.members, index).hostId;
  const names = async (index: number): Promise<string[]> =>
    (
      await callDocker<{ RepoTags: string[]; RepoDigests: string[] }[]>(
        at(system.members, index).host,
        'GET',
        '/images/json',
      )
    ).flatMap(({ RepoTags, RepoDigests }) => [...RepoTags, ...RepoDigests]);

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 8 },
      agentEnv: ({ index }) => (index === 3 ? { SKEP_AGENT_ALLOW: 'reads,membership' } : {}),
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    cluster = await system.formSwarm();
    service = await createService(at(system.members, 0).host, {
      name: 'shop',
      replicas: 3,
      container: { Image: 'shop:1' },
    });
    // Its previous version is what a rollback needs.
    await perform('updateService', { cluster, service, image: `registry.example/shop:2@${digest}` });
    const { disk } = at(system.machines.world?.engines() ?? [], 1);
    const image = (id: string, tags: string[], digests: string[] = []) =>
      disk.images.set(`sha256:${id.repeat(64)}`, { tags, digests, bytes: 2 ** 20 });
    // Pulled by its digest: without a tag, and so removed by `docker image prune`.
    image('1', [], [`registry.example/shop@${digest}`]);
    image('2', [], [`registry.example/shop@sha256:${'b'.repeat(64)}`]);
    image('3', ['old:1', 'old:latest']);
    image('6', ['shop:1']);
    image('4', ['skep-agent:latest']);
    image('5', []);
    disk.volumes.set('data', { bytes: 5 * 2 ** 20 }).set('old-data', { bytes: 2 ** 20 });
    disk.cacheBytes = 2 ** 21;
  });
  afterAll(() => system?.stop());

  it('takes --volumes more than once without a warning about that', async () => {
    const { hostname } = at(system.members, 1).host;
    const { code, err } = await skep(`host prune ${hostname} --volumes data --volumes old-data --dry-run`);
    expect({ code, err }).toEqual({ code: 0, err: expect.not.stringContaining('takes one value') });
  });

  it('previews what would be removed, and changes nothing', async () => {
    const before = await names(1);
    const { code, err, out } = await skep(
      `host prune ${at(system.members, 1).host.hostname} --all --dry-run`,
    );
    expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining('frees about 5 MiB') });
    expect(err).toContain('3 images: registry.example/shop@sha256:bbbb');
    expect(err).toContain('old:1 and old:latest (1 MiB)');
    expect(err).toContain('Unused volumes stay: data, old-data.');
    expect(out).toContain('Nothing was changed');
    expect(await names(1)).toEqual(before);
    // Nobody can be asked.
    expect(await skep(`host prune ${at(system.members, 1).host.hostname}`)).toMatchObject({
      code: 2,
      err: expect.stringContaining('--force'),
    });
  });

  it('removes images without a tag, build cache and the volume that was named', async () => {
    const { payload, ...operation } = await perform('pruneHosts', {
      hosts: [hostId(1)],
      volumes: ['old-data'],
    });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(payload.hosts).toMatchObject([
      { volumes: ['old-data'], unusedVolumes: ['data'], buildCacheBytes: 2 ** 21 },
    ]);
    expect(await names(1)).toEqual([
      'bb:1',
      `registry.example/shop@${digest}`,
      'old:1',
      'old:latest',
      'shop:1',
      'skep-agent:latest',
    ]);
    const disk = await skep(`host df ${at(system.members, 1).host.hostname}`);
    expect(disk.out).toMatch(/^Local Volumes +1 +0 +5 MiB +5 MiB$/m);
    expect(disk.out).toMatch(/^data +5 MiB +no$/m);
  });

  it('with --all removes unused images with a tag too, but those of services and of Skep stay', async () => {
    expect(await skep(`host prune ${at(system.members, 1).host.hostname} --all --force`)).toMatchObject({
      code: 0,
      out: `${at(system.members, 1).host.hostname}\n`,
      err: expect.stringMatching(/^\S+: removed \d+ images? \(images and cache: about [^\n]+\)\n$/),
    });
    expect(await names(1)).toEqual(
      expect.arrayContaining([`registry.example/shop@${digest}`, 'skep-agent:latest']),
    );
    expect(await names(1)).not.toContain('old:1');
    expect(await names(1)).toContain('shop:1');
  });

  it('removes old images of services as the containerd image store lists them', async () => {
    const { disk } = at(system.machines.world?.engines() ?? [], 1);
    const [old, bare] = [`sha256:${'c'.repeat(64)}`, `sha256:${'d'.repeat(64)}`];
    disk.images.set(old, { tags: [`shop:0@${old}`], digests: [], bytes: 1 });
    disk.images.set(bare, { tags: [], digests: [bare], bytes: 1 });
    disk.images.set(digest, { tags: [`registry.example/shop:2@${digest}`], digests: [], bytes: 1 });
    expect(await perform('pruneHosts', { hosts: [hostId(1)] })).toMatchObject({ state: 'SUCCEEDED' });
    expect([old, bare, digest].filter((id) => disk.images.has(id))).toEqual([digest]);
  });

  it('with onlyItems removes nothing that the dry run did not list', async () => {
    const { disk } = at(system.machines.world?.engines() ?? [], 0);
    const addImage = (id: string, tags: string[]) =>
      disk.images.set(`sha256:${id.repeat(64)}`, { tags, digests: [], bytes: 1 });
    addImage('7', ['listed:1']);
    addImage('8', ['tagged-again:1']);
    disk.volumes.set('dump', { bytes: 1 });
    disk.cacheBytes = 0;
    const input = { hosts: [hostId(0)], allImages: true };
    const { pruneHosts } = await system.graphql(
      'mutation($hosts: [ID!]!) { pruneHosts(input: { hosts: $hosts, allImages: true, dryRun: true }) { hosts { itemIds } } }',
      { hosts: input.hosts },
    );
    addImage('8', ['tagged-again:1', 'precious:1']);
    addImage('9', ['fresh:1']);
    disk.cacheBytes = 2 ** 20;
    const before = await names(0);
    expect(await perform('pruneHosts', { ...input, volumes: ['dump'], onlyItems: [] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect([await names(0), disk.volumes.has('dump')]).toEqual([before, false]);
    await perform('pruneHosts', { ...input, onlyItems: pruneHosts.hosts[0].itemIds });
    const after = await names(0);
    expect(after).toEqual(expect.arrayContaining(['tagged-again:1', 'precious:1', 'fresh:1']));
    expect([after.includes('listed:1'), disk.cacheBytes]).toEqual([false, 2 ** 20]);
  });

  it('after a confirmation in a terminal removes only what the question listed', async () => {
    const { disk } = at(system.machines.world?.engines() ?? [], 0);
    const addImage = (id: string, tag: string) =>
      disk.images.set(`sha256:${id.repeat(64)}`, { tags: [tag], digests: [], bytes: 1 });
    addImage('e', 'confirmed:1');
    addImage('d', 'retagged:1');
    const terminal = runInTerminal(skep, `host prune ${hostId(0)} --all`, [120, 24]);
    await until(() => terminal.output().includes('Remove this?'), 'it asks');
    expect(terminal.output()).toContain('confirmed:1');
    addImage('f', 'later:1');
    addImage('d', 'retagged:2');
    terminal.type('y\r');
    expect(await terminal.exitCode).toBe(0);
    expect(await names(0)).toContain('later:1');
    expect(await names(0)).not.toContain('confirmed:1');
    expect(terminal.output()).toContain('skipped image retagged:1');
  });

  it('keeps a volume that was created again, or became unused on another host, after the dry run', async () => {
    const [first, second] = [0, 1].map(
      (index) => at(system.machines.world?.engines() ?? [], index).disk.volumes,
    );
    const input = { hosts: [hostId(0), hostId(1)], volumes: ['export'] };
    const preview = async () => {
      const { pruneHosts } = await system.graphql(
        'mutation($input: PruneHostsInput!) { pruneHosts(input: $input) { hosts { itemIds } } }',
        { input: { ...input, onlyItems: [], dryRun: true } },
      );
      return pruneHosts.hosts.flatMap(({ itemIds }: { itemIds: string[] }) => itemIds);
    };
    const create = (volumes: typeof first, day: number) =>
      volumes?.set('export', { bytes: 1, createdAt: `2026-01-0${day}T00:00:00Z` });
    const exists = () => [first?.has('export'), second?.has('export')];

    create(first, 1);
    const outdated = await preview();
    create(first, 2);
    expect((await perform('pruneHosts', { ...input, onlyItems: outdated })).failure).toMatchObject({
      code: 'NOT_FOUND',
      message: 'volume export was created or changed after the preview',
    });
    expect(exists()).toEqual([true, false]);

    const onlyFirst = await preview();
    create(second, 3);
    expect(await perform('pruneHosts', { ...input, onlyItems: onlyFirst })).toMatchObject({ warnings: [] });
    expect(exists()).toEqual([false, true]);

    create(first, 4);
    const both = await preview();
    create(second, 5);
    expect(await perform('pruneHosts', { ...input, onlyItems: both })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'ITEMS_SKIPPED', message: expect.stringContaining('skipped 1 of') }],
    });
    expect(exists()).toEqual([false, true]);
  });

  it('keeps containers in the history of tasks', async () => {
    const { host } = at(system.members, 0);
    const ended = async (): Promise<string[]> =>
      (await callDocker<{ Id: string; State: string }[]>(host, 'GET', '/containers/json?all=true'))
        .filter(({ State }) => State === 'exited')
        .map(({ Id }) => Id);
    const ofShop = async (state: string) =>
      (await listTasks(host)).filter(({ Status }) => Status.State === state).length;
    await until(async () => (await ofShop('running')) === 3, 'the tasks run');
    await perform('updateService', { cluster, service, forceUpdate: true });
    await until(async () => (await ofShop('shutdown')) >= 6, 'they were replaced');
    const before = await ended();
    expect(before).not.toEqual([]);
    expect(await perform('pruneHosts', { hosts: [hostId(0)] })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await ended()).toEqual(expect.arrayContaining(before));
  });

  it('refuses an unknown volume, an unknown host, and an agent that does not allow it', async () => {
    const refused = async (input: Record<string, unknown>) => (await perform('pruneHosts', input)).failure;
    expect(await refused({ hosts: [hostId(1)], volumes: ['nosuch'] })).toMatchObject({ code: 'NOT_FOUND' });
    expect(await refused({ hosts: ['nosuch'] })).toMatchObject({ code: 'NOT_FOUND' });
    expect(await refused({ hosts: [hostId(2)] })).toMatchObject({
      code: 'NOT_ALLOWED',
      hint: expect.stringContaining('SKEP_AGENT_ALLOW=reads,membership,disk in /etc/skep/agent.env'),
    });
    await at(system.members, 1).agent.stop();
    await until(
      async () => (await refused({ hosts: [hostId(1)] }))?.code === 'HOST_OFFLINE',
      'the agent is gone',
    );
  });
});
