// The guarantees of a pin: it restarts nothing, outlasts Skep's own changes, and is a problem when Docker drops it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { enginesLabel } from '../../../../../support/engines.ts';
import {
  database,
  type PinFixture,
  startPinFixture,
  toPinConstraint,
  withVolume,
} from '../../../../../support/pin-fixture.ts';
import { listWarningCodes } from '../../../../../support/stack-system.ts';

describe(`a pinned database (${enginesLabel})`, () => {
  let swarm: PinFixture;
  let [home, other] = ['', ''];
  const db = { service: 'shop_db' };
  const constraints = ['node.role==worker', toPinConstraint('shop_db')];
  const expectPinned = async (): Promise<void> => {
    expect(await swarm.readConstraints('shop_db')).toEqual(constraints);
    expect(await swarm.listRunning('shop_db')).toMatchObject([{ hostname: home }]);
    expect(await swarm.listLabelled('shop_db')).toEqual([home]);
  };

  beforeAll(async () => {
    swarm = await startPinFixture();
    await swarm.deploy('shop', database('1'), withVolume);
    [home, other] = await swarm.findWorkers('shop_db');
  }, 240_000);
  afterAll(() => swarm?.system.stop());

  it('is pinned by its team with the command of the warning, and keeps its task', async () => {
    expect((await swarm.skep('service update --force shop_db --dry-run')).err).toContain(
      'Hint: Keep shop_db with its data: skep service pin shop_db\n',
    );
    const before = await swarm.listRunning('shop_db');
    await swarm.perform('pinService', { cluster: swarm.cluster, ...db, dryRun: true });
    expect(await swarm.listLabelled('shop_db')).toEqual([]);
    const { payload } = await swarm.perform('createApiKey', {
      name: 'team',
      role: 'OPERATOR',
      stacks: ['shop'],
    });
    const { id } = await swarm.run('pinService', db, payload.key);
    await expectPinned();
    // Docker's own rollback must not take the pin away.
    expect((await swarm.inspect('shop_db')).PreviousSpec.TaskTemplate.Placement.Constraints).toEqual(
      constraints,
    );
    expect(
      await swarm.system.as(payload.key)(
        `{ operation(id: "${id}") { summary } service(cluster: "${swarm.cluster}", id: "shop_db") { pin { isInEffect hosts { name } } } }`,
      ),
    ).toEqual({
      operation: { summary: `pinned shop_db to ${home}` },
      service: { pin: { isInEffect: true, hosts: [{ name: home }] } },
    });

    expect((await swarm.skep('service update --force shop_db --dry-run')).err).not.toContain(
      'without its data',
    );
    const unchanged = await swarm.deploy('shop', database('1'), withVolume);
    expect(listWarningCodes(unchanged)).not.toContain('OVERWRITES_CHANGES');
    expect((await swarm.plan('shop', database('1'), withVolume)).step.shop_db).toMatchObject({
      action: 'KEEP',
      restarts: 0,
    });
    expect(await swarm.listRunning('shop_db')).toEqual(before);
  });

  it('keeps its pin through a deployment, rollbacks and an update of all constraints', async () => {
    expect(listWarningCodes(await swarm.deploy('shop', database('2'), withVolume))).not.toContain(
      'LOCAL_DATA',
    );
    await expectPinned();
    await swarm.run('rollbackStack', { stack: 'shop', to: 1 });
    expect(await swarm.listReleases('shop_db')).toEqual(['1']);
    await expectPinned();
    const update = await swarm.run('updateService', { ...db, constraints: ['node.role!=manager'] });
    expect(JSON.stringify(update.warnings)).not.toContain('skep.pin');
    expect(await swarm.readConstraints('shop_db')).toEqual(['node.role!=manager', constraints[1]]);
    await swarm.run('rollbackService', db);
    await expectPinned();
  });

  it('refuses a host without its data, and changes of the label or the constraint', async () => {
    expect(await swarm.refuse('pinService', { ...db, hosts: [other] })).toMatchObject({ code: 'LOCAL_DATA' });
    for (const flags of [`--label-add Skep.Pin.shop_db=true ${other}`, `--label-rm skep.pin.shop_db ${home}`])
      expect((await swarm.skep(`node update ${flags}`)).err).toContain(
        'only skep service pin and unpin change',
      );
    expect((await swarm.skep(`service update --constraint-rm ${constraints[1]} shop_db`)).err).toContain(
      'skep service unpin shop_db',
    );
    await expectPinned();
  });

  it('has a problem when Docker drops the constraint, until its next step is run', async () => {
    await swarm.changeWithDocker('shop_db', (spec) => spec.TaskTemplate.Placement.Constraints.pop());
    const { nextStep } = await swarm.problems.waitFor('PIN_DROPPED');
    expect(nextStep.command).toBe(`skep service pin shop_db --host ${home}`);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await expectPinned();
    await swarm.problems.waitForNone();
  });

  it('is unpinned without a restart', async () => {
    const before = await swarm.listRunning('shop_db');
    expect(await swarm.skep('service unpin shop_db')).toMatchObject({ code: 0 });
    expect(await swarm.readConstraints('shop_db')).toEqual(['node.role==worker']);
    expect(await swarm.listLabelled('shop_db')).toEqual([]);
    await swarm.deploy('shop', database('1'), withVolume);
    expect(await swarm.listRunning('shop_db')).toEqual(before);
    const kinds = (await swarm.problems.history())
      .filter(({ change }) => change === 'ADDED')
      .map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind.startsWith('PIN_'))).toEqual(['PIN_DROPPED']);
  });
});
