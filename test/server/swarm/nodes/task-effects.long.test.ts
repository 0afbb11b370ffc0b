// Every action that stops, moves or starts tasks predicts that before the change.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { requiresConfirmation } from '../../../../shared/confirmation.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createService, listTasks, removeServices, writingCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

let system: System;
let perform: Perform;
let cluster: string;
let clusterName: string;
let engine: LabHost;
let manager: string;
let workers: string[];
let nodes: Record<string, any>;

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 3 });
  perform = createPerform(system.server.url, system.server.adminKey);
  for (const { host } of system.members) await host.importImage?.();
  cluster = await system.formSwarm();
  clusterName = (await queryCluster('name')).name;
  engine = at(system.members, 0).host;
  manager = engine.hostname;
  workers = system.members.slice(1).map(({ host }) => host.hostname);
  nodes = await createEngineApi(engine).nodes();
});
afterAll(() => system?.stop());
afterEach(async () => {
  await removeServices(engine);
  await perform('demoteNodes', { cluster, nodes: workers, ...overrides });
  await perform('setNodeAvailability', { cluster, nodes: workers, availability: 'ACTIVE' });
  await until(async () => (await listTasks(engine)).length === 0, 'no task is left');
});

const overrides = { override: ['NO_FAULT_TOLERANCE'], reason: 'test' };
const constrained = (...Constraints: string[]) => ({ template: { Placement: { Constraints } } });
const onWorkers = constrained('node.role==worker');
const withVolume = (Source: string) => ({
  container: { Mounts: [{ Type: 'volume', Source, Target: '/data' }] },
});

const queryCluster = async (fields: string) =>
  (await system.graphql(`query($id: ID!) { cluster(id: $id) { ${fields} } }`, { id: cluster })).cluster;

/** @returns the hostname of the node that runs its first task. */
const startService = async (options: Parameters<typeof createService>[1]): Promise<string> => {
  const id = await createService(engine, options);
  const { NodeID } = await until(async () => {
    const tasks = (await listTasks(engine)).filter(({ ServiceID }) => ServiceID === id);
    return tasks.every(({ Status }) => Status.State === 'running') ? tasks[0] : null;
  }, `${options.name} runs`);
  return Object.keys(nodes).find((hostname) => nodes[hostname].ID === NodeID) ?? '';
};

/** Returns the fates by service name, and the codes and messages of the warnings on which clients ask. */
const preview = async (mutation: string, input: object) => {
  const operation = 'failure { message } warnings { code message } impact { services { name fate } }';
  const fields = mutation === 'undoOperation' ? `operation { ${operation} }` : operation;
  const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
  const { result } = await system.graphql(
    `mutation($input: ${type}!) { result: ${mutation}(input: $input) { ${fields} } }`,
    {
      input: { ...input, dryRun: true },
    },
  );
  const { failure, warnings, impact } = result.operation ?? result;
  expect(failure).toBeNull();
  const questions: { code: string; message: string }[] = warnings.filter(requiresConfirmation);
  return {
    fates: Object.fromEntries((impact?.services ?? []).map(({ name, fate }: any) => [name, fate])),
    codes: questions.map(({ code }) => code).sort(),
    text: questions.map(({ message }) => message).join('\n'),
  };
};
const harmless = { fates: {}, codes: [], text: '' };
const stopping = (name: string) => ({ fates: { [name]: 'UNPLACEABLE' }, codes: ['SERVICE_STOPS'] });
const previewFleet = (entries: readonly object[]) =>
  preview('applyFleet', {
    document: JSON.stringify({ skepFleet: 1, cluster: clusterName, nodes: entries }),
    ...overrides,
  });

describe(`the effect of node changes (${enginesLabel})`, () => {
  it('names a database that a promotion stops or moves, and does not refuse', async () => {
    const home = await startService({ name: 'db', ...onWorkers, ...withVolume('promoted') });
    const promote = (selected: string[]) =>
      preview('promoteNodes', { cluster, nodes: selected, ...overrides });
    expect(await promote([home])).toMatchObject({ fates: { db: 'LEAVES_DATA' }, codes: ['LOCAL_DATA'] });
    expect(await promote(workers.filter((name) => name !== home))).toEqual(harmless);
    expect(await promote(workers)).toMatchObject({
      fates: { db: 'UNPLACEABLE' },
      codes: ['LOCAL_DATA', 'SERVICE_STOPS'],
    });
    expect(await perform('promoteNodes', { cluster, nodes: workers })).toMatchObject({
      state: 'SUCCEEDED',
      impact: { managersAfter: 3, unplaceable: ['db'] },
    });
  });

  it('names a service that a demotion stops, also in an undo and a decommission', async () => {
    const { id } = await perform('promoteNodes', { cluster, nodes: workers });
    await startService({ name: 'proxy', ...constrained('node.role==manager', `node.hostname!=${manager}`) });
    for (const mutation of ['demoteNodes', 'decommissionNodes'])
      expect(await preview(mutation, { cluster, nodes: workers, ...overrides })).toMatchObject(
        stopping('proxy'),
      );
    expect(await preview('undoOperation', { id, ...overrides })).toMatchObject(stopping('proxy'));
  });

  it('follows a fleet document through a promotion and the later demotion', async () => {
    await startService({ name: 'db', ...constrained('node.role==manager'), ...withVolume('fleet') });
    const entries = [
      { host: manager, role: 'worker' },
      { host: workers[0], role: 'manager' },
    ];
    expect(await previewFleet(entries)).toMatchObject({
      fates: { db: 'LEAVES_DATA' },
      codes: ['LOCAL_DATA'],
    });
  });

  it('analyzes the label changes of a fleet document together', async () => {
    await perform('updateNodeLabels', { cluster, nodes: workers, set: [{ key: 'tier', value: 'web' }] });
    await startService({ name: 'web', replicas: 2, ...constrained('node.labels.tier==web') });
    const removals = workers.map((host) => ({ host, role: 'worker', labels: { tier: null } }));
    expect(await previewFleet([...removals, { host: manager, role: 'manager' }])).toMatchObject(
      stopping('web'),
    );
    expect(
      (await previewFleet([...removals, { host: manager, role: 'manager', labels: { tier: 'web' } }])).codes,
    ).toEqual([]);
  });

  it('names a service that stops when its node leaves, but not one that waits for a maintenance', async () => {
    const home = await startService({ name: 'web', ...constrained(`node.hostname==${workers[0]}`) });
    expect(await preview('leaveSwarm', { hosts: [home] })).toMatchObject(stopping('web'));
    expect(await preview('removeNodes', { cluster, nodes: [home], force: true })).toMatchObject(
      stopping('web'),
    );
    expect((await preview('rollMaintenance', { cluster, nodes: [home] })).codes).toEqual([]);
  });

  it('keeps `skep problems` from suggesting a promotion that stops a service', async () => {
    await startService({ name: 'db', ...onWorkers });
    await until(async () => {
      const { problems } = await system.graphql('{ problems { kind nextStep { text command } } }');
      expect(problems).toContainEqual({
        kind: 'SINGLE_MANAGER',
        nextStep: {
          text: expect.stringContaining('would stop or move db'),
          command: 'skep host add --hosts 2 --allow full',
        },
      });
      return true;
    }, 'new machines are suggested');
  });

  it('counts what a running job reserves', async () => {
    const NanoCPUs = 0.6 * nodes[manager].Description.Resources.NanoCPUs;
    const template = { ...onWorkers.template, Resources: { Reservations: { NanoCPUs } } };
    await startService({
      name: 'job',
      template,
      mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
    });
    const home = await startService({ name: 'web', template });
    expect((await preview('drainNodes', { cluster, nodes: [home] })).fates).toEqual({ web: 'UNPLACEABLE' });
  });
});

describe(`a node change that lets a waiting task start (${enginesLabel})`, () => {
  const label = (key: string, selected: string[]) => ({
    cluster,
    nodes: selected,
    set: [{ key, value: 'yes' }],
  });
  const availability = (selected: string[], value: string) => ({
    cluster,
    nodes: selected,
    availability: value,
  });
  /** A replacement has the desired state ready until the old task has stopped. */
  const waitForPendingTask = () =>
    until(
      async () =>
        (await listTasks(engine)).some(({ NodeID, DesiredState }) => !NodeID && DesiredState === 'running'),
      'a task waits for a node',
    );
  const startWriter = async (name: string, options: object): Promise<string> => {
    const home = await startService({ name, command: writingCommand, ...withVolume(name), ...options });
    await until(async () => {
      const { text } = await preview('decommissionNodes', { cluster, nodes: [home] });
      return text.includes(`volume ${name}`);
    }, `the inventory has the volume ${name}`);
    return home;
  };

  it('warns if the node lacks its data, and not if the node has it', async () => {
    const [home = '', other = ''] = workers;
    await perform('updateNodeLabels', label('ledger', [home]));
    await startWriter('ledger', constrained('node.labels.ledger==yes'));
    await perform('setNodeAvailability', availability([home], 'DRAIN'));
    await waitForPendingTask();
    expect(await preview('updateNodeLabels', label('ledger', [other]))).toEqual({
      fates: {},
      codes: ['LOCAL_DATA'],
      text: expect.stringContaining(
        `ledger starts on another node without its data: volume ledger on ${home}`,
      ),
    });
    expect(await preview('updateNodeLabels', label('unrelated', [other]))).toEqual(harmless);
    expect(await preview('setNodeAvailability', availability([home], 'ACTIVE'))).toEqual(harmless);

    await perform('setNodeAvailability', availability([other], 'PAUSE'));
    expect((await perform('updateNodeLabels', label('ledger', [other]))).warnings).toEqual([]);
    expect((await preview('setNodeAvailability', availability(workers, 'ACTIVE'))).text).toContain(
      'ledger may start on another node',
    );
    expect(await perform('setNodeAvailability', availability([other], 'ACTIVE'))).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'LOCAL_DATA' }],
    });
    await until(
      async () => (await listTasks(engine)).some(({ NodeID }) => NodeID === nodes[other].ID),
      'the task starts where the warning said',
    );
  });

  it('warns about a demotion', async () => {
    const home = await startWriter('queue', onWorkers);
    const others = workers.filter((name) => name !== home);
    await perform('promoteNodes', { cluster, nodes: others, ...overrides });
    await perform('setNodeAvailability', availability([home], 'DRAIN'));
    await waitForPendingTask();
    expect((await preview('demoteNodes', { cluster, nodes: others, ...overrides })).codes).toEqual([
      'LOCAL_DATA',
    ]);
  });

  // A simulated engine ignores the maximum of replicas per node.
  it.runIf(engines.kind === 'real')(
    'does not warn about a further replica, which is expected to start empty',
    async () => {
      const [home = '', other = ''] = workers;
      await perform('updateNodeLabels', label('shard', [home]));
      await startWriter('shard', {
        template: { Placement: { Constraints: ['node.labels.shard==yes'], MaxReplicas: 1 } },
      });
      await perform('scaleService', { cluster, services: [{ service: 'shard', replicas: 2 }], detach: true });
      await waitForPendingTask();
      expect(await preview('updateNodeLabels', label('shard', [other]))).toEqual(harmless);
    },
  );
});

describe(`the effect of service changes (${enginesLabel})`, () => {
  it('is predicted for scaling, creation and removal, without a question about what was requested', async () => {
    await startService({ name: 'web', replicas: 2, template: { Placement: { MaxReplicas: 1 } } });
    for (const [replicas, web] of [
      [0, 'INTERRUPTED'],
      [1, 'DEGRADED'],
      [3, 'UNAFFECTED'],
      [4, 'UNPLACEABLE'],
    ])
      expect(await preview('scaleService', { cluster, services: [{ service: 'web', replicas }] })).toEqual({
        ...harmless,
        fates: { web },
      });
    const input = {
      cluster,
      name: 'api',
      image: 'bb:1',
      resolveImage: false,
      constraints: ['node.labels.gpu==1'],
    };
    expect(await preview('createService', input)).toEqual({ ...harmless, fates: { api: 'UNPLACEABLE' } });
    expect(await preview('removeService', { cluster, service: 'web' })).toEqual({
      ...harmless,
      fates: { web: 'INTERRUPTED' },
    });
  });

  it('asks about an update that leaves no task, and not about an ordinary one', async () => {
    await startService({ name: 'web' });
    const update = (options: object) => preview('updateService', { cluster, service: 'web', ...options });
    const constraints = ['node.labels.gpu==1'];
    expect(await update({ constraints })).toMatchObject(stopping('web'));
    expect((await update({ constraints, updateConfig: { order: 'START_FIRST' } })).codes).toEqual([]);
    expect(await update({ forceUpdate: true })).toEqual({ ...harmless, fates: { web: 'INTERRUPTED' } });
    expect(await update({ labels: [{ key: 'team', value: 'a' }] })).toEqual(harmless);
  });

  it('reports no downtime for a service that is already down', async () => {
    const template = { RestartPolicy: { Condition: 'any', Delay: 3_600e9 } };
    await createService(engine, { name: 'broken', command: ['sh', '-c', 'exit 1'], template });
    await until(
      async () =>
        (await listTasks(engine)).some(
          ({ DesiredState, Status }) => DesiredState === 'ready' && Status.State === 'ready',
        ),
      'its next task waits for the restart delay',
    );
    const { impact } = await perform('updateService', {
      cluster,
      service: 'broken',
      forceUpdate: true,
      dryRun: true,
    });
    expect(impact.servicesWithGap).toEqual([]);
  });

  it('asks about a deployment that leaves no task', async () => {
    const toInput = (constraints: string[]) => {
      const web = {
        image: 'bb:1',
        command: 'sleep 1000',
        deploy: { endpoint_mode: 'dnsrr', placement: { constraints } },
      };
      const files = [{ name: 'stack.yml', content: JSON.stringify({ services: { web } }) }];
      return { cluster, stack: 'shop', files, resolveImage: 'NEVER' };
    };
    expect((await perform('deployStack', toInput([]))).state).toBe('SUCCEEDED');
    expect(await preview('deployStack', toInput([]))).toEqual(harmless);
    expect(await preview('deployStack', toInput(['node.labels.gpu==1']))).toMatchObject(stopping('shop_web'));
  });
});
