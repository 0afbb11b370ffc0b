// Runs the demo without the features of Linux that macOS lacks. On a Mac, it runs the demo as it is.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { reservePort } from '../../lab/processes.ts';
import { startDemo } from '../support/demo.ts';
import { getOtherPlatformEnv } from '../support/linux.ts';

it('starts on simulated engines, serves its pages and skep, and stops', async () => {
  const data = mkdtempSync(join(tmpdir(), 'skep-demo-'));
  const demo = startDemo(data, ['--port', String(await reservePort())], {
    SKEP_ENGINES: '',
    ...(process.platform === 'linux' && getOtherPlatformEnv('darwin')),
  });
  onTestFinished(async () => {
    await demo.end('SIGTERM');
    rmSync(data, { recursive: true, force: true });
  });
  await demo.ready();
  expect(demo.output()).toContain('Real engines need Linux; this is darwin.');
  expect((await demo.run('skep node ls')).match(/ Ready /g)).toHaveLength(3);
  for (const url of [demo.json().console, demo.dashboard().url]) expect((await fetch(url)).status).toBe(200);
  expect(await demo.end('SIGINT')).toBe(130);
});
