// Reads the logs of a service whose tasks run on several hosts through the API, as pages and as a live
// stream.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createSkepClient, type SkepClient } from '../../../../../client/client.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli, createCliRunner, skepFile } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const lineFields = 'at stream text task { id service slot node }';
const follow = `subscription($cluster: ID!, $service: String, $tail: Int, $follow: Boolean, $contains: String, $after: String) {
  logs: logLines(cluster: $cluster, service: $service, tail: $tail, follow: $follow, contains: $contains, after: $after) {
    cursor lines { ${lineFields} } notices { code message node }
  }
}`;

describe(`logs, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;
  let client: SkepClient;
  let skep: CliRunner;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    client = createSkepClient({ url: system.server.url, key: system.server.adminKey });
    skep = createAdminCli(system);
    cluster = await system.formSwarm();
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    const manager = at(system.members, 0).host;
    await createService(manager, {
      name: 'talk',
      replicas: 2,
      command: ['sh', '-c', 'seq 5; echo Trouble >&2; while true; do sleep 1; echo tick; done'],
    });
  });
  afterAll(async () => {
    await client?.close();
    await system?.stop();
  });

  const page = async (args: string, service = 'talk'): Promise<any> =>
    (
      await system.graphql(
        `query($cluster: ID!) { logs(cluster: $cluster, service: "${service}", ${args}) { before lines { ${lineFields} } notices { code message } } }`,
        { cluster },
      )
    ).logs;

  /** The tasks keep writing, so on a busy machine their lines no longer fit on one page. */
  const readAllPages = async (before: string | null = null): Promise<any> => {
    const newest = await page(`last: 1000, before: ${JSON.stringify(before)}`);
    if (newest.before === null) return newest;
    const earlier = await readAllPages(newest.before);
    return { lines: [...earlier.lines, ...newest.lines], notices: [...earlier.notices, ...newest.notices] };
  };

  it('stay in order where output and errors lead to the same file, as on a terminal', async () => {
    const line = `"${process.execPath}" "${skepFile}" service logs talk 2>&1`;
    const text = await until(async () => {
      const { stdout } = await promisify(execFile)('sh', ['-c', line], { env: skep.env });
      return stdout.includes('tick') ? stdout : undefined;
    }, 'a tick');
    expect(text.indexOf('Trouble')).toBeGreaterThan(0);
    expect(text.indexOf('Trouble')).toBeLessThan(text.indexOf('tick'));
  });

  it('come from all hosts, ordered by time, a page at a time', async () => {
    const all = await until(async () => {
      const found = await page('last: 1000, contains: "TROUBLE"');
      return found.lines.length === 2 ? found : undefined;
    }, 'both tasks have spoken');
    expect(all.lines.map(({ stream, text }: any) => [stream, text])).toEqual([
      ['STDERR', 'Trouble'],
      ['STDERR', 'Trouble'],
    ]);
    expect(new Set(all.lines.map(({ task }: any) => task.node)).size).toBe(2);
    const whole = await readAllPages();
    const times = whole.lines.map((line: any) => line.at);
    expect(times).toEqual([...times].sort());
    expect(whole.notices).toEqual([]);
    const last = await page('last: 5');
    const before = await readAllPages(last.before);
    const paged = [...before.lines, ...last.lines];
    // Each task is read up to a moment of its own.
    const latest = new Map<string, string>(whole.lines.map((line: any) => [line.task.id, line.at]));
    const [end = ''] = [...latest.values()].sort();
    const upToEnd = (lines: any[]) => lines.filter((line) => line.at <= end);
    expect(upToEnd(paged)).toEqual(upToEnd(whole.lines));
  });

  it('resume where a subscriber stopped', async () => {
    const texts: string[] = [];
    let after = '';
    for (let round = 0; round < 3; round += 1)
      for await (const { logs } of client.subscribe<any>(follow, { cluster, service: 'talk' }, { after })) {
        after = logs.cursor;
        texts.push(...logs.lines.map((line: any) => `${line.task.id} ${line.at} ${line.text}`));
        if (texts.length > 12 + 2 * round) break;
      }
    expect(new Set(texts).size).toBe(texts.length);
    const whole = await readAllPages();
    const known = whole.lines.map((line: any) => `${line.task.id} ${line.at} ${line.text}`);
    // New lines of different tasks arrive independently, so each task has its own last line.
    const taskIds = new Set<string>(whole.lines.map(({ task }: any) => task.id));
    expect(new Set(texts.map((line) => line.split(' ')[0]))).toEqual(taskIds);
    for (const id of taskIds) {
      const lines = texts.filter((line) => line.startsWith(id));
      expect(lines).toEqual(known.filter((line: string) => line.startsWith(id)).slice(0, lines.length));
    }
  });

  it('continue without a gap across restarts of an agent and of the server', async () => {
    const receivedLines: string[] = [];
    const restarts = [
      async () => {
        const { agent } = at(system.members, 1);
        await agent.stop();
        await agent.start();
      },
      async () => {
        await system.server.stop();
        await system.server.start();
      },
    ];
    const { hostname } = at(system.members, 1).host;
    let since = '';
    for await (const { logs } of client.subscribe<any>(follow, { cluster, service: 'talk' }, { after: '' })) {
      receivedLines.push(...logs.lines.map((line: any) => `${line.task.id} ${line.at} ${line.text}`));
      const isBack = logs.lines.some((line: any) => line.task.node === hostname && line.at > since);
      if (!isBack) continue;
      const restart = restarts.shift();
      if (restart === undefined) break;
      await restart();
      since = system.now().toISOString();
    }
    const whole = await readAllPages();
    const known: string[] = whole.lines.map((line: any) => `${line.task.id} ${line.at} ${line.text}`);
    for (const id of new Set(whole.lines.map(({ task }: any) => task.id as string))) {
      const lines = receivedLines.filter((line) => line.startsWith(String(id)));
      expect(lines).toEqual(known.filter((line) => line.startsWith(String(id))).slice(0, lines.length));
    }
  });

  it.skipIf(engines.kind === 'real')('continue after a corrupt log line, where Docker stops', async () => {
    await createService(at(system.members, 0).host, {
      name: 'damaged',
      command: ['sh', '-c', 'seq 500; echo DAMAGED; seq 300; while true; do sleep 1; echo tick; done'],
    });
    const read = async (tail: number | null) => {
      const [lines, notices]: [string[], string[]] = [[], []];
      for await (const { logs } of client.subscribe<any>(
        follow,
        { cluster, service: 'damaged', tail, follow: true },
        { after: '' },
      )) {
        lines.push(...logs.lines.map(({ text }: any) => text));
        notices.push(...logs.notices.map(({ message }: any) => message));
        if (lines.filter((text) => text === 'tick').length > 5) return { lines, notices };
      }
      return { lines, notices };
    };
    const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index + 1));
    await until(async () => (await page('last: 1', 'damaged')).lines.length > 0, 'it has written');
    const { lines, notices } = await read(null);
    expect(notices).toEqual([expect.stringContaining('or is damaged')]);
    expect(lines.slice(0, 500)).toEqual(numbers(500));
    const rest = lines.slice(500).filter((text) => text !== 'tick');
    // Some that stand right behind it are left out, so that it is found quickly.
    expect(rest.length).toBeGreaterThan(250);
    expect(rest).toEqual(numbers(300).slice(-rest.length));
    expect(await read(3)).toMatchObject({ notices: [] });
  });

  it('can be read for a node or a stack, including tasks that have ended', async () => {
    const { host } = at(system.members, 0);
    await callDocker(host, 'POST', '/services/create', {
      Name: 'shop_once',
      Labels: { 'com.docker.stack.namespace': 'shop' },
      TaskTemplate: {
        ContainerSpec: { Image: 'bb:1', Command: ['sh', '-c', 'echo sold; sleep 100000'] },
        RestartPolicy: { Condition: 'any', Delay: 1e8 },
      },
      Mode: { Replicated: { Replicas: 1 } },
    });
    const sold = async (count: number) =>
      until(async () => {
        const { out } = await skep('stack logs --no-task-ids shop');
        return out.split('\n').filter((line) => /^shop_once\.1@\S+ +\| sold$/.test(line)).length === count;
      }, `sold ${count} times`);
    await sold(1);
    expect(await skep('service update --force shop_once')).toMatchObject({ code: 0 });
    await sold(2);
    const { out } = await skep(`node logs --tail 1 ${host.hostname}`);
    const names = out
      .trimEnd()
      .split('\n')
      .map((line) => line.replace(/.*@(\S+).*/, '$1'));
    expect(new Set(names)).toEqual(new Set([host.hostname]));
  });

  it('add one audit record for each read', async () => {
    const { auditLog } = await system.graphql(
      '{ auditLog(first: 50, filter: { phase: [ACCESS] }) { edges { node { action targets { kind name } } } } }',
    );
    expect(auditLog.edges.at(-1).node).toEqual({
      action: 'readLogs',
      targets: [{ kind: 'SERVICE', name: 'talk' }],
    });
  });

  it('and shells need permissions of their own, and shells also an agent that allows them', async () => {
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('createApiKey', { name: 'nosy', role: 'VIEWER' });
    const nosy = createCliRunner(system.dir, { SKEP_SERVER: system.server.url, SKEP_KEY: payload.key });
    for (const [line, permission] of [
      [
        'service logs talk',
        'Cannot run skep service logs: this requires the permission log:read\nHint: it needs log:read',
      ],
      ['exec talk.1 sh', 'requires the permission task:exec'],
    ] as const)
      expect(await nosy(line)).toMatchObject({ code: 5, out: '', err: expect.stringContaining(permission) });
    expect(await skep('exec talk.1 sh')).toMatchObject({
      err: expect.stringMatching(/does not allow exec\nHint: .*: skep host add --hosts 1 --allow exec\n/),
    });
  });

  it('name the node whose engine is stopped, and skip the tasks of a removed node', async () => {
    const manager = createEngineApi(at(system.members, 0).host);
    const { host, hostId } = at(system.members, 1);
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { ID: nodeId } = (await manager.nodes())[host.hostname];
    const hasRunningTask = async () =>
      (await manager.get('/tasks')).some(
        (task: any) => task.NodeID === nodeId && task.Status.State === 'running',
      );
    await until(hasRunningTask, 'a task on the worker');
    await host.kill9();
    expect((await skep('service logs --tail 1 talk')).err).toContain(host.hostname);

    await host.start();
    await until(async () => (await page('last: 1')).notices.length === 0, 'the worker’s logs');
    // Logs are read live, but the decommission relies on the agent's report, which can be a poll behind.
    await until(async () => {
      const { swarm } = (await system.graphql(`{ host(id: "${hostId}") { swarm { localState } } }`)).host;
      return swarm?.localState === 'ACTIVE';
    }, 'the agent has reported the running engine');
    const decommissioned = await perform('decommissionNodes', { cluster, nodes: [nodeId], waitSeconds: 120 });
    expect(decommissioned).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect((await manager.get('/tasks')).some((task: any) => task.NodeID === nodeId)).toBe(true);
    expect(await skep('service logs --tail 1 talk')).toMatchObject({ code: 0, err: '' });
  });
});
