// Pins through the life of services and machines: removal, several hosts, jobs, undo, a rejoin and a lost host.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import { enginesLabel } from '../../../../../support/engines.ts';
import {
  database,
  type PinFixture,
  startPinFixture,
  toPinConstraint,
  withVolume,
} from '../../../../../support/pin-fixture.ts';
import { createService } from '../../../../../support/services.ts';
import { job, listWarningCodes, service } from '../../../../../support/stack-system.ts';
import { until } from '../../../../../support/until.ts';

describe(`pins (${enginesLabel})`, () => {
  let swarm: PinFixture;
  let [home, other, teamKey] = ['', '', ''];
  const db = { service: 'shop_db' };
  const findMember = (hostname: string) =>
    at(
      swarm.system.members.filter(({ host }) => host.hostname === hostname),
      0,
    );
  const readPin = async (name: string) =>
    (
      await swarm.system.graphql(
        `{ service(cluster: "${swarm.cluster}", id: "${name}") { pin { hosts { name } } } }`,
      )
    ).service.pin;
  const setLabelWithDocker = async (hostname: string, value: string | undefined): Promise<void> => {
    const { ID, Version, Spec } = (await swarm.engine.nodes())[hostname];
    const Labels = { ...Spec.Labels, 'skep.pin.shop_db': value };
    await swarm.engine.post(`/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, Labels });
  };

  beforeAll(async () => {
    swarm = await startPinFixture();
    teamKey = (await swarm.perform('createApiKey', { name: 'team', role: 'OPERATOR', stacks: ['shop'] }))
      .payload.key;
    await swarm.deploy('shop', database('1'), withVolume);
    [home, other] = await swarm.findWorkers('shop_db');
    // Simulated tasks create no volumes.
    const engine = swarm.system.machines.world?.engines().find(({ hostname }) => hostname === home);
    engine?.disk.volumes.set('shop_data', { bytes: 1_000 });
  }, 240_000);
  afterAll(() => swarm?.system.stop());

  it('are undone, and a repeat changes nothing', async () => {
    const { id } = await swarm.run('pinService', { service: 'SHOP_DB' });
    const { Version } = await swarm.inspect('shop_db');
    await swarm.run('pinService', db);
    expect((await swarm.inspect('shop_db')).Version).toEqual(Version);
    const undo = await swarm.perform('undoOperation', { id });
    expect(undo).toMatchObject({ state: 'SUCCEEDED', payload: { restored: ['shop_db loses its pin'] } });
    expect([await readPin('shop_db'), await swarm.listLabelled('shop_db')]).toEqual([null, []]);
    expect((await swarm.perform('undoOperation', { id: undo.id })).failure).toBeNull();
    expect(await readPin('shop_db')).toEqual({ hosts: [{ name: home }] });
  });

  it('are shown in plans and exports, and an exported file changes nothing', async () => {
    const { exportStack } = await swarm.system.graphql(
      `{ exportStack(cluster: "${swarm.cluster}", stack: "shop") { content limitations { message } } }`,
    );
    expect(exportStack).toEqual({
      content: expect.stringContaining(toPinConstraint('shop_db')),
      limitations: [],
    });
    const input = {
      cluster: swarm.cluster,
      stack: 'shop',
      files: [{ name: 'stack.yml', content: exportStack.content }],
      resolveImage: 'NEVER',
    };
    const { planStack } = await swarm.system.graphql(
      'query($input: PlanStackInput!) { planStack(input: $input) { steps { name action note } } }',
      { input },
    );
    expect(planStack.steps).toContainEqual({ name: 'shop_db', action: 'KEEP', note: `pinned to ${home}` });
  });

  it('outlast the removal of the stack, and a team can pin a removed service', async () => {
    await swarm.run('removeStack', { stack: 'shop' });
    await swarm.run('unpinService', db, teamKey);
    expect(await swarm.listLabelled('shop_db')).toEqual([]);
    const preview = await swarm.tryDeploy('shop', database('1'), { ...withVolume, dryRun: true });
    expect(JSON.stringify(preview.warnings)).toContain('run: skep service pin shop_db.');
    await swarm.run('pinService', db, teamKey);
    expect(listWarningCodes(await swarm.deploy('shop', database('1'), withVolume))).not.toContain(
      'LOCAL_DATA',
    );
    expect(await swarm.readConstraints('shop_db')).toContain(toPinConstraint('shop_db'));
    await swarm.waitUntilOn('shop_db', home);
    expect(await swarm.refuse('pinService', { service: 'shop_typo' })).toMatchObject({ code: 'NOT_FOUND' });
  });

  it('need no host access, and belong to the team of the stack', async () => {
    const labels = { 'com.docker.stack.namespace': 'shop' };
    await createService(swarm.host, {
      name: 'shop_files',
      labels,
      container: { Mounts: [{ Type: 'bind', Source: '/tmp', Target: '/data' }] },
    });
    await createService(swarm.host, { name: 'foreign' });
    const [task] = await until(
      async () =>
        (await swarm.listRunning('shop_files')).length > 0 ? swarm.listRunning('shop_files') : null,
      'it runs',
      60_000,
    );
    const input = { service: 'shop_files', hosts: [task?.hostname] };
    await swarm.run('pinService', input, teamKey);
    await swarm.run('unpinService', { service: 'shop_files' }, teamKey);
    expect(await swarm.listRunning('shop_files')).toEqual([task]);
    const foreignPin = { service: 'shop_files', constraints: [toPinConstraint('shop_db')] };
    expect(await swarm.refuse('updateService', foreignPin, teamKey)).toMatchObject({ code: 'FORBIDDEN' });
    const refusal = await swarm.refuse('pinService', { ...input, service: 'foreign' }, teamKey).catch(String);
    expect(JSON.stringify(refusal)).toMatch(/NOT_FOUND|FORBIDDEN/);
    expect((await swarm.refuse('pinService', { service: 'foreign' })).message).toContain('no local data');
    for (const name of ['shop_files', 'foreign']) await swarm.run('removeService', { service: name });
  });

  it('allow one replica on each of several hosts', async () => {
    const pair = { service: 'pair_db' };
    const readLimit = async () => (await swarm.inspect('pair_db')).Spec.TaskTemplate.Placement.MaxReplicas;
    await swarm.deploy('pair', database('1', { replicas: 2 }), withVolume);
    const before = await swarm.listRunning('pair_db');
    expect(listWarningCodes(await swarm.run('pinService', pair))).toEqual(['REPLICAS_MAY_SWAP']);
    expect([await swarm.listLabelled('pair_db'), await readLimit()]).toEqual([swarm.workers, 1]);
    expect((await swarm.plan('pair', database('1', { replicas: 2 }), withVolume)).step.pair_db.action).toBe(
      'KEEP',
    );
    await swarm.run('updateService', {
      ...pair,
      labels: [{ key: 'com.docker.stack.namespace', value: 'pair' }],
    });
    expect(await readLimit()).toBe(1);
    const refusals = [
      await swarm.refuse('scaleService', { services: [{ ...pair, replicas: 3 }] }),
      await swarm.refuse('updateService', { ...pair, updateConfig: { order: 'START_FIRST' } }),
      (await swarm.tryDeploy('pair', database('1', { replicas: 3 }), withVolume)).failure,
    ];
    for (const { message } of refusals) expect(message).toContain('a pin on 2 hosts allows one task on each');
    await swarm.run('unpinService', pair);
    expect([await readLimit(), await swarm.listRunning('pair_db')]).toEqual([undefined, before]);
    await swarm.run('removeStack', { stack: 'pair' });
  });

  it('never run a job, and leave a scheduled service at 0 replicas', async () => {
    const backup = service('1', { deploy: { replicas: 0, restart_policy: { condition: 'none' } } });
    await swarm.deploy('tasks', { migrate: job('exit 0'), backup });
    expect((await swarm.refuse('pinService', { service: 'tasks_migrate', hosts: [home] })).message).toContain(
      'tasks_migrate is a job',
    );
    await swarm.run('pinService', { service: 'tasks_backup', hosts: [home] });
    expect(await swarm.readConstraints('tasks_backup')).toEqual([toPinConstraint('tasks_backup')]);
    expect(await swarm.listTasks('tasks_backup')).toEqual([]);
    await swarm.run('unpinService', { service: 'tasks_backup' });
    await swarm.run('removeStack', { stack: 'tasks' });
  });

  it('are no drift of a fleet document, which cannot declare their labels', async () => {
    const toDocument = (labels: object): string =>
      JSON.stringify({
        skepFleet: 1,
        cluster: swarm.cluster,
        nodes: [{ host: swarm.host.hostname, role: 'manager', labels }],
        services: [{ name: 'shop_db', image: 'bb:1', constraints: ['node.role==worker'] }],
      });
    const apply = (labels: object) =>
      swarm.perform('applyFleet', { document: toDocument(labels), dryRun: true });
    expect(await apply({})).toMatchObject({ failure: null, targets: [] });
    expect(JSON.stringify(await apply({ 'SKEP.pin.x': 'true' }).catch(String))).toContain(
      'only skep service pin',
    );
  });

  it('explain a task that waits for a drained host, and guard its unpin', async () => {
    expect((await swarm.skep(`drain ${home} --dry-run`)).err).toContain(
      `it is pinned to ${home}, which is drained`,
    );
    await swarm.run('setNodeAvailability', { nodes: [home], availability: 'DRAIN' });
    await until(
      async () =>
        (await swarm.skep('service ps shop_db')).err.includes(`it is pinned to ${home}, which is drained`),
      'the task is explained',
      60_000,
    );
    expect(await swarm.refuse('unpinService', db)).toMatchObject({ code: 'LOCAL_DATA' });
    await swarm.run('setNodeAvailability', { nodes: [home], availability: 'ACTIVE' });
    await swarm.waitUntilOn('shop_db', home);
  });

  it('have a problem when a label disagrees with the record', async () => {
    await setLabelWithDocker(other, 'true');
    const { nextStep } = await swarm.problems.waitFor('PIN_MISMATCH');
    expect(await swarm.listLabelled('shop_db')).toEqual(swarm.workers);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    expect(await swarm.listLabelled('shop_db')).toEqual([home]);
    await swarm.problems.waitForNone();
  });

  it('follow a host that leaves and joins again', async () => {
    await swarm.run('decommissionNodes', {
      nodes: [home],
      override: ['WORKLOAD_INCOMPLETE'],
      reason: 'it returns',
    });
    const { nextStep, severity } = await swarm.problems.waitFor('PIN_HOST_GONE');
    expect(severity).toBe('ERROR');
    // A problem that was detected before the removal of the drained node has --restore until the next check.
    expect(nextStep.command).toMatch(new RegExp(`^skep swarm join --host ${home}( --restore)?$`));
    expect(await swarm.listRunning('shop_db')).toEqual([]);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await swarm.waitUntilOn('shop_db', home);
    await swarm.problems.waitForNone();
  });

  it('do not pass to a replacement, and can be moved there on request', async () => {
    const old = findMember(home);
    const replacement = await swarm.system.enrol(await swarm.system.replaceMachine(old));
    await replacement.host.importImage?.();
    await until(
      async () => (await swarm.engine.nodes())[home].Status.State === 'down',
      'the old node is Down',
      120_000,
    );
    const replaced = await swarm.perform('replaceHost', {
      hostId: old.hostId,
      replacementId: replacement.hostId,
    });
    expect(replaced.failure).toBeNull();
    const { nextStep } = await swarm.problems.waitFor('PIN_HOST_GONE');
    expect(nextStep.command).toMatch(
      /^skep service accept-move shop_db --from \w+ --to HOST && skep service pin shop_db --host HOST$/,
    );
    expect([await swarm.listLabelled('shop_db'), await swarm.listRunning('shop_db')]).toEqual([[], []]);
    expect(await swarm.refuse('pinService', { ...db, hosts: [home] })).toMatchObject({ code: 'LOCAL_DATA' });
    await swarm.run('pinService', { ...db, hosts: [home], override: ['LOCAL_DATA'], reason: 'restored' });
    expect(await swarm.listRunning('shop_db')).toMatchObject([{ hostname: home }]);
  });
});
