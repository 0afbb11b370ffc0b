// The graceful drain with what earlier releases left: their agents, and the plans of their open operations.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { queryDatabase } from '../../../support/database.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../support/drain-fixture.ts';
import { extractReleaseProgram } from '../../../support/releases.ts';
import { repetitions } from '../../../support/repetitions.ts';
import { createAdminCli } from '../../../support/skep.ts';

const startWithAgentsOf = async (release: string, hosts: number): Promise<DrainFixture> => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const lab = await startDrainFixture({
    hosts,
    agentEntry: extractReleaseProgram(release, 'agent.cjs', dir),
  });
  onTestFinished(() => lab.system.stop());
  return lab;
};

it('says before any change that the agents are too old, and a plain maintenance still waits', async () => {
  const lab = await startWithAgentsOf('fb85647', 2);
  const skep = createAdminCli(lab.system);
  const { hostname } = at(lab.system.members, 1).host;
  await lab.create('app', [1]);
  for (const command of ['drain', 'decommission', 'maintenance roll'])
    expect((await skep(`${command} ${hostname} --graceful`)).err, command).toMatch(
      /a graceful drain changes services.*too old/s,
    );
  for (const [mutation, input] of [
    ['rebalanceCluster', {}],
    ['rollMaintenance', { nodes: [hostname], rebalance: true }],
  ] as const)
    expect(await lab.perform(mutation, input), mutation).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_ALLOWED', message: expect.stringContaining('too old') },
    });
  expect(await lab.getAvailabilities()).toEqual(['active', 'active']);
  expect((await lab.inspect('app')).PreviousSpec).toBeUndefined();
  const rolled = await lab.perform('rollMaintenance', { nodes: [hostname], proceed: 'NONE' });
  expect(rolled.steps.at(-1)).toMatchObject({ name: 'await services', state: 'SUCCEEDED' });
});

it.each(repetitions([], ['8663e03']))(
  'moves, pins and rebalances with the agents of release %s',
  async (release) => {
    const lab = await startWithAgentsOf(release, 3);
    const specs = [
      await lab.create('db', [1], { container: localVolume }),
      await lab.create('web', [1, 2], { placement: { Constraints: ['node.role==worker'] } }),
    ];
    const input = { nodes: [lab.ids[1]], graceful: true };
    expect(await lab.perform('drainNodes', input)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'LOCAL_DATA' },
    });
    expect(
      await lab.perform('rollMaintenance', { ...input, proceed: 'NONE', rebalance: true }),
    ).toMatchObject({
      state: 'SUCCEEDED',
    });
    for (const spec of specs) await lab.expectRestored(spec);
    expect(await lab.getNodes('web')).toEqual([1, 2]);
    expect((await lab.getTasks('db')).flatMap(({ NodeID }) => NodeID ?? [])).toEqual([
      lab.ids[1],
      lab.ids[1],
    ]);
  },
);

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
