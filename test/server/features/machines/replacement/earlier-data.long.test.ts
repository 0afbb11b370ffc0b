// A machine that is replaced or leaves had a life before: its service had moved there, or it had been another node.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { until } from '../../../../support/until.ts';
import { type ReplacementFixture, startReplacementFixture } from './fixture.ts';

describe('machines with a past, on simulated engines', () => {
  let fixture: ReplacementFixture;

  const run = async (command: string): Promise<void> => {
    const { code, err } = await fixture.skep(`${command} --yes`);
    expect(code, err).toBe(0);
  };

  beforeAll(async () => {
    fixture = await startReplacementFixture(1, { hosts: 3 });
  });
  afterAll(() => fixture?.system.stop());

  it('the step of a hold works although an earlier volume of the service is still on another node', async () => {
    const { system, cluster, problems, createDatabase, swapMachine, listNodes } = fixture;
    const waitForHome = async (hostname: string): Promise<void> => {
      const { ID } = at(await listNodes(hostname), 0);
      await until(async () => {
        const query = `{ service(cluster: "${cluster}", id: "db") { data { nodeId } } }`;
        return (await system.graphql(query)).service.data.some(({ nodeId }: any) => nodeId === ID);
      }, `the data of db is on ${hostname}`);
    };
    await run('drain m3');
    await createDatabase('db', 'm2', 'node.role==worker');
    await run('node update --availability active m3');
    system.machines.world
      ?.engines()
      .find(({ hostname }) => hostname === 'm3')
      ?.disk.volumes.set('db', { bytes: 1_000 });
    await run('drain m2');
    await problems.waitFor('DATA_LEFT_BEHIND');
    await run('service accept-move db');
    await waitForHome('m3');
    await swapMachine('m3');
    await run('host replace m3 m3-2');
    const { alternativeStep } = await problems.waitFor('REPLACEMENT_WITHOUT_DATA');
    const { code, err } = await problems.runStep(alternativeStep ?? expect.fail('no step'));
    expect(code, err).toBe(0);
    await waitForHome('m3');
  });

  it('an old node is stale and has left, even if the later node of its host is Down too', async () => {
    const { perform, problems, listNodes } = fixture;
    const { ID } = at(await listNodes('m2'), 0);
    for (const command of ['leave', 'join --availability drain', 'leave'])
      await run(`swarm ${command} --host m2`);
    await problems.waitFor('NODE_DOWN');
    expect((await problems.waitFor('NODE_STALE')).nextStep.command).toBe(`skep decommission ${ID}`);
    const { warnings } = await perform('decommissionNodes', { nodes: [ID], dryRun: true });
    expect(warnings.map(({ code }: any) => code)).not.toContain('ENGINE_NOT_TOLD');
  });
});
