// The order to hold pins, and each hold and release, are recorded with the cluster's protection as their actor.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { engines } from '../../../../support/engines.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import { createOutages, type Outages } from '../../../../support/outages.ts';
import { database, type PinFixture, startPinFixture, withVolume } from '../../../../support/pin-fixture.ts';
import { until } from '../../../../support/until.ts';

describe.skipIf(engines.kind === 'real')('the records of pin holds', { timeout: 120_000 }, () => {
  let swarm: PinFixture;
  let outages: Outages;
  let home: string;
  const folder = mkdtempSync(join(tmpdir(), 'skep-pin-holds-'));
  const failpoints = join(folder, 'failpoints');

  const listRecords = async (...actions: string[]): Promise<string[]> => {
    const { auditLog } = await swarm.system.graphql(
      'query($actions: [AuditAction!]) { auditLog(first: 100, filter: { actions: $actions }) { edges { node { phase summary actor { name } } } } }',
      { actions },
    );
    return auditLog.edges
      .filter(({ node }: any) => node.phase !== 'INTENT')
      .map(({ node }: any) => `${node.actor.name} ${node.summary.replace(/ \(at [^,]*\)$/, '')}`)
      .reverse();
  };
  const waitForRecords = (count: number, ...actions: string[]) =>
    until(
      async () => {
        const records = await listRecords(...actions);
        return records.length >= count ? records : null;
      },
      `${count} records of ${actions.join(', ')}`,
    );
  const waitForLabel = (value: string) =>
    until(() => outages.readPinLabel('shop_db', home) === value, `the pin's label is ${value}`);
  const expectedPair = () => [
    `Cluster protection held the pin of shop_db on ${home}`,
    `Cluster protection released the pin of shop_db on ${home}`,
  ];

  beforeAll(async () => {
    const agentEnv = () => ({
      SKEP_AGENT_ALLOW: 'default,services',
      SKEP_AGENT_FAILPOINTS: `file:${failpoints}`,
    });
    swarm = await startPinFixture({ processes: 'all', agentEnv });
    outages = createOutages(swarm.system.machines);
    await swarm.deploy('shop', database('1'), withVolume);
    [home] = await swarm.findWorkers('shop_db');
  }, 120_000);
  afterAll(async () => {
    await swarm?.system.stop();
    rmSync(folder, { recursive: true });
  });

  it('orders the manager’s agent once, with the first pin', async () => {
    expect(await listRecords('orderPinHolds')).toEqual([]);
    await swarm.run('pinService', { service: 'shop_db' });
    expect(await waitForRecords(1, 'orderPinHolds')).toEqual([
      `Cluster protection ordered ${at(swarm.system.members, 0).host.hostname} to hold the pins of Down nodes`,
    ]);
  });

  it('credits a hold and its release to the protection, and not to docker', async () => {
    const allowStops = outages.blockStops('shop_db');
    const listHistory = async () =>
      (await readHistoryLines(swarm.system.graphql, {})).filter((line) => /held|released/.test(line));
    await outages.cut(home);
    await until(async () => (await listHistory()).length === 1, 'the server has seen the hold');
    await outages.restore(home);
    allowStops();
    await until(async () => (await listHistory()).length === 2, 'the server has seen the release');
    const [held, released] = expectedPair();
    expect(await listHistory()).toEqual([
      `${held}: an old task may still write to the data`,
      `${released}: the old task has stopped`,
    ]);
    expect(await waitForRecords(2, 'holdPins', 'releasePins')).toEqual(expectedPair());
    expect(await listRecords('nodeChanged')).toEqual([]);
    await swarm.waitUntilOn('shop_db', home);
  });

  it('records later what the agent did while the server was down, also across its own restart', async () => {
    const { server, members } = swarm.system;
    await server.stop();
    await outages.cut(home);
    await waitForLabel('held');
    await outages.restore(home);
    await swarm.waitUntilOn('shop_db', home);
    await at(members, 0).agent.stop();
    await at(members, 0).agent.start();
    await server.start();
    expect(await waitForRecords(4, 'holdPins', 'releasePins')).toEqual([
      ...expectedPair(),
      ...expectedPair(),
    ]);
    expect(await listRecords('orderPinHolds')).toHaveLength(1);
    expect(outages.listOverlaps()).toEqual([]);
  });

  it('has journaled a hold before the engine is called, even if the agent dies right then', async () => {
    const { agent } = at(swarm.system.members, 0);
    writeFileSync(failpoints, 'pins.written=kill');
    const ended = agent.whenEnded();
    await outages.cut(home);
    await ended;
    expect(outages.readPinLabel('shop_db', home)).toBe('held');
    rmSync(failpoints);
    await agent.start();
    expect((await waitForRecords(5, 'holdPins', 'releasePins')).at(-1)).toMatch(
      /^Cluster protection held the pin of shop_db on \S+ \(at .+, result unknown\)$/,
    );
  });
});
