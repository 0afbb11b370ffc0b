// Tests that a maintenance keeps services with their data when a node other than the maintained one drops out.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { until } from '../../../../support/until.ts';

describe(`local data in a maintenance, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  const database = { container: localVolume, placement: { Constraints: ['node.role==worker'] } };
  const toOutageInput = (more: object = {}) => ({
    nodes: [lab.ids[0]],
    override: ['MANAGER_OUTAGE'],
    reason: 'kernel update',
    ...more,
  });
  const proceed = (operation: string) =>
    createPerform(lab.system.server.url, lab.system.server.adminKey)('proceedMaintenance', { operation });
  const startUntilGoAhead = async (input: Record<string, unknown>): Promise<string> => {
    const id = await lab.start('rollMaintenance', input);
    await lab.waitForStep(id, 'go-ahead');
    return id;
  };
  const getConstraints = async (name: string): Promise<string[]> =>
    (await lab.inspect(name)).Spec.TaskTemplate.Placement.Constraints;
  const waitForNodes = (name: string, indexes: readonly number[]) =>
    until(async () => (await lab.getNodes(name)).join() === indexes.join(), `${name} runs on [${indexes}]`);
  /** Keeps a worker away until Swarm has replaced its tasks, as when it reconnects late. */
  const dropOut = async (index: number, nodesOfDatabase: readonly number[]): Promise<void> => {
    const { host } = at(lab.system.members, index);
    await host.kill9();
    await waitForNodes('db', nodesOfDatabase);
    await host.start();
    await until(
      async () =>
        (await lab.system.graphql('{ clusters { counts { ready } } }')).clusters[0].counts.ready === 3,
      'the worker is back',
    );
  };

  beforeAll(async () => {
    lab = await startDrainFixture();
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  it('pins a database on a worker for a manager outage, and unpins it after a restart of the server', async () => {
    const spec = await lab.create('db', [2], database);
    await lab.create('web', [1]);
    const id = await startUntilGoAhead(toOutageInput({ graceful: true }));
    expect(await getConstraints('db')).toContain(`node.ID==${lab.ids[2]}`);
    expect((await lab.inspect('web')).PreviousSpec).toBeUndefined();
    await lab.system.server.stop();
    await lab.system.server.start();
    await waitForAgents(lab.system.graphql);
    await dropOut(2, []);
    await proceed(id);
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
    await lab.expectRestored(spec);
    expect((await lab.getTasks('db')).map(({ NodeID }) => NodeID)).toEqual([lab.ids[2], lab.ids[2]]);
  });

  it('starts no second task on a late node until the old one has ended, each time', async () => {
    // The old task outlasts the node's return, as a database does while it shuts down.
    const slowStop = { Command: ['sh', '-c', 'sleep 86400 & wait'], StopGracePeriod: 3e9, ...localVolume };
    await lab.create('db', [2], { ...database, container: slowStop });
    const { host } = at(lab.system.members, 2);
    const id = await startUntilGoAhead(toOutageInput({ graceful: true }));
    const overlaps: unknown[] = [];
    for (const round of [1, 2]) {
      await host.cut();
      await waitForNodes('db', []);
      await until(
        async () => (await lab.getAvailabilities())[2] === 'pause',
        `it is paused in round ${round}`,
      );
      await host.heal();
      await until(async () => {
        const placed = (await lab.getTasks('db')).filter(
          ({ NodeID, Status }) => NodeID && !['shutdown', 'failed'].includes(Status.State),
        );
        if (placed.length > 1) overlaps.push(placed);
        return (await lab.getNodes('db')).length === 1;
      }, 'the database runs again');
    }
    await proceed(id);
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(overlaps).toEqual([]);
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
  });

  it('leaves a late node paused, and says so, if it is still away at a cancellation', async () => {
    await lab.create('db', [2], database);
    const { host } = at(lab.system.members, 2);
    const id = await startUntilGoAhead(toOutageInput({ graceful: true }));
    await host.cut();
    await until(async () => (await lab.getAvailabilities())[2] === 'pause', 'the node is paused');
    await lab.cancel(id);
    await lab.finish(id);
    const { operation } = await lab.system.graphql(
      `{ operation(id: "${id}") { warnings { code message } } }`,
    );
    await host.heal();
    await until(
      async () =>
        (await lab.system.graphql('{ clusters { counts { ready } } }')).clusters[0].counts.ready === 3,
      'the worker is back',
    );
    expect(operation.warnings).toContainEqual({
      code: 'TWO_WRITERS',
      message: expect.stringContaining(`skep node update --availability active ${host.hostname}`),
    });
  });

  it('restarts no task for the pin, and removes it after a cancellation', async () => {
    const spec = await lab.create('db', [2], database);
    const id = await startUntilGoAhead(toOutageInput({ graceful: true }));
    expect(await getConstraints('db')).toHaveLength(2);
    await lab.cancel(id);
    expect(await lab.finish(id)).toMatchObject({ state: 'CANCELLED' });
    await lab.expectRestored(spec);
    expect(await lab.getTasks('db')).toMatchObject([{ DesiredState: 'running' }]);
  });

  it('warns of a database that it does not pin, and fails when it has moved', async () => {
    await lab.create('db', [2], database);
    const { warnings } = await lab.perform('rollMaintenance', toOutageInput({ dryRun: true }));
    expect(warnings.filter(({ code }: { code: string }) => code === 'NOT_PINNED')).toMatchObject([
      { message: expect.stringMatching(/^db .*--graceful.*without its data.*--dispatcher-heartbeat 20s$/) },
    ]);
    const id = await startUntilGoAhead(toOutageInput());
    await dropOut(2, [1]);
    await proceed(id);
    expect(await lab.finish(id)).toMatchObject({
      state: 'FAILED',
      failure: {
        code: 'LOCAL_DATA',
        message: expect.stringMatching(/^db started on .* without its data \(volume data on /),
        hint: expect.stringContaining('skep problems'),
      },
    });
  });

  it('fails for a database that has moved and returned, although another service has the override', async () => {
    await lab.create('db', [2], database);
    await lab.create('app', [0, 1], {
      container: { Mounts: [{ Type: 'volume', Source: 'a', Target: '/a' }] },
    });
    const override = ['LOCAL_DATA'];
    const id = await startUntilGoAhead({ nodes: [lab.ids[1]], graceful: true, override, reason: 'uploads' });
    await lab.updateWithDocker('db', ({ TaskTemplate }) => {
      TaskTemplate.Placement.Constraints = ['node.role==manager'];
    });
    await waitForNodes('db', [0]);
    await lab.updateWithDocker('db', ({ TaskTemplate }) => {
      TaskTemplate.Placement.Constraints = ['node.role==worker'];
    });
    await waitForNodes('db', [2]);
    await proceed(id);
    expect((await lab.finish(id)).failure).toMatchObject({
      code: 'LOCAL_DATA',
      message: expect.stringMatching(/^db ran for a while on [^;]*; the maintained node/),
    });
  });

  it('moves a database in a plain drain, with a warning', async () => {
    await lab.create('db', [2], database);
    expect(await lab.perform('rollMaintenance', { nodes: [lab.ids[2]], proceed: 'NONE' })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'LOCAL_DATA' })]),
    });
  });
});
