// An agent of an earlier release creates services without their swap settings: that must not end as a success.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { extractReleaseProgram } from '../../../support/releases.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { startSystem } from '../../../support/system.ts';

it('fails when the agent dropped the swap settings, and names the update that sets them', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const system = await startSystem({
    engines: { kind: 'simulated', version: '29.0' },
    hosts: 1,
    agentEntry: extractReleaseProgram('8663e03', 'agent.cjs', dir),
  });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  const skep = createAdminCli(system);

  const flags = '--detach --no-resolve-image --replicas 0 --limit-memory 64m --memory-swap 1k';
  expect(await skep(`service create --name web ${flags} bb:1`)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/without its swap settings.*skep service update --memory-swap/s),
  });
  expect(await skep('service update --detach --memory-swap 1k web')).toMatchObject({ code: 0 });
  const { Spec } = await createEngineApi(at(system.members, 0).host).get('/services/web');
  expect(Spec.TaskTemplate.Resources.SwapBytes).toBe(1024);
});
