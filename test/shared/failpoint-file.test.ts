// Tests change the failpoint file while another process reads it.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import { createFailpoints } from '../../shared/failpoints.ts';

const createAndRemove = `
const { unlinkSync, writeFileSync } = require('node:fs');
const { parentPort, workerData: path } = require('node:worker_threads');
parentPort.postMessage('started');
for (;;) {
  writeFileSync(path, '');
  unlinkSync(path);
}`;

it('passes a failpoint while its file is removed', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-failpoints-'));
  const path = join(dir, 'rules');
  const { armFailpoints, failpoint } = createFailpoints('FAILPOINTS', ['step']);
  armFailpoints(`file:${path}`, { warn: () => undefined });
  const worker = new Worker(createAndRemove, { eval: true, workerData: path });
  onTestFinished(async () => {
    await worker.terminate();
    rmSync(dir, { recursive: true });
  });
  await once(worker, 'message');
  expect(() => {
    for (let hit = 0; hit < 20_000; hit++) void failpoint('step');
  }).not.toThrow();
});
