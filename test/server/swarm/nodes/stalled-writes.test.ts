// Tests promotions and joins while a second manager still copies the raft log, so that no write is committed,
// and the demotion that follows.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker, changeNode, listNodes, readNode } from '../../../support/docker.ts';
import { readOperation, startOperation, waitForOperation } from '../../../support/operations.ts';
import { createProblemLog } from '../../../support/problem-log.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { readAuditRecords } from '../../../support/transcript.ts';
import { until } from '../../../support/until.ts';

describe('stalled writes, on SIMULATED engines', () => {
  let system: System;
  let cluster: string;
  let first: Member;

  const member = (index: number): Member => at(system.members, index);
  const readNodeId = async ({ host }: Member): Promise<string> =>
    (await callDocker<{ Swarm: { NodeID: string } }>(host, 'GET', '/info')).Swarm.NodeID;
  const listUnnamed = async (): Promise<string[]> =>
    (await listNodes(first.host)).filter(({ Description }) => !Description.Hostname).map(({ ID }) => ID);
  const waitForStep = (id: string, name: string, detail = 'has not answered yet'): Promise<unknown> =>
    until(async () => {
      const { steps } = await readOperation(system.graphql, id);
      return steps.some((step: any) => step.name === name && step.detail?.includes(detail));
    }, `the step ${name} waits`);
  const promoteWithDocker = async (member: Member): Promise<void> => {
    const id = await readNodeId(member);
    await changeNode(first.host, id, () => ({ Role: 'manager' }));
    await until(async () => (await readNode(first.host, id)).ManagerStatus, 'it is in the raft group');
  };
  const demoteWithDocker = async (member: Member): Promise<void> => {
    const id = await readNodeId(member);
    await changeNode(first.host, id, () => ({ Role: 'worker' }));
    await until(async () => !(await readNode(first.host, id)).ManagerStatus, 'it has left the raft group');
  };
  const startJoin = ({ hostId }: Member, role = 'WORKER') =>
    startOperation(system.graphql, 'joinHosts', { cluster, hosts: [{ host: hostId }], role });

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 10 }, hosts: 3 });
    cluster = await system.formSwarm();
    first = member(0);
    for (let count = 0; count < 3; count += 1) await system.enrol(await system.machines.addHost());
  });
  afterAll(() => system?.stop());

  it('a promotion succeeds only when a write is committed', async () => {
    const id = await system.whileHolding('raftCatchUp', async () => {
      const { id } = await startOperation(system.graphql, 'promoteNodes', {
        nodes: [member(1).host.hostname],
      });
      await waitForStep(id, 'confirm writes');
      return id;
    });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('a demotion succeeds only when the node has a worker’s certificate', async () => {
    const input = { nodes: [member(1).host.hostname] };
    const done = await system.withFrozenClock(async () => {
      const id = await system.whileHolding('workerCertificate', async () => {
        const { id } = await startOperation(system.graphql, 'demoteNodes', input);
        await waitForStep(id, 'await worker certificate', 'do not restart');
        // The step reads the events several times meanwhile.
        await system.machines.clock.delay(1_000);
        expect(await readOperation(system.graphql, id)).toMatchObject({ state: 'RUNNING' });
        return id;
      });
      return waitForOperation(system.graphql, id);
    });
    expect(done.state).toBe('SUCCEEDED');
    expect(done.steps.at(-1).detail).toBe('the node has renewed its certificate');
  });

  it('the join of a manager succeeds only when a write is committed', async () => {
    const id = await system.whileHolding('raftCatchUp', async () => {
      const { id } = await startJoin(member(3), 'MANAGER');
      await waitForStep(id, 'confirm writes');
      return id;
    });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    await demoteWithDocker(member(3));
  });

  it('a join waits for the writes after a promotion with docker', async () => {
    const id = await system.whileHolding('raftCatchUp', async () => {
      await promoteWithDocker(member(2));
      const { id } = await startJoin(member(4));
      await waitForStep(id, 'join');
      expect(await callDocker(member(4).host, 'GET', '/info')).toMatchObject({
        Swarm: { LocalNodeState: 'inactive' },
      });
      return id;
    });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await listUnnamed()).toEqual([]);
    await demoteWithDocker(member(2));
  });

  it('reports the nodes that a stall during a join leaves, and keeps them out of the history', async () => {
    const engine = at(system.machines.world?.engines() ?? [], 5);
    const id = await system.whileHolding('raftCatchUp', async () => {
      engine.fault({ match: 'POST /swarm/join', kind: 'hold', times: 1 });
      const { id } = await startJoin(member(5));
      await until(() => engine.faultsLeft() === 0, 'the join has reached the engine');
      await promoteWithDocker(member(4));
      engine.clearFaults();
      await until(
        async () =>
          (await callDocker<any>(member(5).host, 'GET', '/info')).Swarm.LocalNodeState === 'pending',
        'the engine requests its certificate',
      );
      // The engine gives no sign when it repeats its request, which is after five seconds.
      await system.machines.clock.delay(6_000);
      return id;
    });
    const done = await waitForOperation(system.graphql, id);
    const ids = await listUnnamed();
    expect(done.state).toBe('SUCCEEDED');
    expect(ids).not.toEqual([]);
    const { operation } = await system.graphql(
      `{ operation(id: "${id}") { warnings { code subjects { subjectId } nextSteps { text command } } } }`,
    );
    const warning = operation.warnings.find(({ code }: { code: string }) => code === 'UNFINISHED_JOIN');
    expect(warning.subjects).toEqual(ids.sort().map((subjectId) => ({ subjectId })));

    const skep = createAdminCli(system);
    const problems = createProblemLog(system, skep);
    const problem = await until(() => problems.find('NODE_DISCONNECTED', ids[0]), 'the node is a problem');
    expect(problem.nextStep.command).toBe(`skep node rm ${ids[0]}`);
    expect(await problems.runStep(warning.nextSteps[0])).toMatchObject({ code: 0 });
    expect(await listUnnamed()).toEqual([]);
    const history = await skep('node history --format json');
    expect(history.out).toContain(await readNodeId(member(5)));
    const added = await readAuditRecords(system.graphql, { action: 'nodeAdded' });
    for (const nodeId of ids) expect(history.out + JSON.stringify(added)).not.toContain(nodeId);
  });
});
