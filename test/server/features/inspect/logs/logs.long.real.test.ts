// Logs and programs in tasks through the CLI, on real engines: large, unusual and broken ones.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createService, listRunningTasks } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { defineConsoleScenarios } from './console-scenarios.ts';
import { defineExecScenarios } from './exec-scenarios.ts';
import { subscribeWithRawSocket } from './slow-reader.ts';

const sleeps = 'sleep 100000 & wait';

describe.skipIf(engines.kind !== 'real')(`tasks (${enginesLabel})`, () => {
  let system: System;
  let skep: CliRunner;
  let cluster: string;

  const make = (name: string, script: string, more: object = {}) =>
    createService(at(system.members, 0).host, {
      name,
      ...more,
      command: ['sh', '-c', `trap "exit 0" TERM; ${script}`],
    });

  beforeAll(async () => {
    system = await startSystem({
      engines,
      hosts: 2,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,exec,services:privileged' }),
    });
    cluster = await system.formSwarm();
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    skep = createAdminCli(system);
    await make('many', `seq 100000; ${sleeps}`);
    await make('long', `head -c 1000000 /dev/zero | tr "\\0" x; echo; echo end; ${sleeps}`);
    await make('bytes', `printf "\\377\\000\\033]0;owned\\007 end\\n"; ${sleeps}`);
    await make('silent', `echo here; ${sleeps}`, { template: { LogDriver: { Name: 'none' } } });
    await make('pair', `echo here; while true; do sleep 1; echo tick; done`, { replicas: 2 });
  });
  afterAll(() => system?.stop());

  const waitForLastLine = (service: string, last: string) =>
    until(
      async () => {
        const { out } = await skep(`service logs --raw --tail 1 ${service}`);
        return out.endsWith(`${last}\n`);
      },
      `${service} has written ${last}`,
      60_000,
    );

  it('100,000 lines arrive complete and in order, also while and after another client stalls', async () => {
    await waitForLastLine('many', '100000');
    const late: string[] = [];
    const slow = await subscribeWithRawSocket(
      system,
      'subscription($cluster: ID!) { logs: logLines(cluster: $cluster, service: "many", follow: false, tail: 40000) { lines { at text task { id serviceId service nodeId node } } } }',
      { cluster },
      ({ logs }) => late.push(...logs.lines.map(({ text }: { text: string }) => text)),
    );
    slow.pause();
    const lines = Array.from({ length: 100_000 }, (_, index) => String(index + 1));
    const readingAll = skep('service logs --raw many');
    // The server disconnects a reader after 30 seconds, so the pause lasts only as long as a shorter read.
    expect((await skep('service logs --raw --tail 10000 many')).out).toBe(
      `${lines.slice(-10_000).join('\n')}\n`,
    );
    expect(late.length).toBeLessThan(40_000);
    slow.resume();
    expect(await readingAll).toMatchObject({ code: 0, out: `${lines.join('\n')}\n` });
    await until(() => late.length === 40_000, 'the slow one has its lines too', 60_000);
    expect(late).toEqual(lines.slice(-40_000));
    slow.terminate();
  });

  it('a line of 1 MB is one line, and binary output is text', async () => {
    await waitForLastLine('long', 'end');
    const { out } = await skep('service logs --raw long');
    expect(out.split('\n').map(({ length }) => length)).toEqual([1_000_000, 3, 0]);
    await waitForLastLine('bytes', ' end');
    expect((await skep('service logs --raw bytes')).out).toBe('\ufffd\u0000\u001b]0;owned\u0007 end\n');
  });

  it('a log that cannot be read is named', async () => {
    const result = await until(async () => {
      const outcome = await skep('service logs silent');
      return outcome.err === '' ? undefined : outcome;
    }, 'the task runs');
    expect(result).toMatchObject({
      code: 1,
      err: expect.stringMatching(
        /^Warning: \S+: task \S+ keeps no log that can be read: its log driver is none/,
      ),
    });
  });

  it('replacement tasks are followed, although they wait before they start', async () => {
    const RestartPolicy = { Condition: 'any', Delay: 2e9 };
    await make('again', 'echo here; sleep 1', { template: { RestartPolicy } });
    await waitForLastLine('again', 'here');
    const following = skep.start('service logs --follow --tail 1 again');
    const tasks = new Set<string>();
    following.stdout?.on('data', (text) => {
      for (const [, task = ''] of String(text).matchAll(/^again\.1\.(\w+)@.* here$/gm)) tasks.add(task);
    });
    await until(() => tasks.size >= 3, 'three tasks after the other', 60_000);
    following.kill('SIGINT');
  });

  defineExecScenarios({ system: () => system, skep: () => skep });
  defineConsoleScenarios({ system: () => system, cluster: () => cluster });

  it('a node that dies while its logs are followed is named, and the others continue', async () => {
    const [first, second] = [at(system.members, 0), at(system.members, 1)];
    const following = skep.start('service logs --follow --tail 1 pair');
    const output = { out: '', err: '' };
    following.stdout?.on('data', (text) => {
      output.out += text;
    });
    following.stderr?.on('data', (text) => {
      output.err += text;
    });
    const { ID } = await callDocker<{ ID: string }>(second.host, 'GET', '/info').then((info: any) => ({
      ID: info.Swarm.NodeID as string,
    }));
    expect(await listRunningTasks(first.host, ID)).not.toEqual([]);
    await until(() => output.out.includes(`@${second.host.hostname}`), 'lines of both', 30_000);
    await Promise.all([second.host.kill9(), second.agent.end()]);
    await until(() => output.err.includes(second.host.hostname), 'the node is named', 60_000);
    const size = output.out.length;
    await until(() => output.out.slice(size).includes(`@${first.host.hostname}`), 'the other one goes on');
    following.kill('SIGINT');
  });
});
