// Operations that outlive their request: idempotency keys, cancellation, and a server shutdown under load.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults, readAudit, readExternalChanges } from '../../support/audit-log.ts';
import { listNodes } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { readOperation, startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe(`operations, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;
  let workers: string[];

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 3 });
    cluster = await system.formSwarm();
    workers = (await listNodes(at(system.members, 0).host))
      .filter(({ Spec }) => Spec.Role === 'worker')
      .map(({ ID }) => ID);
  });
  afterAll(() => system?.stop());

  const memberOf = async (id: string) => {
    const node = (await listNodes(at(system.members, 0).host)).find(({ ID }) => ID === id);
    const member = system.members.find(({ host }) => host.hostname === node?.Description.Hostname);
    if (!member) throw new Error(`no member is node ${id}`);
    return member;
  };
  const rolesNow = async (): Promise<string[]> =>
    (await listNodes(at(system.members, 0).host))
      .filter(({ ID }) => workers.includes(ID))
      .map(({ Spec }) => Spec.Role);

  it('are the same for the same idempotency key, also after the server was killed', async () => {
    const input = {
      cluster,
      nodes: workers,
      set: [{ key: 'once', value: 'yes' }],
      idempotencyKey: 'key 1',
      waitSeconds: 60,
    };
    const responses = await Promise.all(
      [0, 1, 2].map(() => startOperation(system.graphql, 'updateNodeLabels', input)),
    );
    expect(new Set(responses.map(({ id }) => id)).size).toBe(1);
    await system.server.kill9();
    await system.server.start();
    const again = await startOperation(system.graphql, 'updateNodeLabels', input);
    expect(again).toMatchObject({ id: at(responses, 0).id, state: 'SUCCEEDED' });
    await expect(
      startOperation(system.graphql, 'updateNodeLabels', { ...input, set: [{ key: 'once', value: 'no' }] }),
    ).rejects.toThrow('IDEMPOTENCY_CONFLICT');
    await waitForAgents(system.graphql);
    const writes = listJournaledCommands(system.members).filter(
      ({ args }) => args?.setLabels?.[0]?.key === 'once',
    );
    expect(writes).toHaveLength(workers.length);
    expect(await readAudit(system.graphql, { operation: again.id })).toMatchObject([
      { phase: 'INTENT' },
      { phase: 'OUTCOME' },
    ]);
  });

  it('are the same for an idempotency key that is reused while the operation resumes after a kill', async () => {
    const input = { cluster, nodes: [at(workers, 0)], idempotencyKey: 'key 2', reason: 'test' };
    const { id } = await startOperation(system.graphql, 'promoteNodes', input);
    await system.server.kill9();
    await system.server.start();
    const again = await startOperation(system.graphql, 'promoteNodes', { ...input, waitSeconds: 90 });
    expect(again).toMatchObject({ id, state: 'SUCCEEDED' });
    const back = await startOperation(system.graphql, 'demoteNodes', {
      cluster,
      nodes: [at(workers, 0)],
      waitSeconds: 90,
    });
    expect(back).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('can be cancelled: running work finishes, pending work is skipped, and queued operations never start', async () => {
    await waitForAgents(system.graphql);
    // A frozen engine takes no new role, so the first promotion goes on for as long as the test wants.
    const frozen = await memberOf(at(workers, 0));
    const running = await system.whileHolding('nodeDown', async () => {
      await frozen.host.pause();
      const running = await startOperation(system.graphql, 'promoteNodes', {
        cluster,
        nodes: workers,
        reason: 'test',
      });
      await until(
        async () => (await readOperation(system.graphql, running.id)).targets[0].state === 'RUNNING',
        'the first target is begun',
      );
      return running;
    });
    const queued = await startOperation(system.graphql, 'demoteNodes', {
      cluster,
      nodes: workers,
      reason: 'test',
      waitSeconds: 0.1,
    });
    // Its own patience is over sooner than a cancellation can come.
    expect(await waitForOperation(system.graphql, queued.id)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'BUSY' },
    });
    const patient = system.graphql(
      'mutation($input: DemoteNodesInput!) { demoteNodes(input: $input) { id state } }',
      { input: { cluster, nodes: workers, reason: 'patient', waitSeconds: 120 } },
    );
    const waiting = await until(async () => {
      const { operations } = await system.graphql(
        '{ operations(filter: { state: [QUEUED], action: "demoteNodes" }) { edges { node { id } } } }',
      );
      return operations.edges[0]?.node.id as string | undefined;
    }, 'the patient one is queued');
    const cancel = (id: string) => startOperation(system.graphql, 'cancelOperation', { id, waitSeconds: 30 });
    expect(await cancel(waiting)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await waitForOperation(system.graphql, waiting)).toMatchObject({ state: 'CANCELLED' });
    expect((await patient).demoteNodes).toMatchObject({ id: waiting, state: 'CANCELLED' });
    expect(await cancel(running.id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readOperation(system.graphql, running.id)).toMatchObject({ state: 'CANCELLING' });
    await frozen.host.resume();
    const end = await waitForOperation(system.graphql, running.id);
    expect({ state: end.state, targets: end.targets.map(({ state }: { state: string }) => state) }).toEqual({
      state: 'CANCELLED',
      targets: ['SUCCEEDED', 'SKIPPED'],
    });
    expect((await rolesNow()).sort()).toEqual(['manager', 'worker']);
    expect(await cancel(running.id)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_CANCELLABLE' },
    });
    await startOperation(system.graphql, 'demoteNodes', { cluster, nodes: workers, waitSeconds: 90 });
  });

  it('are finished by the next start when the server is stopped under load', async () => {
    await waitForAgents(system.graphql);
    const responses: Record<string, any>[] = [];
    const broken: unknown[] = [];
    const clients = Array.from({ length: 6 }, async (_, client) => {
      for (let round = 0; ; round += 1) {
        try {
          responses.push(
            await startOperation(system.graphql, 'updateNodeLabels', {
              cluster,
              nodes: workers,
              set: [{ key: `load${client}`, value: String(round) }],
              waitSeconds: 60,
            }),
          );
        } catch (error) {
          broken.push(error);
          return;
        }
      }
    });
    await until(() => responses.length >= 6, 'the load runs', 60_000);
    const from = performance.now();
    await system.server.stop();
    const stopMs = performance.now() - from;
    await Promise.all(clients);
    expect(broken).toHaveLength(6);
    await system.server.start();
    const open = await system.graphql(
      '{ operations(filter: { open: true }, first: 100) { edges { node { id } } } }',
    );
    for (const { node } of open.operations.edges)
      expect(await waitForOperation(system.graphql, node.id)).toMatchObject({ state: 'SUCCEEDED' });
    for (const { id } of responses)
      expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(stopMs).toBeLessThan(10_000);
  });

  it('leave a consistent audit log', async () => {
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
