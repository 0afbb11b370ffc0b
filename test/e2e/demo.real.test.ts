// `npm run demo` on a real engine: after the fix that it names, its service has logs and a shell.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../lab/machines.ts';
import { reservePort } from '../../lab/processes.ts';
import { type Demo, startDemo } from '../support/demo.ts';
import { until } from '../support/until.ts';

describe.skipIf(findRealEngineBlocker() !== null)('npm run demo on a real engine', () => {
  let data: string;
  let demo: Demo;

  beforeAll(async () => {
    data = mkdtempSync(join(tmpdir(), 'skep-demo-'));
    demo = startDemo(data, ['--hosts', '1', '--port', String(await reservePort())]);
    await demo.ready();
  }, 300_000);
  afterAll(async () => {
    await demo?.end('SIGTERM');
    rmSync(data, { recursive: true, force: true });
  });

  it('gives the engine, the host and the node one name', async () => {
    expect(demo.json()).toMatchObject({
      engines: 'real',
      hosts: [{ hostname: 'web-1' }, { hostname: 'web-2' }],
    });
    expect(await demo.run('skep host ls')).toMatch(/ web-1 +Connected .* web-1 \(manager of demo\)/);
  });

  it('allows logs and a shell', async () => {
    const problems = await demo.run('skep problems || test $? = 7');
    await demo.run(/^ +(skep node update .*)$/m.exec(problems)?.[1] ?? 'false');
    const exec = () => demo.run("skep exec --reason 'a look inside' shop.1 echo hello");
    expect(await until(exec, 'a task of shop runs a command', 60_000)).toBe('hello\n');
    expect(await demo.run('skep service logs shop')).toContain('the shop is open');
  });

  it('has a database with data', async () => {
    expect(await demo.run("skep exec --reason 'a look inside' blog_db.1 ls /data")).toBe('rows\n');
  });

  it('restarts an agent that was killed', async () => {
    const [, agent] = await demo.children();
    process.kill(agent?.pid ?? Number.NaN, 'SIGKILL');
    await until(async () => {
      const children = await demo.children();
      return children.length === 3 && children.every(({ pid }) => pid !== agent?.pid);
    }, 'the agent is started again');
  });

  it('switches a machine off and on', { timeout: 120_000 }, async () => {
    const waitForSpare = (pattern: RegExp): Promise<boolean> =>
      until(async () => pattern.test(await demo.run('skep host ls')), `a host is ${pattern}`, 60_000);
    await demo.run('demo-power off web-2');
    expect(await demo.children()).toHaveLength(2);
    await waitForSpare(/ web-2 +Disconnected /);
    await demo.run('demo-power on web-2');
    await waitForSpare(/ web-2 +Connected .* Inactive /);
  });
});
