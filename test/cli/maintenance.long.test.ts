// Tests `skep maintenance`: refusals, start, continue, pause, resume and completion.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type HookServer, startHookServer } from '../server/features/machines/maintenance/hook-server.ts';
import { createPerform } from '../support/perform.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe('skep maintenance, on SIMULATED engines', () => {
  let system: System;
  let hook: HookServer;
  let skep: CliRunner;
  let viewer: { env: NodeJS.ProcessEnv };
  let [manager, second, third] = ['', '', ''];

  const type = async (line: string, options: Parameters<CliRunner>[1] = {}): Promise<string> => {
    const { code, out, err } = await skep(line, options);
    expect({ line, code, err: code === 0 ? '' : err }).toEqual({ line, code: 0, err: '' });
    return out;
  };
  const availability = async (): Promise<Record<string, string>> => {
    const { nodes } = await system.graphql('{ nodes { edges { node { hostname availability } } } }');
    return Object.fromEntries(nodes.edges.map(({ node }: any) => [node.hostname, node.availability]));
  };
  const open = async (): Promise<string[]> => {
    const { operations } = await system.graphql(
      '{ operations(filter: { action: "rollMaintenance", open: true }) { edges { node { id } } } }',
    );
    return operations.edges.map(({ node }: any) => node.id);
  };
  const waiting = (): Promise<string> =>
    until(async () => (await type('maintenance show -q')).trim() || undefined, 'a node waits');
  const idOf = async (node: string): Promise<string> => JSON.parse(await type(`node inspect ${node}`))[0].ID;
  const begin = async (line: string): Promise<string> => {
    const { code, err } = await skep(`maintenance roll ${line} --no-wait`);
    expect(code, err).toBe(4);
    return /skep op wait (\S+);/.exec(err)?.[1] ?? '';
  };

  beforeAll(async () => {
    hook = await startHookServer();
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      env: { SKEP_MAINTENANCE_HOOKS: `reboot=${hook.url}?token=not-for-records` },
    });
    await system.formSwarm();
    skep = createAdminCli(system);
    [manager, second, third] = system.members.map(({ host }) => host.hostname) as [string, string, string];
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('createApiKey', { name: 'looks', role: 'VIEWER' });
    viewer = { env: { SKEP_KEY: payload.key } };
  });
  afterAll(async () => {
    await system?.stop();
    await hook?.stop();
  });

  it('2: contradictory or missing arguments', async () => {
    for (const line of [
      'roll',
      `roll ${second} --all`,
      'roll --all --role worker',
      'roll --role leader',
      `roll ${second} --max-unavailable 0`,
      `roll ${second} --max-unavailable 101`,
      `roll ${second} --proceed hook`,
      `roll ${second} --proceed restart --hook reboot`,
      `roll ${second} --proceed soon`,
      `roll ${second} --override no-fault-tolerance`,
    ])
      expect({ line, ...(await skep(`maintenance ${line}`)) }).toMatchObject({ line, code: 2, out: '' });
    expect(await open()).toEqual([]);
  });

  it('1: no maintenance, and no such node; 5: a viewer; 3: refused', async () => {
    for (const word of ['show', 'proceed', 'pause', 'resume', 'roll nosuch', 'roll --label no=such'])
      expect({ word, ...(await skep(`maintenance ${word}`)) }).toMatchObject({ word, code: 1, out: '' });
    for (const word of [`roll ${second}`, 'hooks'])
      expect(await skep(`maintenance ${word}`, viewer)).toMatchObject({ code: 5, out: '' });
    const { code, err } = await skep(`maintenance roll ${manager} --reason 'kernel update'`);
    expect(code).toBe(3);
    expect(err).toContain('WOULD_LOSE_QUORUM');
    expect(new Set(Object.values(await availability()))).toEqual(new Set(['ACTIVE']));
  });

  it('a dry run starts nothing', async () => {
    expect(await type('maintenance roll --role worker --dry-run')).toContain(
      'Dry run: skep maintenance roll',
    );
    expect(await open()).toEqual([]);
  });

  it('processes one node at a time, each when it is released, and the wait ends with the maintenance', async () => {
    const child = skep.start(`maintenance roll --role worker --reason 'kernel update'`);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => {
        output += text;
      });
    const ended = new Promise((resolve) => child.once('close', resolve));
    await until(() => output.includes('0 of 2 nodes, RUNNING'), 'its progress is reported');
    const one = await waiting();
    const page = await type('maintenance show');
    expect(page).toContain('Reason:\t\tkernel update\n');
    expect(page).toMatch(/^NODE ID +NODE +STATE +PHASE +RETURNS TO +ENGINE +NOW$/m);
    expect(page).toMatch(
      new RegExp(`^${one} +\\S+ +Running +Go ahead +Active +[\\d.]+\\S* +\\S+ is drained; `, 'm'),
    );
    expect(page).toContain('Nodes are waiting for your go-ahead: skep maintenance proceed --operation ');
    expect(JSON.parse(await type('maintenance show --format json')).maintenance).toMatchObject({
      maxUnavailable: 1,
      nodes: [{ id: one, phase: 'GO_AHEAD', wentOn: null }],
    });
    const [first, other] = (await idOf(second)) === one ? [second, third] : [third, second];
    expect((await availability())[first]).toBe('DRAIN');
    // Nothing is let go on before it is drained.
    const early = await skep(`maintenance proceed ${other}`);
    expect(early).toMatchObject({ code: 3, out: '' });
    expect(early.err).toContain('NOT_WAITING');
    expect(await skep(`maintenance proceed ${first}`, viewer)).toMatchObject({ code: 5 });
    expect(await type(`maintenance proceed ${first} --reason patched`)).toBe(`${first}\n`);
    await until(async () => (await waiting()) !== one, 'the other waits');
    expect(await type('maintenance proceed')).toBe(`${other}\n`);
    expect(await ended, output).toBe(0);
    expect(output).toContain(`${second}\n`);
    expect(output).toContain(
      `skep maintenance roll: 0 of 2 nodes, RUNNING: ${first} is drained; when its maintenance is done, run: skep maintenance proceed ${first}\n`,
    );
    expect(output).toMatch(/^skep maintenance roll: 1 of 2 nodes, RUNNING/m);
    expect(new Set(Object.values(await availability()))).toEqual(new Set(['ACTIVE']));
    // With none open the newest is shown, and nothing can be said to it.
    const lastPage = await type('maintenance show');
    expect(lastPage).toContain('State:\t\tSUCCEEDED');
    for (const name of [first, other]) {
      expect(lastPage).toMatch(new RegExp(` ${name} +Succeeded .* \\d\\S+ \\(unchanged\\)`));
      expect(output).toMatch(new RegExp(`^${name} is back with Engine \\d\\S+ \\(unchanged\\)$`, 'm'));
    }
    expect(await type('maintenance show -q')).toBe('');
    expect(await skep('maintenance pause')).toMatchObject({ code: 1 });
  });

  it('pauses and resumes; a finished maintenance accepts no commands', async () => {
    const id = await begin('--role worker');
    await waiting();
    expect(await type("maintenance pause --reason 'not tonight'")).toBe(`${id}\n`);
    expect(await type(`maintenance show ${id}`)).toContain('Paused by:\tfirst admin');
    expect(await type('maintenance resume')).toBe(`${id}\n`);
    expect(await type(`maintenance show ${id}`)).not.toContain('Paused by:');
    await type(`op cancel ${id}`);
    expect(await skep(`op wait ${id}`)).toMatchObject({ code: 1 });
    expect(await skep(`maintenance resume ${id}`)).toMatchObject({ code: 3 });
    expect(await skep('maintenance show 00000000-0000-7000-8000-000000000000')).toMatchObject({ code: 1 });
    expect(new Set(Object.values(await availability()))).toEqual(new Set(['ACTIVE']));
  });

  it('a hook releases nodes, and its address is not shown', async () => {
    expect(await type('maintenance hooks')).toBe('NAME\nreboot\n');
    expect(await type(`maintenance roll ${second} ${third} --hook reboot --max-unavailable 2`)).toBe(
      `${second}\n${third}\n`,
    );
    expect(hook.calls.map(({ body }) => body.node.hostname).sort()).toEqual([second, third].sort());
    hook.respondWith(500);
    const { code, err } = await skep(`maintenance roll ${second} --hook reboot`);
    expect(code).toBe(1);
    expect(err).toContain('HOOK_FAILED');
    const page = await type('maintenance show');
    expect(page).toContain('HOOK_FAILED');
    expect(err + page).not.toContain('not-for-records');
    await type(`node update --availability active ${second}`);
  });
});
