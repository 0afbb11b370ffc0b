// Tests how a maintenance with `proceed: RESTART` tells a restart of the engine from a network outage.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DrainFixture, startDrainFixture } from '../../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../../support/engines.ts';

describe(`a maintenance that waits for a restart, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  beforeAll(async () => {
    lab = await startDrainFixture({ hosts: 2 });
  });
  afterAll(() => lab?.system.stop());

  const startMaintenance = async (): Promise<string> => {
    const id = await lab.start('rollMaintenance', { nodes: [lab.ids[1]], proceed: 'RESTART' });
    await lab.waitForStep(id, 'go-ahead');
    return id;
  };
  /** An agent in a container stops and starts with its engine, so it cannot report the outage. */
  const restartWithAgent = async (): Promise<void> => {
    const { host, agent } = at(lab.system.members, 1);
    await agent.stop();
    await host.stop();
    await host.start();
    await agent.start();
  };
  const expectSuccess = async (id: string): Promise<void> => {
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active']);
  };

  it('waits again after a network outage, and continues after a quick restart', async () => {
    const { host } = at(lab.system.members, 1);
    const id = await startMaintenance();
    await host.cut();
    await lab.waitForStep(id, 'back');
    await host.heal();
    await lab.waitForStep(id, 'go-ahead', 'its engine did not restart');
    expect(await lab.getAvailabilities()).toEqual(['active', 'drain']);
    await restartWithAgent();
    await expectSuccess(id);
  });

  it('names what the user can do, for as long as the step waits', async () => {
    const id = await startMaintenance();
    await lab.waitForStep(id, 'go-ahead', 'is drained');
    const readStep = async () => {
      const query = 'query($id: ID!) { operation(id: $id) { steps { name detail summary awaitedAction } } }';
      const { operation } = await lab.system.graphql(query, { id });
      return operation.steps.find(({ name }: { name: string }) => name === 'go-ahead');
    };
    const summary = `${at(lab.system.members, 1).host.hostname} is drained and continues after a restart of its engine`;
    expect(await readStep()).toMatchObject({
      detail: `${summary}, or after skep maintenance proceed`,
      summary,
      awaitedAction: 'SKIP_RESTART',
    });
    await restartWithAgent();
    await expectSuccess(id);
    expect(await readStep()).toMatchObject({ summary: null, awaitedAction: null });
  });

  it('notices a restart while the server was down', async () => {
    const id = await startMaintenance();
    await lab.system.server.stop();
    await restartWithAgent();
    await lab.system.server.start();
    await expectSuccess(id);
  });

  it('continues after a restart during a network outage', async () => {
    const { host } = at(lab.system.members, 1);
    const id = await startMaintenance();
    await host.cut();
    await lab.waitForStep(id, 'back');
    await restartWithAgent();
    await host.heal();
    await expectSuccess(id);
  });
});
