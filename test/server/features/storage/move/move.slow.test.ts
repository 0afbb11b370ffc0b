// A move takes a service and its data to another node, or puts everything back.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startOperation, waitForOperation } from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { until } from '../../../../support/until.ts';
import { archiveCalls, getSimulatedEngine, readVolume } from '../../../../support/volumes.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { allActive, type MoveSwarm, mountVolume, startMoveSwarm } from './fixture.ts';
import { hostConstraint, roleConstraint, startTiedStack } from './tied-stack.ts';

describe('moveService, on SIMULATED engines', () => {
  let swarm: MoveSwarm;
  beforeAll(async () => {
    swarm = await startMoveSwarm({ engines: { kind: 'simulated', version: '20.10', speed: 10 } });
  });
  afterAll(() => swarm?.system.stop());

  /** Returns while the target has the first file of the first volume. */
  const startHeldMove = async (service: string) => {
    const { system, cluster, target } = swarm;
    const engine = getSimulatedEngine(target.host);
    engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
    onTestFinished(engine.clearFaults);
    const { id } = await startOperation(system.graphql, 'moveService', { cluster, service, to: 'n3' });
    const hasFirstFile = (suffix: string): boolean =>
      readVolume(target.host, `${service}_${suffix}`)?.a === 'first';
    await until(() => ['data', 'wal'].some(hasFirstFile), 'the first file has arrived');
    return { id: id as string, resume: engine.clearFaults };
  };

  it('moves the data with the services that share it, pins them, and reads as planned work', async () => {
    const { system, source, target } = swarm;
    const skep = createAdminCli(system);
    const db = await swarm.startDatabase('db');
    await swarm.startService('backup', {
      replicas: 0,
      container: { Mounts: [mountVolume('db_data', { ReadOnly: true })] },
      template: { RestartPolicy: { Condition: 'none' } },
    });

    const preview = await skep('service move db --dry-run');
    expect(preview.code, preview.err).toBe(0);
    expect(preview.err).toMatch(/moving db from n2 to n3 takes about 20 s of downtime/);
    expect(preview.err).toMatch(/If the Skep server goes down/);
    expect(preview.err).toMatch(/backup moves along with db, and stays at 0 replicas/);
    expect(preview.err).toMatch(/a copy loses ACLs/);
    expect(readVolume(target.host, 'db_data')).toBeNull();

    const { id, resume } = await startHeldMove('db');
    expect(await swarm.readAvailabilities()).toEqual(['active', 'pause', 'pause']);
    expect((await waitForProblem(system, 'SERVICE_MOVING')).what).toBe('db is stopped for its move to n3');
    const scaled = await swarm.perform('scaleService', {
      services: [{ service: 'db', replicas: 1 }],
      waitSeconds: 0,
    });
    expect(scaled.state).not.toBe('SUCCEEDED');
    await until(async () => {
      const { operation } = await system.graphql(
        'query($id: ID!) { operation(id: $id) { progress { unit totalBytes } move { services } } }',
        { id },
      );
      expect(operation.move.services).toEqual(['db', 'backup']);
      return operation.progress?.unit === 'MiB' && operation.progress.totalBytes > 0;
    }, 'the progress is in bytes');
    resume();
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    await waitForOperation(system.graphql, scaled.id);

    await db.waitForRow(target.host);
    await db.expectIntact(target.host);
    expect(await swarm.readAvailabilities()).toEqual(allActive);
    await swarm.waitForNoHolders();
    expect(await swarm.listServiceTasks('backup')).toEqual([]);
    for (const [name, Replicas] of Object.entries({ db: 1, backup: 0 })) {
      const { Spec, PreviousSpec } = await swarm.readService(name);
      for (const spec of [Spec, PreviousSpec]) {
        expect(spec.TaskTemplate.Placement.Constraints).toEqual([`node.labels.skep.pin.${name}==true`]);
        expect(spec.Mode.Replicated.Replicas).toBe(Replicas);
        expect(Object.keys(spec.Labels ?? {}).join()).not.toContain('temporary');
      }
    }
    await waitForProblemToEnd(system, 'SERVICE_MOVING');
    const aboutServices = (await readProblemHistory(system.dir)).filter(({ subject }) =>
      ['db', 'backup'].includes(subject.name),
    );
    expect([...new Set(aboutServices.map(({ kind }) => kind))]).toEqual(['SERVICE_MOVING']);
    const { operation } = await system.graphql('query($id: ID!) { operation(id: $id) { summary } }', { id });
    expect(operation.summary).toMatch(/^moved db and backup from n2 to n3/);

    expect((await skep('service move db --to n3')).err).toContain('Nothing changed.');
    expect((await swarm.perform('undoOperation', { id, cluster: undefined })).failure?.code).toBe(
      'NOT_UNDOABLE',
    );
    const back = await swarm.move('db', { to: source.host.hostname });
    expect(back.failure).toMatchObject({ code: 'NO_TARGET', message: expect.stringContaining('stale copy') });
  });

  it('replaces the constraints on a hostname only on request and on success, and warns of their return', async () => {
    const stack = await startTiedStack(swarm, 'blog');
    expect((await swarm.move('blog_app')).failure).toMatchObject({
      code: 'NO_TARGET',
      message: `blog_app is tied to n2: blog_app has the constraint ${hostConstraint}; blog_web has the constraint ${hostConstraint}`,
      hint: expect.stringContaining('replaceConstraints'),
    });
    getSimulatedEngine(swarm.source.host).fault({ match: archiveCalls.export, kind: 'cut', times: 1 });
    expect((await swarm.move('blog_app', { replaceConstraints: true })).state).toBe('FAILED');
    await stack.expectTied();

    const listMessages = ({ warnings }: any, code: string): string[] =>
      warnings.flatMap((warning: any) => (warning.code === code ? warning.message : []));
    const reminders = stack.names.map((name) =>
      expect.stringContaining(`${hostConstraint} from ${name} in its stack file`),
    );
    const moved = await swarm.move('blog_app', { replaceConstraints: true });
    expect(moved.failure).toBeNull();
    expect(listMessages(moved, 'CONSTRAINTS_REPLACED')).toEqual(reminders);
    await stack.expectMoved();
    expect(listMessages(await stack.deploy(undefined, { dryRun: true }), 'PIN_CONFLICT')).toEqual(reminders);
    expect(listMessages(await stack.deploy([roleConstraint], { dryRun: true }), 'PIN_CONFLICT')).toEqual([]);
  });

  it('shows a team what an admin does with the data of its service, and nothing of other stacks', async () => {
    const { system, cluster, source } = swarm;
    const inStack = (stack: string) => ({ 'com.docker.stack.namespace': stack });
    await swarm.startDatabase('shop_db', inStack('shop'));
    const neighbor = await swarm.startDatabase('zebra_db', inStack('zebra'));
    const grants = [{ role: 'OPERATOR', stacks: ['shop'] }];
    const { key } = (await swarm.perform('createApiKey', { cluster: undefined, name: 'team', grants }))
      .payload;
    const team = system.as(key);

    const { id, resume } = await startHeldMove('shop_db');
    const cancellation = await createPerform(system.server.url, key)('cancelOperation', { id });
    expect(cancellation).toMatchObject({ state: 'REFUSED', failure: { code: 'FORBIDDEN' } });
    resume();
    const move = await waitForOperation(system.graphql, id);
    expect(move.state).toBe('SUCCEEDED');
    expect(move.warnings).toContainEqual(
      expect.objectContaining({ code: 'LOCAL_DATA', target: neighbor.id }),
    );

    await swarm.waitForNoHolders();
    const engine = getSimulatedEngine(source.host);
    engine.runContainer('zebra-backup', { volume: 'shop_db_data', target: '/data' });
    const refused = await swarm.perform('removeStaleVolume', { cluster, volume: 'shop_db_data' });
    expect(refused.failure).toMatchObject({
      code: 'IN_USE',
      message: expect.stringContaining('zebra-backup'),
    });
    const changes = [
      await swarm.perform('acceptDataMove', { service: 'shop_db' }),
      await swarm.perform('unpinService', { service: 'shop_db' }),
      await swarm.perform('pinService', { service: 'shop_db' }),
    ];

    const finding = 'code message title subjects { subjectId name detail } nextSteps { text command }';
    const { operations } = await team(`{ operations(first: 20) { edges { node {
      id stack summary targets { targetId name } steps { target detail } warnings { target ${finding} } failure { hint ${finding} }
    } } } }`);
    const { auditLog } = await team(`{ auditLog(first: 100) { edges { node {
      operationId phase summary input targets { targetId name } changes { path old new } failure { hint ${finding} }
    } } } }`);
    const [listed, records] = [operations, auditLog].map(({ edges }) => edges.map(({ node }: any) => node));
    for (const operation of [move, refused, ...changes]) {
      expect(listed, operation.action).toContainEqual(
        expect.objectContaining({ id: operation.id, stack: 'shop' }),
      );
      const own = records.filter(({ operationId }: any) => operationId === operation.id);
      expect(own.map(({ phase }: any) => phase)).toEqual(['OUTCOME', 'INTENT']);
    }
    expect(JSON.stringify(records)).toContain('moved shop_db from n2 to n3');
    expect(JSON.stringify([listed, records])).not.toMatch(new RegExp(`zebra|${neighbor.id}`));
  });

  it('starts no task on a partial copy when docker deploys the stack during the move', async () => {
    const { system, manager, source, target } = swarm;
    const db = await swarm.startDatabase('orders');
    // Only the source and the target are left for a task.
    await swarm.perform('setNodeAvailability', { nodes: [manager.host.hostname], availability: 'PAUSE' });
    onTestFinished(async () => {
      await swarm.perform('setNodeAvailability', { nodes: [manager.host.hostname], availability: 'ACTIVE' });
    });
    const { id, resume } = await startHeldMove('orders');
    expect(await swarm.readAvailabilities()).toEqual(['pause', 'pause', 'pause']);
    await db.deploy();
    await db.waitForRow(source.host);
    resume();
    const { state, failure } = await waitForOperation(system.graphql, id);
    expect({ state, code: failure.code }).toEqual({ state: 'FAILED', code: 'CHANGED_BY_OTHERS' });
    expect(failure.message).toBe(
      'orders stays on n2 with its data, because orders was deployed or updated outside Skep during the move',
    );
    await db.expectIntact(source.host);
    expect(await swarm.listRunningHostnames('orders')).toEqual(['n2']);
    expect(readVolume(target.host, 'orders_data')).toBeNull();
    expect(await swarm.readAvailabilities()).toEqual(['pause', 'active', 'active']);
  });

  it('keeps the target paused while its agent is gone, and removes the copy when it is back', async () => {
    const { system, source, target } = swarm;
    const db = await swarm.startDatabase('ledger');
    const { id, resume } = await startHeldMove('ledger');
    await target.agent.end();
    const { state, warnings } = await waitForOperation(system.graphql, id);
    expect(state).toBe('FAILED');
    expect(warnings.map(({ code }: { code: string }) => code)).toContain('MOVE_UNFINISHED');
    await db.waitForRow(source.host);
    const problem = await waitForProblem(system, 'MOVE_UNFINISHED');
    expect(problem.what).toBe('n3 may have an unfinished copy of the data of ledger');
    const activation = await swarm.perform('setNodeAvailability', { nodes: ['n3'], availability: 'ACTIVE' });
    expect(activation.failure?.code).toBe('LOCAL_DATA');
    expect(await swarm.readAvailabilities()).toEqual(['active', 'active', 'pause']);

    resume();
    await target.agent.start();
    await waitForProblemToEnd(system, 'MOVE_UNFINISHED');
    expect(readVolume(target.host, 'ledger_data')).toBeNull();
    expect(await swarm.readAvailabilities()).toEqual(allActive);
    await db.expectIntact(source.host);
  });
});
