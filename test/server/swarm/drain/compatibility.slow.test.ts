// The graceful drain with what earlier releases left: their agents, and the plans of their open operations.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { queryDatabase } from '../../../support/database.ts';
import { startDrainFixture } from '../../../support/drain-fixture.ts';
import { extractReleaseProgram } from '../../../support/releases.ts';
import { createAdminCli } from '../../../support/skep.ts';

it('says before any change that the agents are too old, and a plain maintenance still waits', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const lab = await startDrainFixture({
    hosts: 2,
    agentEntry: extractReleaseProgram('fb85647', 'agent.cjs', dir),
  });
  onTestFinished(() => lab.system.stop());
  const skep = createAdminCli(lab.system);
  const { hostname } = at(lab.system.members, 1).host;
  await lab.create('app', [1]);
  for (const command of ['drain', 'decommission', 'maintenance roll'])
    expect((await skep(`${command} ${hostname} --graceful`)).err, command).toMatch(
      /a graceful drain changes services.*too old/s,
    );
  expect(await lab.getAvailabilities()).toEqual(['active', 'active']);
  const rolled = await lab.perform('rollMaintenance', { nodes: [hostname], proceed: 'NONE' });
  expect(rolled.steps.at(-1)).toMatchObject({ name: 'await services', state: 'SUCCEEDED' });
});

it.each([
  ['rollMaintenance', { proceed: 'NONE' }, 'active'],
  ['drainNodes', {}, 'drain'],
  ['decommissionNodes', {}, 'removed'],
])('resumes %s from the plan of an earlier release', async (mutation, input, availability) => {
  const lab = await startDrainFixture({ hosts: 2 });
  onTestFinished(() => lab.system.stop());
  const { system } = lab;
  await lab.create('app', [1]);
  const id = await system.whileHolding('taskShutdown', async () => {
    const id = await lab.start(mutation, { nodes: [lab.ids[1]], ...input });
    await lab.waitForStep(id, 'await empty');
    await system.server.stop();
    return id;
  });
  const rows = await queryDatabase(system.dir, 'SELECT "planJson" FROM "Operation" WHERE "id" = ?', id);
  const { plan, locks } = JSON.parse(at(rows, 0).planJson);
  const { graceful, baselines, rebalance, workloadDeadlineSeconds, ...earlierPlan } = plan;
  const planJson = JSON.stringify({ plan: earlierPlan, locks });
  await queryDatabase(system.dir, 'UPDATE "Operation" SET "planJson" = ? WHERE "id" = ?', planJson, id);
  await system.server.start();
  expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
  expect(await lab.getAvailabilities()).toEqual(['active', availability]);
});
