// Tests `skep exec` on the real engines of logs.long.real.test.ts, where the service `many` runs.

import type { ChildProcess } from 'node:child_process';
import { beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { type CliRunner, createCliRunner } from '../../../../support/skep.ts';
import type { System } from '../../../../support/system.ts';
import { runInTerminal } from '../../../../support/terminal.ts';
import { until } from '../../../../support/until.ts';

/** This is longer than a connection may stay idle. */
const stallSeconds = 25;

const readOutput = (child: ChildProcess): Promise<string> =>
  new Promise((resolve) => {
    let out = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      out += text;
    });
    child.once('close', () => resolve(out));
  });

export const defineExecScenarios = (context: { system: () => System; skep: () => CliRunner }): void => {
  let skep: CliRunner;
  let slowProgram: ReturnType<CliRunner>;
  let slowReader: ChildProcess;

  beforeAll(async () => {
    skep = context.skep();
    await until(async () => (await skep("exec many.1 sh -c ''")).code === 0, 'many runs', 60_000);
    // These slow commands run in the background during the other tests.
    const input = 'x'.repeat(5_000_000);
    slowProgram = skep(`exec -i many.1 sh -c 'sleep ${stallSeconds}; wc -c; exit 4'`, { input });
    slowReader = skep.start("exec many.1 sh -c 'seq 1000000; exit 5'");
  }, 90_000);

  it('a program gets input and gives its output and exit code', async () => {
    const script = "sh -c 'cat; echo wrong >&2; exit 7'";
    // Input that arrives together with the request is not lost.
    const results = await Promise.all(
      Array.from({ length: 5 }, () => skep(`exec -i many.1 ${script}`, { input: 'typed\n' })),
    );
    for (const result of results) expect(result).toEqual({ code: 7, out: 'typed\n', err: 'wrong\n' });
    expect(await skep('exec --privileged many.1 id')).toMatchObject({ code: 2 });
    const { auditLog } = await context
      .system()
      .graphql(
        '{ auditLog(first: 1, filter: { phase: [ACCESS], action: "runInTask" }) { edges { node { input targets { name } } } } }',
      );
    expect(auditLog.edges[0].node).toMatchObject({ input: { program: 'sh' }, targets: [{ name: 'many.1' }] });
  });

  it.each([
    ['mysql -phunter2/x', 'mysql'],
    ['PGPASSWORD=hunter2 psql', 'PGPASSWORD'],
  ])('only the first word is recorded of a command that was quoted as one: %s', async (command, program) => {
    await skep(`exec many.1 '${command}'`);
    const [record] = await queryDatabase(
      context.system().dir,
      'SELECT "inputJson" FROM "AuditRecord" WHERE "action" = ? ORDER BY "seq" DESC LIMIT 1',
      'runInTask',
    );
    expect(JSON.parse(record?.inputJson)).toMatchObject({ program });
  });

  it('a program ends when its user vanishes', async () => {
    const started = skep.start("exec many.1 sh -c 'echo up; sleep 4242'");
    await new Promise((resolve) => started.stdout?.once('data', resolve));
    const isRunning = async () =>
      (await skep("exec many.1 sh -c 'cat /proc/[0-9]*/cmdline'")).out.includes('sleep\u00004242');
    expect(await isRunning()).toBe(true);
    started.kill('SIGKILL');
    await until(async () => !(await isRunning()), 'nothing of it runs', 30_000);
  });

  it('a shell has the size of the terminal, follows it, and gets every key at once', async () => {
    const terminal = runInTerminal(skep, 'exec -it many.1 sh', [101, 33]);
    const waitForOutput = (text: RegExp, description: string) =>
      until(() => text.test(terminal.output()), description);
    await waitForOutput(/[#$] /, 'a prompt');
    terminal.type('stty size; echo o""ne\n');
    await waitForOutput(/33 101\r\none\r/, 'the size at the start');
    terminal.resize(120, 40);
    await until(() => {
      terminal.type('stty size\n');
      return terminal.output().includes('40 120\r');
    }, 'the new size');
    terminal.type('echo la""st\n');
    await waitForOutput(/last\r[\s\S]*[#$] /, 'the shell is ready');
    const before = terminal.output().length;
    // Docker would hold back Ctrl-P, because it starts the sequence that detaches from a container.
    terminal.type('\u0010');
    await until(() => terminal.output().slice(before).includes('echo la""st'), 'the previous command');
    terminal.type('\u0015exit 6\n');
    expect(await terminal.exitCode).toBe(6);
  });

  it('is refused in privileged tasks without that permission, and in Skep itself for everyone', async () => {
    const system = context.system();
    const manager = at(system.members, 0).host;
    const Mounts = [{ Type: 'bind', Source: '/srv', Target: '/srv' }];
    await createService(manager, { name: 'mounts', container: { Mounts } });
    await createService(manager, { name: 'own', container: { Env: ['SKEP_DATA_DIR=/data'] } });
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('createApiKey', {
      name: 'dev',
      role: 'VIEWER',
      permissions: ['task:exec'],
    });
    const dev = createCliRunner(system.dir, { SKEP_SERVER: system.server.url, SKEP_KEY: payload.key });
    const execWhenRunning = (cli: CliRunner, task: string) =>
      until(async () => {
        const result = await cli(`exec ${task} sh -c ''`);
        return /does not run|NOT_FOUND/.test(result.err) ? undefined : result;
      }, `${task} runs`);
    expect(await execWhenRunning(dev, 'many.1')).toMatchObject({ code: 0 });
    expect(await execWhenRunning(dev, 'mounts.1')).toMatchObject({
      err: expect.stringContaining('a bind mount of /srv: requires the permission service:privileged'),
    });
    expect(await execWhenRunning(skep, 'mounts.1')).toMatchObject({ code: 0 });
    expect(await execWhenRunning(skep, 'own.1')).toMatchObject({
      err: expect.stringContaining('it is Skep itself'),
    });
    // The exit code is 126 or 127, depending on the engine.
    expect(await dev('exec many.1 nosuch')).toMatchObject({
      out: expect.stringContaining('executable file not found'),
    });
  });

  it('waits for a program that takes its input late, and for a reader that takes the output late', async () => {
    expect(await slowProgram).toEqual({ code: 4, out: '5000000\n', err: '' });
    const ended = new Promise((resolve) => slowReader.once('exit', resolve));
    const out = await readOutput(slowReader);
    expect(out.length).toBe(6_888_896);
    expect(await ended).toBe(5);
  }, 90_000);
};
