// The life of ephemeral hosts on simulated engines: they vanish, return and leave, unless they have data.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import {
  createEphemeralFixture,
  type EphemeralFixture,
  type EphemeralMachine,
  runLeave,
} from '../../../../support/ephemeral-fixture.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { createService, listRunningTasks } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';

describe('ephemeral hosts', () => {
  let system: System;
  let fixture: EphemeralFixture;
  let lineId: string;
  let plain: EphemeralMachine;
  let withData: EphemeralMachine;

  const countFreeUses = async (): Promise<number> =>
    (await system.graphql('{ enrolments { id hostsLeft } }')).enrolments.find(({ id }: any) => id === lineId)
      .hostsLeft;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
    fixture = createEphemeralFixture(system, await system.formSwarm());
    const { id, secret } = await fixture.createLine(2);
    lineId = id;
    const dataHost = await system.machines.addHost();
    writeVolume(dataHost, 'uploads', { 'a.txt': 'the only copy' });
    [plain, withData] = await Promise.all([fixture.boot(secret), fixture.boot(secret, {}, dataHost)]);
    await createService(at(system.members, 0).host, { name: 'web', replicas: 3 });
    await createService(at(system.members, 0).host, { name: 'exporter', mode: { Global: {} } });
    await until(
      async () => (await listRunningTasks(at(system.members, 0).host, plain.nodeId)).length === 2,
      'tasks run on the machine',
    );
  });
  afterAll(async () => {
    await fixture?.stop();
    await system?.stop();
  });

  it('refuses the leave of a host that is not ephemeral, or has data', async () => {
    const [permanent, stateful] = await Promise.all([
      runLeave(at(system.members, 0).agent),
      runLeave(withData.agent),
    ]);
    expect(permanent).toEqual({ code: 1, output: expect.stringContaining('This host is not ephemeral') });
    expect(stateful).toEqual({
      code: 1,
      output: expect.stringContaining('because it has data: volume uploads'),
    });
    expect(await fixture.readHost(withData.hostId)).toMatchObject({ node: { availability: 'ACTIVE' } });
  });

  it('removes one that vanishes without a problem or an outage, and keeps one with data', async () => {
    expect(await countFreeUses()).toBe(0);
    await fixture.cut(withData);
    await waitForProblem(system, 'NODE_DOWN', ({ cause }) =>
      cause.includes('Skep keeps it, because it has data'),
    );
    await fixture.cut(plain);
    await fixture.waitUntilRemoved(plain);
    expect(await fixture.readHost(withData.hostId)).toMatchObject({ node: { id: withData.nodeId } });
    expect(await countFreeUses()).toBe(1);
    const problems = (await readProblemHistory(system.dir)).filter(
      ({ kind }) => kind !== 'AGENT_RUNTIME_UNSUPPORTED',
    );
    expect(JSON.stringify(problems)).not.toContain(plain.host.hostname);
    const { outages } = await system.graphql('{ outages { edges { node { nodeId } } } }');
    expect(outages.edges).toEqual([{ node: { nodeId: withData.nodeId } }]);
    const removals = await until(
      async () => (await readHistoryLines(system.graphql, { kinds: ['REMOVED'] })).join() || null,
      'the history has the removal',
    );
    expect(removals).toMatch(new RegExp(`^line:${lineId} removed .*it has been gone for 1 minute$`));
  });

  it('lets it return as the same host', async () => {
    await fixture.heal(plain);
    const nodeId = await fixture.waitUntilJoined(plain.hostId);
    expect(await fixture.readHost(plain.hostId)).toMatchObject({
      name: plain.host.hostname,
      isEphemeral: true,
      memberships: [{ nodeId }, { nodeId: plain.nodeId }],
    });
    expect(await countFreeUses()).toBe(0);
  });

  it('lets it leave, and return only after a boot', async () => {
    expect(await runLeave(plain.agent)).toEqual({ code: 0, output: expect.stringContaining('has left') });
    await fixture.waitUntilRemoved(plain);
    expect((await readHistoryLines(system.graphql, { kinds: ['REMOVED'] })).at(-1)).toBe(
      `line:${lineId} removed ${plain.host.hostname} from the node list: the host asked to leave`,
    );
    await fixture.waitForRefusal(plain, 'joins again after its next boot');
    await plain.agent.stop();
    plain.env.SKEP_AGENT_BOOT_ID = 'next-boot';
    await plain.agent.start();
    await fixture.waitUntilJoined(plain.hostId);
  });
});
