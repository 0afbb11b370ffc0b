// What a protected cluster refuses although no prediction follows a task there, each with a harmless change that passes.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import { type DataSwarm, findWarning, startDataSwarm } from '../../../../../support/data-swarm.ts';
import { callDocker } from '../../../../../support/docker.ts';
import type { PerformResult } from '../../../../../support/perform.ts';
import { createService, listTasks, removeServices } from '../../../../../support/services.ts';
import type { Member } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import { getAnonymousVolume, getSimulatedEngine, writeVolume } from '../../../../../support/volumes.ts';

let swarm: DataSwarm;
let manager: Member;
let home: Member;
let other: Member;

const select = ({ host }: Member) => ({ nodes: [host.hostname] });
/** The level FULL also refuses to leave a service without a task, which these tests do on purpose. */
const allowStop = { override: ['PROTECTED_SERVICE'], reason: 'test' };
const label = (member: Member, key: string) =>
  swarm.perform('updateNodeLabels', { ...select(member), set: [{ key, value: 'y' }] });
const unlabel = (member: Member, key: string) =>
  swarm.perform('updateNodeLabels', { ...select(member), remove: [key], ...allowStop });
const setAvailability = (member: Member, availability: string) =>
  swarm.perform('setNodeAvailability', { ...select(member), availability, ...allowStop });
const update = (service: string, input: object) =>
  swarm.perform('updateService', { service, detach: true, ...input });

/** An operation also lists the safety checks that it has overridden. */
const withoutOverridden = ({ state, failure, guards }: PerformResult) => ({
  state,
  failure,
  guards: guards.filter(({ guard }: { guard: string }) => guard !== 'PROTECTED_SERVICE'),
});
const expectRefusal = async (request: Promise<PerformResult>, text: string): Promise<void> => {
  expect(withoutOverridden(await request)).toMatchObject({
    state: 'REFUSED',
    guards: [{ guard: 'PROTECTED_DATA', message: expect.stringContaining(text) }],
  });
};
const expectSuccess = async (request: Promise<PerformResult>): Promise<void> => {
  expect(withoutOverridden(await request)).toEqual({ state: 'SUCCEEDED', failure: null, guards: [] });
};

const readService = async (name: string): Promise<any> =>
  (
    await swarm.system.graphql(
      `{ service(id: "${name}") { replicas constraints data { source } tasks { state desiredState } } }`,
    )
  ).service;
const waitForTaskState = (name: string, state: string): Promise<unknown> =>
  until(
    async () => (await readService(name)).tasks.some((task: { state: string }) => task.state === state),
    `Skep sees a task of ${name} that is ${state}`,
  );
const waitForNode = (member: Member, state: string): Promise<unknown> =>
  until(async () => {
    const { node } = await swarm.system.graphql(
      `{ node(ref: "${member.host.hostname}") { status { state } host { status } } }`,
    );
    return node.status.state === state && (node.host.status === 'CONNECTED') === (state === 'READY');
  }, `the node is ${state}`);

const toMount = (source: string, fields: object = {}) => ({
  Type: 'volume',
  Source: source,
  Target: '/data',
  ...fields,
});
/** Sends the service's whole spec, because the other inputs have no subpath. */
const updateMounts = async (name: string, mounts: object[], labels: object = {}): Promise<PerformResult> => {
  const { Spec } = await callDocker<any>(manager.host, 'GET', `/services/${name}`);
  Spec.TaskTemplate.ContainerSpec.Mounts = mounts;
  return update(name, { spec: { ...Spec, Labels: { ...Spec.Labels, ...labels } } });
};

/** Starts a service on `home` with an anonymous volume, which Skep has measured as empty. */
const startWithEmptyVolume = async (name: string): Promise<void> => {
  await createService(manager.host, {
    name,
    container: { Mounts: [{ Type: 'volume', Target: '/data' }] },
    template: { Placement: { Constraints: [`node.hostname==${home.host.hostname}`] } },
  });
  await waitForTaskState(name, 'RUNNING');
  await swarm.setConstraints(name, 'node.role==worker');
  await until(
    async () => !findWarning(await swarm.dryRun('removeService', { service: name }), 'ANONYMOUS_DATA'),
    'the volume counts as empty',
  );
};
/** This is longer than a cluster without protection waits for a host. */
const slowResponse = { kind: 'delay', delayMs: 3_500 } as const;

beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
  const { members } = swarm.system;
  [manager, home, other] = [at(members, 0), at(members, 1), at(members, 2)];
});
afterAll(() => swarm?.system.stop());
afterEach(async () => {
  for (const { host } of swarm.system.members) getSimulatedEngine(host).clearFaults();
  await removeServices(manager.host);
  await until(
    async () => (await swarm.system.graphql('{ services { totalCount } }')).services.totalCount === 0,
    'no service is left',
  );
  for (const member of [home, other]) await expectSuccess(setAvailability(member, 'ACTIVE'));
});

describe.each(['DATA', 'FULL'])('at the level %s', (protection) => {
  beforeAll(() => swarm.succeed('updateCluster', { protection }));

  /** Starts a service that requires a label, which only `home` has. The label and the volume have its name. */
  const startService = async (
    prefix: string,
    { template, ...options }: Omit<Parameters<typeof createService>[1], 'name'> = {},
    mountFields: object = {},
  ): Promise<string> => {
    const name = `${prefix}-${protection.toLowerCase()}`;
    writeVolume(home.host, name, { rows: '1' });
    await expectSuccess(label(home, name));
    await createService(manager.host, {
      name,
      container: { Mounts: [toMount(name, mountFields)] },
      template: { Placement: { Constraints: [`node.labels.${name}==y`] }, ...template },
      ...options,
    });
    if (options.mode) await waitForTaskState(name, 'RUNNING');
    else await until(async () => (await readService(name)).data.length === 1, 'Skep knows the data');
    return name;
  };

  /** A pin would prevent most of the risks, so the user has removed the automatic one. */
  const startDatabase: typeof startService = async (...settings) => {
    const name = await startService(...settings);
    if (protection === 'DATA') return name;
    const isPinned = async () => (await readService(name)).constraints.join().includes('skep.pin.');
    await until(isPinned, 'the service is pinned');
    await swarm.succeed('unpinService', { service: name });
    await until(async () => !(await isPinned()), 'the pin is gone');
    return name;
  };

  describe('two requests at once', () => {
    /** Runs `second` after `first` has passed its checks, and before the engine has applied it. */
    const overlap = (match: string, first: () => Promise<PerformResult>, second: () => Promise<void>) =>
      swarm.system.withFrozenClock(async () => {
        const engine = getSimulatedEngine(manager.host);
        engine.fault({ match, kind: 'hold', times: 1 });
        const open = first();
        await until(() => engine.faultsLeft() === 0, 'the first request has reached the engine');
        const checked = second().finally(() => engine.clearFaults());
        await Promise.all([checked, expectSuccess(open)]);
      });
    const nodeUpdate = 'POST /nodes/*/update';

    it('refuses a label for another node while the label of the home is being removed', async () => {
      const name = await startDatabase('removal-first');
      await overlap(
        nodeUpdate,
        () => unlabel(home, name),
        async () => {
          await expectRefusal(label(other, name), name);
          await expectSuccess(label(other, 'unrelated'));
        },
      );
    });

    it('refuses to drain the home while another node is being labelled', async () => {
      const name = await startDatabase('label-first');
      await overlap(
        nodeUpdate,
        () => label(other, name),
        async () => {
          await expectRefusal(setAvailability(home, 'DRAIN'), name);
          await expectSuccess(label(home, 'unrelated'));
        },
      );
      await swarm.waitForTasks(name, home);
    });

    it('refuses a constraint that rules out a paused home while another node is being labelled', async () => {
      const name = await startDatabase('paused');
      await expectSuccess(setAvailability(home, 'PAUSE'));
      await overlap(
        nodeUpdate,
        () => label(other, `${name}-next`),
        async () => {
          await expectRefusal(update(name, { constraints: [`node.labels.${name}-next==y`] }), name);
          await expectSuccess(update(name, { constraints: [`node.hostname==${home.host.hostname}`] }));
        },
      );
    });

    it('refuses a restart while another node is being labelled', async () => {
      const name = await startDatabase('restart');
      await overlap(
        nodeUpdate,
        () => label(other, name),
        async () => {
          await expectRefusal(update(name, { forceUpdate: true }), name);
          await expectSuccess(update(name, { labels: [{ key: 'team', value: 'shop' }] }));
        },
      );
    });
  });

  it('refuses a label for a Down node only while the service waits', async () => {
    const name = await startDatabase('down');
    await Promise.all([other.agent.end(), other.host.powerOff()]);
    try {
      await waitForNode(other, 'DOWN');
      await expectSuccess(label(other, name));
      await expectRefusal(setAvailability(home, 'DRAIN'), name);
      await expectSuccess(unlabel(other, name));
      await expectSuccess(setAvailability(home, 'DRAIN'));
      await waitForTaskState(name, 'PENDING');
      await expectRefusal(label(other, name), name);
      await expectSuccess(setAvailability(home, 'ACTIVE'));
    } finally {
      await other.host.start();
      await other.agent.start();
      await waitForNode(other, 'READY');
    }
    await swarm.waitForTasks(name, home);
  });

  it('accepts a label for another node once the service is back, even if Skep has not observed that', async () => {
    const name = await startDatabase('back');
    await expectSuccess(setAvailability(home, 'DRAIN'));
    await waitForTaskState(name, 'PENDING');
    await expectRefusal(label(other, name), name);
    // The watcher that reads tasks also reads secrets, so it gets no further.
    const engine = getSimulatedEngine(manager.host);
    engine.fault({ match: 'GET /secrets', kind: 'hold', times: 1 });
    await until(() => engine.faultsLeft() === 0, 'the watcher waits');
    await expectSuccess(setAvailability(home, 'ACTIVE'));
    await until(
      async () => (await listTasks(manager.host)).some(({ Status }) => Status.State === 'running'),
      'the engine runs a task',
    );
    await expectSuccess(label(other, name));
  });

  describe('a global service', () => {
    const global = { mode: { Global: {} } };

    it('keeps its volume, and may get another', async () => {
      const name = await startService('global-mount', global);
      await expectRefusal(updateMounts(name, [toMount('typo')]), `volume ${name}`);
      await expectSuccess(updateMounts(name, [toMount(name), toMount('logs', { Target: '/logs' })]));
    });

    it('keeps its volume while its only node is Down', async () => {
      const name = await startService('global-down', global);
      const mounts = [{ type: 'VOLUME', source: name, target: '/data' }];
      const preview = await swarm.dryRun('createService', { name: 'new', image: 'bb:1', mounts });
      expect(findWarning(preview, 'LOCAL_DATA')).toBeDefined();
      await Promise.all([home.agent.end(), home.host.powerOff()]);
      try {
        await waitForNode(home, 'DOWN');
        await expectRefusal(updateMounts(name, [toMount('typo')]), `volume ${name}`);
      } finally {
        await home.host.start();
        await home.agent.start();
        await waitForNode(home, 'READY');
      }
    });

    it('keeps a node with its data, and may gain a node', async () => {
      const name = await startService('global-node', global);
      const elsewhere = { constraints: [`node.hostname==${other.host.hostname}`] };
      await expectRefusal(update(name, elsewhere), name);
      await expectSuccess(unlabel(home, name));
      await waitForTaskState(name, 'SHUTDOWN');
      await expectRefusal(label(other, name), name);
      await expectSuccess(setAvailability(other, 'DRAIN'));
      await expectSuccess(label(other, name));
      await expectRefusal(setAvailability(other, 'ACTIVE'), name);
      await expectSuccess(label(home, name));
      await expectSuccess(setAvailability(other, 'ACTIVE'));
      await swarm.waitForTasks(name, home, other);
      await expectSuccess(setAvailability(home, 'DRAIN'));
    });
  });

  it('refuses another subpath, and a new mount that hides data', async () => {
    const toSubpath = (Subpath: string) => ({ VolumeOptions: { Subpath } });
    const name = await startService('subpath', {}, toSubpath('pg16'));
    const mount = toMount(name, toSubpath('pg16'));
    await expectRefusal(updateMounts(name, [toMount(name, toSubpath('pg17'))]), 'subpath /pg17');
    await expectRefusal(updateMounts(name, [toMount(name)]), 'subpath');
    await expectRefusal(updateMounts(name, [mount, toMount('new', { Target: '/data/pg' })]), 'hides');
    const beside = toMount('new', { Target: '/database' });
    await expectSuccess(updateMounts(name, [toMount(name, toSubpath('pg16/')), beside]));
  });

  describe('an empty label for disposable volumes', () => {
    const empty = { 'skep.disposable-volumes': '' };

    it('does not excuse the removal of a mount in the same change', async () => {
      const name = await startService('unmount');
      await expectRefusal(updateMounts(name, [], empty), `volume ${name}`);
      await expectSuccess(updateMounts(name, [], { 'skep.disposable-volumes': 'true' }));
    });

    it('still means all volumes in later changes', async () => {
      const name = await startDatabase('cache');
      await expectSuccess(updateMounts(name, [toMount(name)], empty));
      await expectSuccess(label(other, name));
      await expectSuccess(setAvailability(home, 'DRAIN'));
      await expectSuccess(updateMounts(name, []));
    });
  });

  it('refuses a second node for a periodic service, whose next run could start there', async () => {
    const name = await startService('periodic', {
      command: ['sh', '-c', 'sleep 1; exit 0'],
      template: { RestartPolicy: { Condition: 'any', Delay: 3_600e9 } },
    });
    await waitForTaskState(name, 'COMPLETE');
    await expectRefusal(label(other, name), name);
    await expectSuccess(setAvailability(other, 'DRAIN'));
    await expectSuccess(label(other, name));
    await expectRefusal(setAvailability(other, 'ACTIVE'), name);
    await expectSuccess(update(name, { constraints: [`node.hostname==${home.host.hostname}`] }));
    await expectSuccess(setAvailability(other, 'ACTIVE'));
  });

  it('refuses to drain the home of a service that a scheduler starts, if it could run elsewhere', async () => {
    const name = await startService('scheduled', {
      command: ['sh', '-c', 'sleep 1; exit 0'],
      template: { RestartPolicy: { Condition: 'none' } },
      labels: { 'swarm.cronjob.enable': 'true' },
    });
    await waitForTaskState(name, 'COMPLETE');
    await expectRefusal(label(other, name), name);
    await expectSuccess(setAvailability(home, 'DRAIN'));
    await expectSuccess(setAvailability(home, 'ACTIVE'));
    const { Spec, Version } = await callDocker<any>(manager.host, 'GET', `/services/${name}`);
    Spec.Mode.Replicated.Replicas = 0;
    Spec.TaskTemplate.Placement.Constraints = ['node.role==worker'];
    await callDocker(manager.host, 'POST', `/services/${name}/update?version=${Version.Index}`, Spec);
    await until(async () => (await readService(name)).replicas === 0, 'the service rests');
    await expectRefusal(setAvailability(home, 'DRAIN'), name);
    await expectSuccess(setAvailability(other, 'DRAIN'));
  });

  describe('a service that waits for its restart', () => {
    it('gets no other node while its old task is still stopping', async () => {
      const name = await startDatabase('stopping');
      await swarm.system.whileHolding('taskShutdown', async () => {
        await expectSuccess(unlabel(home, name));
        await expectRefusal(label(other, name), name);
        await expectSuccess(label(home, name));
      });
      await swarm.waitForTasks(name, home);
    });

    it('gets no other node during its restart delay', async () => {
      const name = await startDatabase('delayed', {
        template: { RestartPolicy: { Condition: 'any', Delay: 3_600e9 } },
        labels: { 'skep.kind': 'server' },
      });
      await callDocker(home.host, 'POST', `/containers/${getAnonymousVolume(home.host, name)}/kill`);
      await waitForTaskState(name, 'READY');
      await expectSuccess(setAvailability(home, 'DRAIN'));
      await expectRefusal(label(other, name), name);
      await expectSuccess(setAvailability(home, 'ACTIVE'));
      expect(new Set((await listTasks(manager.host)).map(({ NodeID }) => NodeID)).size).toBe(1);
    });
  });

  it('refuses to drop an anonymous volume that was empty, only if its measurement never ends', async () => {
    const name = `slow-${protection.toLowerCase()}`;
    await startWithEmptyVolume(name);
    const engine = getSimulatedEngine(home.host);
    engine.fault({ match: 'GET /system/df', kind: 'hold' });
    await expectRefusal(update(name, { forceUpdate: true }), 'could not measure it in time');
    engine.clearFaults();
    engine.fault({ match: 'GET /system/df', ...slowResponse });
    await expectSuccess(update(name, { forceUpdate: true }));
  });

  it('waits for a host that is slow to list an anonymous volume that has been filled', async () => {
    const name = `filled-${protection.toLowerCase()}`;
    await startWithEmptyVolume(name);
    getSimulatedEngine(home.host).fault({ match: 'GET /volumes', ...slowResponse });
    writeVolume(home.host, getAnonymousVolume(home.host, name), { rows: '1' });
    await expectRefusal(update(name, { forceUpdate: true }), name);
  });
});

it('only warns about a measurement that timed out if the cluster has no protection', async () => {
  await swarm.succeed('updateCluster', { protection: 'NONE' });
  await startWithEmptyVolume('unprotected');
  getSimulatedEngine(home.host).fault({ match: 'GET /system/df', kind: 'hold' });
  expect(await update('unprotected', { forceUpdate: true, dryRun: true })).toMatchObject({
    state: 'SUCCEEDED',
    warnings: expect.arrayContaining([expect.objectContaining({ code: 'ANONYMOUS_DATA' })]),
  });
  await expectSuccess(swarm.perform('drainNodes', { ...select(home), graceful: true, dryRun: true }));
});
