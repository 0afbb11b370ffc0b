// Tests demotions after which the remaining managers are slow to commit the node's new role.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { changeNode, listNodes } from '../../../support/docker.ts';
import { readOperation, startOperation, waitForOperation } from '../../../support/operations.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe('a demotion whose new role is not committed, on SIMULATED engines', () => {
  let system: System;

  const startDemotion = async (index: number): Promise<string> => {
    const nodes = [at(system.members, index).host.hostname];
    const input = { nodes, override: ['NO_FAULT_TOLERANCE'], reason: 'a test' };
    return (await startOperation(system.graphql, 'demoteNodes', input)).id;
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 10 }, hosts: 3 });
    await system.formSwarm({ managers: 3 });
  });
  afterAll(() => system?.stop());

  it('waits beyond the time of a renewal, and starts that time when the role is committed', async () => {
    const id = await system.whileHolding('workerRole', async () => {
      const id = await startDemotion(1);
      await until(async () => {
        const { steps } = await readOperation(system.graphql, id);
        return steps.at(-1)?.name === 'await worker certificate';
      }, 'it waits for the certificate');
      await system.machines.clock.delay(15_000);
      expect(await readOperation(system.graphql, id)).toMatchObject({ state: 'RUNNING' });
      return id;
    });
    const { state, steps } = await waitForOperation(system.graphql, id);
    expect(state).toBe('SUCCEEDED');
    const { detail, startedAt, endedAt } = steps.at(-1);
    expect(detail).toBe('waited 12 seconds, in which Docker renews the certificate');
    expect(Date.parse(endedAt) - Date.parse(startedAt)).toBeGreaterThan(26_000);
  });

  it('fails in the end, and says not to restart the machine', async () => {
    const done = await system.whileHolding('workerRole', async () =>
      waitForOperation(system.graphql, await startDemotion(2), 60_000),
    );
    expect(done.state).toBe('FAILED');
    expect(done.targets).toMatchObject([{ failure: { code: 'NOT_OBSERVED' } }]);
    expect(done.failure.hint).toContain('do not restart the machine yet');
  }, 90_000);

  it('a promotion after it waits until writes are committed, and then for the certificate', async () => {
    const getHost = (index: number) => at(system.members, index).host;
    const [first, second, third] = [getHost(0), getHost(1), getHost(2)];
    const findSecond = async () =>
      (await listNodes(first)).find(({ Description }) => Description.Hostname === second.hostname);
    const { id, releasedAt } = await system.whileHolding('raftCatchUp', async () => {
      await changeNode(first, (await findSecond())?.ID ?? '', () => ({ Role: 'manager' }));
      await until(async () => (await findSecond())?.ManagerStatus, 'it copies the raft log');
      const { id } = await startOperation(system.graphql, 'promoteNodes', { nodes: [third.hostname] });
      await until(async () => {
        const { steps } = await readOperation(system.graphql, id);
        expect(steps).toMatchObject([
          { name: 'await worker certificate', detail: expect.stringContaining('has not answered yet') },
        ]);
        return true;
      }, 'it waits for a write');
      return { id, releasedAt: system.now().getTime() };
    });
    const { state, steps } = await waitForOperation(system.graphql, id);
    expect(state).toBe('SUCCEEDED');
    const update = steps.find(({ name }: { name: string }) => name === 'update');
    expect(Date.parse(update.startedAt) - releasedAt).toBeGreaterThanOrEqual(12_000);
  });
});
