// An agent of 0.6.0 reports no overlaps, so the server records the replicas that the managers' tasks show on one volume.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { extractReleaseProgram } from '../../../../support/releases.ts';
import { startOverlapFixture } from './fixture.ts';

it('keeps the error after replicas have shared a volume', { timeout: 180_000 }, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-overlaps-'));
  const swarm = await startOverlapFixture({ agentEntry: extractReleaseProgram('0.6.0', 'agent.cjs', dir) });
  onTestFinished(async () => {
    await swarm.system.stop();
    rmSync(dir, { recursive: true });
  });
  const name = await swarm.deployDatabase('shop');
  await swarm.scaleWithDocker(name, 2);
  await swarm.waitForOverlaps(name, /^several tasks/);
  await swarm.scaleWithDocker(name, 1);
  const { cause, nextStep } = at(await swarm.waitForOverlaps(name, /^two tasks of shop_db wrote to/), 0);
  expect(cause).toContain('several replicas ran on one node');
  expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
  expect(await swarm.listOverlaps(name)).toEqual([]);
});
