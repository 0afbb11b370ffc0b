// The rules that keep a second task off pinned data: pins for ties, the limit of replicas, and the order start-first.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { writeRow } from '../../../../e2e/volumes/lab.ts';
import { at } from '../../../../support/at.ts';
import type { AutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import { createOutages } from '../../../../support/outages.ts';
import { database, toPinConstraint, withVolume } from '../../../../support/pin-fixture.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

let swarm: AutomaticPinFixture;
let first: string;
let second: string;

const on = (hostname: string): string => `node.hostname==${hostname}`;
const readLimit = async (name: string): Promise<number> =>
  (await swarm.inspect(name)).Spec.TaskTemplate.Placement.MaxReplicas ?? 0;
const waitUntilNoProblem = (name: string): Promise<unknown> =>
  until(async () => (await swarm.listProblems(name)).length === 0, `${name} has no problem`, 60_000);
const override = { override: ['PROTECTED_DATA'], reason: 'test' };

beforeAll(async () => {
  swarm = await startAutomaticPinFixture();
  // The simulator runs a start-first update as Swarm does only with this.
  if (swarm.system.machines.world) createOutages(swarm.system.machines);
  [first, second] = [at(swarm.workers, 0), at(swarm.workers, 1)];
}, 240_000);
afterAll(() => swarm?.system.stop());

describe(`a service that its own constraint ties to a node (${enginesLabel})`, () => {
  it('gets a pin without a restart', async () => {
    await swarm.createWithDocker('tied', { constraints: [on(first)] });
    const taskIds = await swarm.listTaskIds('tied');
    const { err } = await swarm.skep('swarm update --protect');
    expect(err).toMatch(/network cut \(PIN_ADDED\).*already tied to/s);
    expect(err).not.toContain('while its host is down');
    expect(await swarm.readConstraints('tied')).toEqual([on(first), toPinConstraint('tied')]);
    expect([await readLimit('tied'), await swarm.listTaskIds('tied')]).toEqual([1, taskIds]);
  });

  it('follows a new constraint from Skep, which is refused only for its data', async () => {
    // An empty volume does not count as left behind, so there would be no move to accept.
    writeRow(at(swarm.system.members, 1), 'row', 'tied_data');
    const input = { service: 'tied', constraints: [on(second)] };
    const { message } = await swarm.refuse('updateService', input);
    expect(message).toMatch(/without its data/);
    expect(message).not.toMatch(/pinned/);
    await swarm.run('updateService', { ...input, ...override });
    await swarm.waitUntilOn('tied', second);
    expect([await swarm.readConstraints('tied'), await readLimit('tied')]).toEqual([[on(second)], 0]);
    await swarm.run('acceptDataMove', { service: 'tied' });
    await swarm.waitUntilPinned('tied');
    expect(await swarm.listLabelled('tied')).toEqual([second]);
  });

  it('follows a new constraint from a stack file', async () => {
    const tiedTo = (hostname: string) => database('1', { placement: { constraints: [on(hostname)] } });
    await swarm.deploy('crm', tiedTo(first), withVolume);
    expect(await swarm.isPinned('crm_db')).toBe(true);
    const operation = await swarm.deploy('crm', tiedTo(second), { ...withVolume, ...override });
    expect(listWarningCodes(operation)).not.toContain('PIN_CONFLICT');
    await swarm.waitUntilOn('crm_db', second);
  });

  it('follows a new constraint from docker', async () => {
    await swarm.createWithDocker('moved', { constraints: [on(first)] });
    await swarm.waitUntilPinned('moved');
    await swarm.changeWithDocker('moved', ({ TaskTemplate }) => {
      TaskTemplate.Placement.Constraints = [toPinConstraint('moved'), on(second)];
    });
    await swarm.waitUntilOn('moved', second);
  });

  it('keeps its pin when the constraint is removed', async () => {
    await swarm.createWithDocker('freed', { constraints: [on(first)] });
    await swarm.waitUntilPinned('freed');
    await swarm.run('updateService', { service: 'freed', constraints: [] });
    expect(await swarm.readConstraints('freed')).toEqual([toPinConstraint('freed')]);
    expect(await swarm.listTaskIds('freed')).toHaveLength(1);
  });
});

describe(`the pin of one replica (${enginesLabel})`, () => {
  it('has a limit that no plan or export shows', async () => {
    await swarm.deploy('shop', database('1'), withVolume);
    expect(await readLimit('shop_db')).toBe(1);
    const before = await swarm.inspect('shop_db');
    await swarm.deploy('shop', database('1'), withVolume);
    expect(await swarm.inspect('shop_db')).toEqual(before);
    const { out } = await swarm.skep('stack export shop');
    expect(out).toContain(toPinConstraint('shop_db'));
    expect(out).not.toMatch(/max.replicas/);
  });

  it('keeps the second replica of docker pending, also through a change with Skep', async () => {
    const running = await swarm.listRunning('shop_db');
    await swarm.changeWithDocker('shop_db', ({ Mode }) => {
      Mode.Replicated.Replicas = 2;
    });
    const { nextStep } = await swarm.waitForProblem('shop_db', 'PIN_BLOCKS_TASK', /has 2 replicas/);
    expect((await swarm.skep('service update --detach --label-add a=b shop_db')).err).toContain(
      'PIN_CONFLICT',
    );
    expect([await readLimit('shop_db'), await swarm.listRunning('shop_db')]).toEqual([1, running]);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await waitUntilNoProblem('shop_db');
    expect([await readLimit('shop_db'), await swarm.listRunning('shop_db')]).toEqual([1, running]);
  });

  it('keeps a start-first update of docker pending', async () => {
    await swarm.changeWithDocker('shop_db', (spec) => {
      spec.UpdateConfig = { ...spec.UpdateConfig, Order: 'start-first' };
      spec.RollbackConfig = { ...spec.RollbackConfig, Order: 'start-first' };
    });
    await swarm.waitForProblem('shop_db', 'START_FIRST_ON_DATA', /stays pending/);
    expect((await swarm.refuse('updateService', { service: 'shop_db', forceUpdate: true })).message).toMatch(
      /stays pending/,
    );
    await swarm.changeWithDocker('shop_db', ({ TaskTemplate }) => {
      TaskTemplate.ContainerSpec.Env = ['V=2'];
    });
    const { nextStep } = await swarm.waitForProblem('shop_db', 'PIN_BLOCKS_TASK', /start-first/);
    const running = await swarm.listRunning('shop_db');
    expect((await swarm.skep('service ps shop_db')).err).toContain('skep service rollback shop_db');
    const stopFirst = { service: 'shop_db', updateConfig: { order: 'STOP_FIRST' } };
    expect((await swarm.refuse('updateService', stopFirst)).message).toMatch(
      /while the old one still writes/,
    );
    const { code, err } = await swarm.problems.runStep(nextStep);
    expect(code, err).toBe(0);
    const order = await swarm.waitForProblem('shop_db', 'START_FIRST_ON_DATA');
    expect((await swarm.skep('service ps shop_db')).err).not.toContain('does not run');
    expect(await swarm.problems.runStep(order.nextStep)).toMatchObject({ code: 0 });
    expect([await swarm.listReleases('shop_db'), await swarm.listRunning('shop_db')]).toEqual([
      ['1'],
      running,
    ]);
    await waitUntilNoProblem('shop_db');
  });

  it('lifts the limit for a scale through Skep, and has it again after a release', async () => {
    const scale = (replicas: number) => ({ services: [{ service: 'shop_db', replicas }] });
    expect((await swarm.refuse('scaleService', scale(2))).message).toMatch(/two tasks may write/);
    await swarm.run('scaleService', { ...scale(2), ...override });
    expect(await swarm.listRunning('shop_db')).toHaveLength(2);
    await swarm.run('scaleService', scale(1));
    expect(await readLimit('shop_db')).toBe(0);
    await swarm.deploy('shop', database('3'), withVolume);
    expect(await readLimit('shop_db')).toBe(1);
    await swarm.run('rollbackService', { service: 'shop_db' });
    expect(await swarm.listReleases('shop_db')).toEqual(['1']);
  });

  it('gives the user’s own limit back with the pin', async () => {
    await swarm.run('updateService', { service: 'freed', maxReplicasPerNode: 3 });
    expect(await readLimit('freed')).toBe(1);
    await swarm.run('unpinService', { service: 'freed' });
    expect([await readLimit('freed'), (await swarm.inspect('freed')).Spec.Labels]).toEqual([3, {}]);
  });
});

describe(`the order start-first on protected data (${enginesLabel})`, () => {
  it('warns when it is set, and is a problem afterwards', async () => {
    await swarm.createWithDocker('mail');
    await swarm.waitUntilPinned('mail');
    const { code, err } = await swarm.skep('service update --update-order start-first mail');
    expect([code, await readLimit('mail')]).toEqual([0, 0]);
    expect(err).toContain('TWO_WRITERS');
    const { alternativeStep } = await swarm.waitForProblem(
      'mail',
      'START_FIRST_ON_DATA',
      /two tasks may write/,
    );
    expect(await swarm.problems.runStep(alternativeStep)).toMatchObject({ code: 0 });
    await waitUntilNoProblem('mail');
  });

  it('keeps a new service from getting a pin, and a problem names the choice', async () => {
    const services = database('1', { update_config: { order: 'start-first', monitor: '1s' } });
    const codes = listWarningCodes(await swarm.deploy('wiki', services, withVolume));
    expect(codes).toEqual(expect.arrayContaining(['TWO_WRITERS', 'UNPINNED_DATA']));
    const { nextStep, alternativeStep } = await swarm.waitForProblem(
      'wiki_db',
      'UNPINNED_DATA',
      /start-first/,
    );
    expect([alternativeStep.command, await swarm.isPinned('wiki_db')]).toEqual([
      'skep service pin wiki_db',
      false,
    ]);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await swarm.waitUntilPinned('wiki_db');
    expect(await readLimit('wiki_db')).toBe(1);
  });
});

it('warns once about a slow stop, with the pin', async () => {
  const services = (release: string) => ({ db: { ...database(release).db, stop_grace_period: '60s' } });
  expect(listWarningCodes(await swarm.deploy('slow', services('1'), withVolume))).toContain('SLOW_STOP');
  const dryRun = await swarm.deploy('slow', services('2'), { ...withVolume, dryRun: true });
  expect(listWarningCodes(dryRun)).not.toContain('SLOW_STOP');
});
