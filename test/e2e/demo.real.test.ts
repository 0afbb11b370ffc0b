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
    expect(demo.json()).toMatchObject({ engines: 'real', hosts: [{ hostname: 'web-1' }] });
    expect(await demo.run('skep host ls')).toMatch(/ web-1 +Connected .* web-1 \(manager of demo\)/);
  });

  it('allows logs and a shell', async () => {
    const problems = await demo.run('skep problems || test $? = 7');
    await demo.run(/^ +(skep node update .*)$/m.exec(problems)?.[1] ?? 'false');
    const exec = () => demo.run("skep exec --reason 'a look inside' shop.1 echo hello");
    expect(await until(exec, 'a task of shop runs a command', 60_000)).toBe('hello\n');
    expect(await demo.run('skep service logs shop')).toContain('the shop is open');
  });
});
