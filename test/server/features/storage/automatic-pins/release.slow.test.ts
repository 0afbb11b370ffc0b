// A cache leaves its automatic pin while its node is Down, and protected data does not.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type AutomaticPinFixture, startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { listNodes } from '../../../../support/docker.ts';
import { waitUntilIdle } from '../../../../support/operations.ts';
import { database, withVolume } from '../../../../support/pin-fixture.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const label = 'skep.disposable-volumes';
const names = ['labelled', 'detached', 'unpinned', 'tied', 'shop_db'];

let swarm: AutomaticPinFixture;
let [home, other] = ['', ''];

const readLabel = async (name: string): Promise<string | undefined> =>
  (await listNodes(swarm.host)).find(({ Description }) => Description.Hostname === home)?.Spec.Labels?.[
    `skep.pin.${name}`
  ];

const expectReleased = async (name: string): Promise<void> => {
  await swarm.waitUntilOn(name, other);
  await until(async () => (await readLabel(name)) === undefined, `the label of ${name} is gone`, 60_000);
  const { Spec, PreviousSpec } = await swarm.inspect(name);
  expect(JSON.stringify([Spec, PreviousSpec])).not.toContain('skep.pin');
};

beforeAll(async () => {
  swarm = await startAutomaticPinFixture();
  [home, other] = [at(swarm.workers, 0), at(swarm.workers, 1)];
  await swarm.skep(`node update --availability pause ${other}`);
  await Promise.all([
    ...['labelled', 'detached', 'unpinned'].map((name) => swarm.createWithDocker(name)),
    swarm.createWithDocker('tied', { constraints: [`node.hostname==${home}`] }),
    swarm.deploy('shop', database('1'), withVolume),
  ]);
  await swarm.skep(`node update --availability active ${other}`);
  await swarm.skep('swarm update --protect');
  for (const name of names) await swarm.waitUntilPinned(name);
  await at(swarm.system.members, 1).host.powerOff();
  for (const name of names)
    await until(async () => (await readLabel(name)) === 'held', `${name} is held`, 90_000);
}, 400_000);
afterAll(() => swarm?.system.stop());

it('ends the pin in the write that adds the label', async () => {
  const { code, err } = await swarm.skep(`service update --label-add ${label}=true labelled`);
  expect([code, err.match(/\([A-Z_]+\)/g)], err).toEqual([0, ['(PIN_REMOVED)']]);
  await expectReleased('labelled');
}, 120_000);

it('does so without waiting too', async () => {
  expect((await swarm.skep(`service update --detach --label-add ${label}=true detached`)).code).toBe(0);
  expect(await swarm.isPinned('detached')).toBe(false);
  await expectReleased('detached');
}, 120_000);

it('ends the pin in the deployment of a stack file with the label', async () => {
  const operation = await swarm.deploy('shop', database('1', { labels: { [label]: 'true' } }), withVolume);
  expect(listWarningCodes(operation)).toEqual(['PIN_REMOVED']);
  await expectReleased('shop_db');
}, 120_000);

it('lets an unpin replace an update that the pin blocks, once its check is overridden', async () => {
  const update = swarm.perform('updateService', {
    cluster: swarm.cluster,
    service: 'unpinned',
    env: [{ name: 'V', value: '2' }],
  });
  await until(
    async () => (await swarm.inspect('unpinned')).Spec.TaskTemplate.ContainerSpec.Env[0] === 'V=2',
    'it is written',
  );
  const refused = await swarm.skep('service unpin unpinned');
  expect([refused.code, refused.err]).toEqual([3, expect.stringContaining('--override local-data')]);
  const { code, err } = await swarm.skep('service unpin unpinned --override local-data --reason cache');
  expect(code, err).toBe(0);
  expect((await update).state).toBe('CANCELLED');
  await expectReleased('unpinned');
  expect(await swarm.listReleases('unpinned')).toEqual(['2']);
}, 120_000);

it('refuses an unpin that would only end the hold', async () => {
  await waitUntilIdle(swarm.system);
  expect((await swarm.refuse('unpinService', { service: 'tied' })).message).toContain(
    'while its old task there still writes',
  );
  expect([await swarm.isPinned('tied'), await readLabel('tied')]).toEqual([true, 'held']);
});
