// Renames, clones and replaces machines with real engines, and follows the steps that Skep prints for a copy.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createProblemLog, type ProblemLog } from '../../../support/problem-log.ts';
import { createService } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe.skipIf(engines.kind !== 'real')(`copied machines (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let problems: ProblemLog;
  let manager: Member;
  let original: Member;
  let copy: Member;
  let nodeId: string;

  const read = ({ host }: Member, path: string) => createEngineApi(host).get(path);
  const countContainers = async (member: Member): Promise<number> =>
    (await read(member, '/containers/json')).length;
  /** Each copy makes the task fail once, and several failures of one service are a crash loop. */
  const startService = async (): Promise<void> => {
    await createService(manager.host, {
      name: 'mailer',
      template: { Placement: { Constraints: [`node.id==${nodeId}`] } },
    });
    await until(async () => (await countContainers(original)) === 1, 'the task runs', 60_000);
    onTestFinished(async () => {
      await callDocker(manager.host, 'DELETE', '/services/mailer');
      await until(async () => (await countContainers(original)) === 0, 'the task has ended', 60_000);
    }, 120_000);
  };
  const takeOutCopy = async (clonedAtMs: number): Promise<void> => {
    const { nextStep } = await problems.waitFor('NODE_COPIED', 120_000);
    expect(Date.now() - clonedAtMs).toBeLessThan(60_000);
    expect(nextStep.command).toBe(`skep swarm leave --host ${copy.host.hostname}`);
    expect(await perform('decommissionNodes', { nodes: [nodeId] })).toMatchObject({
      failure: { code: 'NODE_COPIED' },
    });
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    expect((await read(copy, '/info')).Swarm.LocalNodeState).toBe('inactive');
    expect((await read(original, '/info')).Swarm.NodeID).toBe(nodeId);
    await until(
      async () => {
        expect((await read(manager, `/nodes/${nodeId}`)).Status).toMatchObject({
          State: 'ready',
          Addr: original.host.address,
        });
        expect([await countContainers(original), await countContainers(copy)]).toEqual([1, 0]);
        return true;
      },
      'only the original runs the task',
      90_000,
    );
    await problems.waitForNone(90_000);
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    perform = createPerform(system.server.url, system.server.adminKey);
    problems = createProblemLog(system, createAdminCli(system));
    await system.formSwarm();
    [manager, original] = [at(system.members, 0), at(system.members, 2)];
    copy = await system.enrol(await system.machines.addHost());
    await Promise.all([original.host.importImage?.(), copy.host.importImage?.()]);
    nodeId = (await read(original, '/info')).Swarm.NodeID;
  }, 600_000);
  afterAll(() => system?.stop());

  it('reports a cloned worker, whose task runs twice, and keeps the original', async () => {
    await startService();
    await copy.host.cloneFrom(original.host);
    const clonedAtMs = Date.now();
    await until(
      async () => (await countContainers(original)) + (await countContainers(copy)) === 2,
      'the task runs twice',
      60_000,
    );
    await takeOutCopy(clonedAtMs);
  }, 300_000);

  it('reports a cloned worker without an agent, until it has left', async () => {
    await startService();
    await copy.agent.stop();
    await copy.host.cloneFrom(original.host);
    const { what, nextStep } = await problems.waitFor('NODE_COPIED', 120_000);
    expect(what).toContain(`${original.host.address} (${original.host.hostname})`);
    expect(what).toContain(copy.host.address);
    expect(nextStep.command).toBe('docker swarm leave');
    await callDocker(copy.host, 'POST', '/swarm/leave');
    await copy.agent.start();
    await problems.waitForNone(120_000);
    expect((await read(manager, `/nodes/${nodeId}`)).Status).toMatchObject({
      State: 'ready',
      Addr: original.host.address,
    });
  }, 400_000);

  it('reports a cloned manager, and keeps three managers', async () => {
    await startService();
    const nodes = [nodeId, at(system.members, 1).host.hostname];
    expect(await perform('promoteNodes', { nodes, waitSeconds: 120 })).toMatchObject({ state: 'SUCCEEDED' });
    await copy.host.cloneFrom(original.host);
    await takeOutCopy(Date.now());
    const managers = Object.values(await createEngineApi(manager.host).nodes());
    expect(managers.map((node) => node.ManagerStatus?.Reachability)).toEqual(Array(3).fill('reachable'));
  }, 300_000);

  it('replaces a machine with a blank one, which can be enrolled, joined and renamed', async () => {
    const before = await read(copy, '/info');
    await createEngineApi(copy.host).post('/volumes/create', { Name: 'data' });
    copy = await system.enrol(await system.replaceMachine(copy));
    const after = await read(copy, '/info');
    expect(after).toMatchObject({ Name: before.Name, Images: 0 });
    expect(after.ID).not.toBe(before.ID);
    expect((await read(copy, '/volumes')).Volumes ?? []).toEqual([]);
    expect(await perform('joinHosts', { hosts: [{ host: copy.hostId }], waitSeconds: 120 })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await copy.host.rename('renamed');
    await until(
      async () => (await createEngineApi(manager.host).nodes()).renamed,
      'the node is renamed',
      60_000,
    );
  }, 300_000);

  it('warns about a removed node that returns, and lets it leave', async () => {
    const { NodeID } = (await read(copy, '/info')).Swarm;
    await copy.host.stop();
    await callDocker(manager.host, 'DELETE', `/nodes/${NodeID}?force=true`);
    await copy.host.start();
    const { nextStep } = await problems.waitFor('HOST_ORPHANED', 120_000);
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    expect((await read(copy, '/info')).Swarm.LocalNodeState).toBe('inactive');
  }, 300_000);
});
