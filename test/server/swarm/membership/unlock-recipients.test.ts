// Tests that an unlock key that Skep reads itself goes only to a host that the cluster lists as a manager.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listJournaledCommands } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi, waitForStepDown } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe(`the recipients of the unlock key (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let manager: Member;
  let worker: Member;

  const countUnlocks = (member: Member): number =>
    listJournaledCommands([member]).filter(({ kind }) => kind === 'UnlockSwarm').length;
  const restartEngine = async ({ host }: Member): Promise<void> => {
    await host.stop();
    await host.start();
  };
  const waitUntilLocked = ({ hostId }: Member) =>
    until(async () => {
      const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { localState } } }', {
        id: hostId,
      });
      return host.swarm?.localState === 'LOCKED';
    }, 'the host is locked');

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 4 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    [manager, worker] = [at(system.members, 2), at(system.members, 3)];
    expect((await perform('updateCluster', { cluster, autolock: true })).state).toBe('SUCCEEDED');
  });
  afterAll(() => system?.stop());

  it.runIf(engines.kind === 'simulated')(
    'an unlock that resumes after a restart sends the key to the manager, and not to the worker',
    async () => {
      await restartEngine(manager);
      await waitUntilLocked(manager);
      const engine = at(system.machines.world?.engines() ?? [], 2);
      engine.fault({ match: 'POST /swarm/unlock', kind: 'hold', when: 'before' });
      const { id } = await startOperation(system.graphql, 'unlockHosts', {
        hosts: [manager.hostId, worker.hostId],
      });
      await until(() => countUnlocks(manager) === 1, 'the agent has the command');
      await system.server.stop();
      engine.clearFaults();
      await system.server.start();
      await waitForAgents(system.graphql);
      expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
      expect(countUnlocks(worker)).toBe(0);
    },
  );

  it('a worker that is locked in a swarm of its own gets only a key from the caller', async () => {
    const engine = createEngineApi(worker.host);
    await worker.agent.stop();
    await engine.post('/swarm/leave');
    const Spec = { EncryptionConfig: { AutoLockManagers: true } };
    await engine.post('/swarm/init', {
      ListenAddr: '0.0.0.0:2377',
      AdvertiseAddr: worker.host.address,
      Spec,
    });
    const { UnlockKey } = await engine.get('/swarm/unlockkey');
    await restartEngine(worker);
    await worker.agent.start();
    await waitUntilLocked(worker);

    const refused = await perform('unlockHosts', { hosts: [worker.hostId] });
    expect(countUnlocks(worker)).toBe(0);
    expect(refused).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'UNLOCK_KEY_NEEDED', message: expect.stringContaining('not list it as a manager') },
    });

    await perform('unlockHosts', { hosts: [worker.hostId], unlockKey: UnlockKey });
    expect((await engine.get('/info')).Swarm.LocalNodeState).toBe('active');
  });

  it('without a leader, a stored key goes to an owner, and to no manager', async () => {
    const { key } = (await perform('createApiKey', { name: 'admin', role: 'ADMIN' })).payload;
    const admin = createPerform(system.server.url, key);
    expect(await admin('rotateUnlockKey', { cluster })).toMatchObject({ state: 'SUCCEEDED' });
    const engine = createEngineApi(at(system.members, 0).host);
    const { UnlockKey } = await engine.get('/swarm/unlockkey');
    const locked = system.members.slice(1, 3);
    await Promise.all(locked.map(restartEngine));
    await Promise.all(locked.map(waitUntilLocked));
    await waitForStepDown(engine);
    const before = locked.map(countUnlocks);

    expect(
      await admin('unlockHosts', { hosts: locked.map(({ hostId }) => hostId), waitSeconds: 120 }),
    ).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'UNLOCK_KEY_NEEDED', hint: expect.stringContaining('the key that Skep stored') },
    });
    expect(locked.map(countUnlocks)).toEqual(before);
    expect(await perform('revealUnlockKey', { cluster })).toMatchObject({
      payload: { unlockKey: UnlockKey },
      warnings: [{ code: 'UNLOCK_KEY_NOT_CONFIRMED' }],
    });
  });
});
