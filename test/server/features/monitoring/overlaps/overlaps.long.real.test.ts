// Overlaps are judged from the times that a real engine gives its containers.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { until } from '../../../../support/until.ts';
import { type OverlapFixture, startOverlapFixture } from './fixture.ts';

const ended = /^two tasks of \w+ wrote to/;
/** It takes two seconds to stop. */
const slowStop = {
  entrypoint: ['sh', '-c', 'date >> /data/rows; trap "sleep 2; exit 0" TERM; sleep 86400 & wait'],
};

describe.skipIf(engines.kind !== 'real')(`overlaps (${enginesLabel})`, { timeout: 300_000 }, () => {
  let swarm: OverlapFixture;

  const listContainerIds = async (name: string): Promise<string[]> =>
    (await callDocker<{ Id: string; Names: string[] }[]>(swarm.worker.host, 'GET', '/containers/json'))
      .filter(({ Names }) => Names[0]?.startsWith(`/${name}.`))
      .map(({ Id }) => Id);
  const waitForOneContainer = (name: string, oldId?: string): Promise<string> =>
    until(
      async () => {
        const [id, other] = await listContainerIds(name);
        return other || id === oldId ? undefined : id;
      },
      `${name} has one container`,
      120_000,
    );

  beforeAll(async () => {
    swarm = await startOverlapFixture();
  }, 300_000);
  afterAll(() => swarm?.system.stop());

  it('finds a scale by docker on a volume and a folder while the server was down', async () => {
    const name = await swarm.deployDatabase('shop', slowStop);
    await swarm.worker.host.exec?.(['mkdir', '-p', '/srv/uploads']);
    await swarm.changeWithDocker(name, (spec) => {
      spec.TaskTemplate.ContainerSpec.Mounts.push({
        Type: 'bind',
        Source: '/srv/uploads/',
        Target: '/uploads',
      });
    });
    await until(
      async () => (await swarm.inspect(name)).UpdateStatus?.State === 'completed',
      'it is updated',
      60_000,
    );
    await swarm.system.server.stop();
    await swarm.scaleWithDocker(name, 2);
    await swarm.scaleWithDocker(name, 1);
    await waitForOneContainer(name);
    await swarm.system.server.start();
    const { what, cause } = at(await swarm.waitForOverlaps(name, ended), 0);
    expect(what).toContain('volume shop_data');
    expect(what).toContain('bind mount /srv/uploads');
    expect(cause).toMatch(/for \d+ s: several replicas ran on one node/);
  });

  it('finds a start-first update while the server and the agent were down', async () => {
    const name = await swarm.deployDatabase('blog', slowStop);
    await Promise.all([swarm.system.server.stop(), swarm.worker.agent.stop()]);
    await swarm.updateWithDocker(name, 'start-first');
    await waitForOneContainer(name);
    await swarm.system.server.start();
    await swarm.worker.agent.start();
    expect(at(await swarm.waitForOverlaps(name, ended), 0).cause).toMatch(
      /for \d+ s: its updates start the new task before/,
    );
  });

  it('reports no stop-first update, power cut, crash or restart of the engine', async () => {
    const { host, agent } = swarm.worker;
    const name = await swarm.deployDatabase('wiki', slowStop);
    let id = await waitForOneContainer(name);
    await swarm.updateWithDocker(name, 'stop-first');
    id = await waitForOneContainer(name, id);
    for (const fault of ['powerOff', 'kill9', 'stop'] as const) {
      // After the power cut, the agent sees the old and the new container in one scan.
      if (fault === 'powerOff') await agent.stop();
      await host[fault]();
      await host.start();
      id = await waitForOneContainer(name, id);
      if (fault === 'powerOff') await agent.start();
    }
    // The report of a later overlap shows that the agent has scanned and reported everything before it.
    const control = await swarm.deployDatabase('control', slowStop);
    await swarm.updateWithDocker(control, 'start-first');
    await swarm.waitForOverlaps(control, ended);
    await swarm.expectNoOverlapEver(name);
    for (const other of ['shop_db', 'blog_db']) expect(await swarm.listOverlaps(other)).toHaveLength(1);
  });
});
