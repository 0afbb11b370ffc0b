// An overlap on protected data is an error that stays until a user dismisses it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { engines } from '../../../../support/engines.ts';
import { createOutages, type Outages } from '../../../../support/outages.ts';
import { until } from '../../../../support/until.ts';
import { startReceiver } from '../webhooks/receiver.ts';
import { type OverlapFixture, startOverlapFixture } from './fixture.ts';

const ended = /^two tasks of \w+ wrote to/;
const open = /^two tasks of \w+ write to/;

describe.skipIf(engines.kind === 'real')('overlaps on protected data', { timeout: 180_000 }, () => {
  let swarm: OverlapFixture;
  let outages: Outages;
  let home: string;

  const overlapByUpdate = async (
    name: string,
    whileOpen = async (): Promise<unknown> => null,
  ): Promise<void> => {
    const allowStops = outages.blockStops(name);
    await swarm.updateWithDocker(name, 'start-first');
    await whileOpen();
    allowStops();
    await swarm.waitForOneTask(name);
  };

  beforeAll(async () => {
    swarm = await startOverlapFixture();
    outages = createOutages(swarm.system.machines);
    home = swarm.worker.host.hostname;
  }, 120_000);
  afterAll(() => swarm?.system.stop());

  it('reports a return from Down until it is dismissed, and then reports the next overlap', async () => {
    const name = await swarm.deployDatabase('shop');
    const receiver = await startReceiver();
    await swarm.system.graphql(
      'mutation($url: String!) { createNotificationChannel(input: { name: "ops", type: JSON, url: $url }) { operation { id } } }',
      { url: receiver.url },
    );
    const allowStops = outages.blockStops(name);
    await outages.cut(home);
    await outages.restore(home);
    const { id } = at(await swarm.waitForOverlaps(name, open), 0);
    allowStops();
    const problem = at(await swarm.waitForOverlaps(name, ended), 0);
    expect(problem).toMatchObject({
      id,
      severity: 'ERROR',
      what: `two tasks of shop_db wrote to the volume shop_data on ${home} at the same time`,
      cause: expect.stringMatching(
        /^both ran at .* UTC, for \d+ (s|min): the new task started before .* only after a minute, or much later\. .*: skep service pin shop_db$/,
      ),
      nextStep: {
        text: expect.stringMatching(/^Check the data of shop_db.*restore a backup from before/),
        command: `skep dismiss ${id}`,
      },
    });
    await until(
      () => JSON.stringify(receiver.received).includes('two tasks of shop_db'),
      'a channel has it',
      60_000,
    );
    await receiver.close();

    await swarm.system.server.stop();
    await swarm.system.server.start();
    expect(await swarm.skep('problems')).toMatchObject({
      code: 7,
      out: expect.stringContaining(problem.what),
    });
    expect(await swarm.skep(`dismiss ${id} --dry-run`)).toMatchObject({ code: 0 });
    expect(await swarm.listOverlaps(name)).toHaveLength(1);
    expect(await swarm.skep("dismiss shop_db --reason 'no row is lost' --format json")).toMatchObject({
      code: 0,
      out: expect.stringContaining('"SUCCEEDED"'),
    });
    expect(await swarm.listOverlaps(name)).toEqual([]);
    const { out } = await swarm.skep('audit --action dismissProblem');
    expect(out).toMatch(/dismissProblem +shop_db +OUTCOME +SUCCEEDED +no row is lost/);
    expect(await swarm.refuse('dismissProblem', { cluster: undefined, problem: id })).toMatchObject({
      code: 'NOT_FOUND',
    });

    await overlapByUpdate(name, () => swarm.waitForOverlaps(name, open));
    const next = at(await swarm.waitForOverlaps(name, ended), 0);
    expect(next.id).not.toBe(id);
    const cure = /skep (service update --update-order stop-first .*shop_db)$/.exec(next.cause)?.[1];
    expect(await swarm.skep(cure ?? expect.fail(next.cause))).toMatchObject({ code: 0 });
    expect(await swarm.problems.runStep(next.nextStep)).toMatchObject({ code: 0 });
    await swarm.waitForOverlaps(name);
  });

  it('lists replicas on one volume as one problem, whose step ends the sharing', async () => {
    const name = await swarm.deployDatabase('twins');
    await swarm.scaleWithDocker(name, 3);
    const problem = at(await swarm.waitForOverlaps(name, /^several tasks/), 0);
    expect(problem).toMatchObject({
      kind: 'TWO_WRITERS',
      severity: 'ERROR',
      nextStep: { command: `skep service scale ${name}=1` },
    });
    await swarm.waitForAgent('the server has the open overlap', ({ isSent }) => isSent);
    expect(await swarm.skep(`dismiss ${name}`)).toMatchObject({
      err: expect.stringContaining('cannot be dismissed'),
    });
    expect(await swarm.listOverlaps(name)).toHaveLength(1);
    expect(await swarm.problems.runStep(problem.nextStep)).toMatchObject({ code: 0 });
    expect(at(await swarm.waitForOverlaps(name, ended), 0).cause).toMatch(
      /several replicas ran on one node.*--replicas-max-per-node 1/,
    );
  });

  it('forgets an open overlap when its data is labelled as safe to share', async () => {
    const name = await swarm.deployDatabase('files');
    await swarm.scaleWithDocker(name, 2);
    const { alternativeStep } = at(await swarm.waitForOverlaps(name, /^several tasks/), 0);
    await swarm.waitForAgent('the server has the open overlap', ({ isSent }) => isSent);
    expect(await swarm.problems.runStep(alternativeStep ?? expect.fail('no alternative'))).toMatchObject({
      code: 0,
    });
    await swarm.waitForOverlaps(name);
    await swarm.scaleWithDocker(name, 1);
    await swarm.waitForDelivery();
    expect(await swarm.listOverlaps(name)).toEqual([]);
  });

  it('finds a scale by docker while the server was down, although the agent has restarted since', async () => {
    const name = await swarm.deployDatabase('blog');
    await swarm.system.server.stop();
    await swarm.scaleWithDocker(name, 2);
    await swarm.waitForAgent('the agent has noted the overlap', ({ isOpen }) => isOpen);
    await swarm.scaleWithDocker(name, 1);
    await swarm.waitForAgent('the agent has noted its end', ({ isOpen }) => !isOpen);
    await swarm.worker.agent.stop();
    await swarm.system.server.start();
    await swarm.worker.agent.start();
    await swarm.waitForOverlaps(name, ended);
  });

  it('finds an overlap that the agent has not seen, which outlasts its service, and shows it only to its team', async () => {
    const name = await swarm.deployDatabase('wiki');
    await swarm.worker.agent.stop();
    const allowStops = outages.blockStops(name);
    await swarm.updateWithDocker(name, 'start-first');
    const startedAt = swarm.system.now().getTime();
    await until(() => swarm.system.now().getTime() > startedAt + 10, 'the overlap has a length');
    allowStops();
    await swarm.waitForOneTask(name);
    await swarm.worker.agent.start();
    const { id } = at(await swarm.waitForOverlaps(name, ended), 0);
    await callDocker(swarm.host, 'DELETE', `/services/${name}`);
    await until(async () => !(await swarm.skep('service ls')).out.includes(name), 'the service is gone');

    const createKey = async (role: string, stack: string): Promise<string> =>
      (await swarm.skep(`key create ${role}-${stack} --grant ${role}:stack=${stack} --quiet`)).out.trim();
    const [team, reader, other] = [
      await createKey('operator', 'wiki'),
      await createKey('viewer', 'wiki'),
      await createKey('operator', 'zebra'),
    ];
    const listVisible = async (key: string) =>
      (await swarm.system.as(key)('{ problems { id kind nextStep { command } } }')).problems.filter(
        ({ kind }: { kind: string }) => kind === 'VOLUME_OVERLAP',
      );
    const dismiss = (key: string) => swarm.perform('dismissProblem', { problem: id }, key);
    expect(await listVisible(other)).toEqual([]);
    expect(await dismiss(other)).toMatchObject({ failure: { code: 'NOT_FOUND' } });
    expect(await dismiss(reader).catch((error: Error) => ({ failure: error }))).toMatchObject({
      failure: { message: expect.stringContaining('problem:silence') },
    });
    expect(await listVisible(team)).toMatchObject([{ id, nextStep: { command: `skep dismiss ${id}` } }]);
    expect(await dismiss(team)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await listVisible(team)).toEqual([]);
  });

  it('reports neither a stop-first update, nor a reboot, nor data that is safe to share or unprotected', async () => {
    const name = await swarm.deployDatabase('quiet');
    const shared = await swarm.deployDatabase('logs', {}, { 'skep.concurrent-writers': 'true' });
    await swarm.updateWithDocker(name, 'stop-first');
    await outages.powerOff(home);
    await outages.restore(home);
    await Promise.all([name, shared].map((service) => swarm.waitUntilOn(service, home)));
    const waitUntilJudged = () => swarm.waitForAgent('the server has judged it', ({ isSent }) => isSent);
    await overlapByUpdate(shared, waitUntilJudged);
    await swarm.waitForDelivery();
    await swarm.run('updateCluster', { protection: 'NONE' });
    await overlapByUpdate(name, waitUntilJudged);
    await swarm.waitForDelivery();
    for (const service of [name, shared]) await swarm.expectNoOverlapEver(service);
  });
});
