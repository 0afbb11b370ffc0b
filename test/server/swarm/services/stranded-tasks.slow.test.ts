// Swarm gives up a waiting task whose service is written. Skep prevents that, or names it with a step that works.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { database, type PinFixture, startPinFixture, withVolume } from '../../../support/pin-fixture.ts';
import { createService, removeServices } from '../../../support/services.ts';
import { service } from '../../../support/stack-system.ts';
import { until } from '../../../support/until.ts';
import { writeVolume } from '../../../support/volumes.ts';

describe(`a service that is changed while it waits for a node, on ${enginesLabel}`, () => {
  let swarm: PinFixture;
  let stack: string;
  let name: string;
  let count = 0;

  beforeAll(async () => {
    swarm = await startPinFixture({ agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }) });
  });
  afterAll(() => swarm?.system.stop());
  afterEach(async () => {
    await removeServices(swarm.host);
    for (const hostname of swarm.workers) await updateNode(hostname, { Availability: 'active' });
  });

  const updateNode = async (hostname: string, change: object): Promise<void> => {
    const nodes: any[] = await swarm.engine.get('/nodes');
    const { ID, Version, Spec } = nodes.find((node) => node.Description.Hostname === hostname);
    await swarm.engine.post(`/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, ...change });
  };
  const skep = async (line: string): Promise<string> => {
    const { code, out, err } = await swarm.skep(line);
    expect(code, err).toBe(0);
    return out + err;
  };
  const deploy = async (services: object, input = {}): Promise<void> => {
    count += 1;
    [stack, name] = [`s${count}`, `s${count}_db`];
    await swarm.deploy(stack, services, input);
  };
  /** @returns the hostname of the database's node. */
  const deployPinned = async (): Promise<string> => {
    await deploy(database('1'), withVolume);
    await skep(`service pin ${name}`);
    return at(await swarm.findWorkers(name), 0);
  };
  /** Skep restarts a stranded task of a pinned service by itself, but not one with the user's own constraint. */
  const deployConstrained = async (): Promise<string> => {
    const home = at(swarm.workers, 0);
    await deploy(database('1', { placement: { constraints: [`node.hostname==${home}`] } }), withVolume);
    return home;
  };
  const waitUntilPending = () =>
    until(async () => {
      const { service: found } = await swarm.system.graphql(
        `{ service(id: "${name}") { tasks { state desiredState error cause { text } } } }`,
      );
      return found.tasks.some(
        ({ state, desiredState, error, cause }: any) =>
          state === 'PENDING' && desiredState === 'RUNNING' && error && cause.text.includes('can run it:'),
      );
    }, `${name} waits`);
  /** A change of a node makes the scheduler try again and give tasks up. The error of a later task shows that it has. */
  const wakeScheduler = async (): Promise<void> => {
    count += 1;
    const probe = `probe${count}`;
    await updateNode(swarm.host.hostname, { Labels: { pass: String(count) } });
    await createService(swarm.host, {
      name: probe,
      template: { Placement: { Constraints: ['node.id==none'] } },
    });
    await until(async () => (await swarm.listTasks(probe))[0]?.Status.Err, 'the scheduler has run');
  };
  const whileDrained = async <Result>(hostname: string, change: () => Promise<Result>): Promise<Result> => {
    await updateNode(hostname, { Availability: 'drain' });
    await waitUntilPending();
    const result = await change();
    await wakeScheduler();
    await updateNode(hostname, { Availability: 'active' });
    return result;
  };
  const labelWithDocker = (): Promise<void> =>
    swarm.changeWithDocker(name, (spec) => Object.assign(spec.Labels, { owner: 'ops' }));
  const waitForCause = () =>
    until(
      async () =>
        (await swarm.problems.list()).find(({ cause }) => cause.includes('was changed while')) ??
        expect.fail(JSON.stringify(await swarm.problems.list())),
      'the cause is named',
      120_000,
    );
  const waitForLabel = (owner: string | undefined) =>
    until(async () => (await swarm.inspect(name)).Spec.Labels.owner === owner, 'the label is written');
  const labelled = database('1', { labels: { owner: 'ops' } });

  it.each<[string, () => Promise<unknown>]>([
    ['an update', () => skep(`service update -d --label-add owner=ops ${name}`)],
    ['a deployment', () => swarm.deploy(stack, labelled, { ...withVolume, detach: true })],
  ])('starts after %s, whose rollback then restarts nothing', async (_, change) => {
    const home = await deployPinned();
    await whileDrained(home, change);
    await swarm.waitUntilOn(name, home);
    const running = await swarm.listRunning(name);
    expect((await swarm.plan(stack, labelled, withVolume)).step[name].writes).toBe(false);
    await skep(`service rollback ${name}`);
    expect((await swarm.inspect(name)).Spec.Labels.owner).toBeUndefined();
    expect(await swarm.listRunning(name)).toEqual(running);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['a service', () => skep(`service rollback -d ${name}`)],
    ['a stack', () => swarm.rollBack(stack, { waitSeconds: 0 }).then(() => waitForLabel(undefined))],
  ])('starts after the rollback of %s', async (subject, rollBack) => {
    const home = await deployPinned();
    await swarm.deploy(stack, labelled, withVolume);
    if (subject === 'a service') await skep(`service rollback ${name}`);
    await whileDrained(home, rollBack);
    await swarm.waitUntilOn(name, home);
  });

  it('starts after scaling', async () => {
    const home = at(swarm.workers, 0);
    await deploy({
      db: service('1', { deploy: { placement: { constraints: [`node.hostname==${home}`] } } }),
    });
    await whileDrained(home, () => skep(`service scale -d ${name}=2`));
    await swarm.waitUntilOn(name, `${home},${home}`);
  });

  it('starts after a pin, and can still roll back its last release', async () => {
    await deploy(database('1'), withVolume);
    const [home, other] = await swarm.findWorkers(name);
    await updateNode(other, { Availability: 'drain' });
    await skep(`service update --env-add V=2 ${name}`);
    await whileDrained(home, () => skep(`service pin ${name}`));
    await swarm.waitUntilOn(name, home);
    await skep(`service rollback ${name}`);
    expect(await swarm.listReleases(name)).toEqual(['1']);
  });

  it.skipIf(engines.kind === 'real')('can still be moved off its drained node', async () => {
    const home = await deployPinned();
    writeVolume(
      at(
        swarm.system.members.filter(({ host }) => host.hostname === home),
        0,
      ).host,
      `${stack}_data`,
      { rows: '1' },
    );
    await whileDrained(home, async () => {
      await skep(`service update -d --label-add owner=ops ${name}`);
      await skep(`service move --dry-run ${name}`);
    });
  });

  it('is not written by a request that changes nothing', async () => {
    const home = await deployPinned();
    await whileDrained(home, async () => {
      const { Version } = await swarm.inspect(name);
      await swarm.deploy(stack, database('1'), { ...withVolume, detach: true });
      await skep(`service scale -d ${name}=1`);
      expect((await swarm.inspect(name)).Version).toEqual(Version);
    });
    await swarm.waitUntilOn(name, home);
  });

  it('is restarted after a change with docker if it is pinned', async () => {
    const home = await deployPinned();
    await whileDrained(home, labelWithDocker);
    await swarm.waitUntilOn(name, home);
  });

  it('is named as the cause after a change with docker', async () => {
    const home = await deployConstrained();
    await whileDrained(home, labelWithDocker);
    const { nextStep } = await waitForCause();
    expect(nextStep.command).toBe(`skep service update --force ${name}`);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await swarm.waitUntilOn(name, home);
  });

  it('keeps its running task, warns, and gets a step that replaces only the waiting task', async () => {
    const placement = { constraints: ['node.role==worker'], max_replicas_per_node: 1 };
    await deploy({ db: service('1', { deploy: { replicas: 2, placement } }) });
    const [kept, drained] = [at(await swarm.listRunning(name), 0), at(await swarm.listRunning(name), 1)];
    const output = await whileDrained(drained.hostname, () =>
      skep(`service update -d --label-add owner=ops ${name}`),
    );
    expect(output).toContain('(TASKS_MAY_STAY_PENDING)');
    const { nextStep } = await waitForCause();
    expect(nextStep.command).toBe(
      `skep service scale --keep-running ${name}=1 && skep service scale ${name}=2`,
    );
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    expect(await swarm.listRunning(name)).toEqual([
      kept,
      { id: expect.any(String), hostname: drained.hostname },
    ]);

    // The step is outdated now, as it is if the waiting task starts before the user runs it.
    const running = await swarm.listRunning(name);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({
      code: 3,
      err: expect.stringContaining('could stop a task'),
    });
    expect(await swarm.listRunning(name)).toEqual(running);
  });

  it('does not repeat the finished run of a one-time service', async () => {
    const home = at(swarm.workers, 0);
    const once = {
      labels: { 'skep.kind': 'once' },
      restart_policy: { condition: 'none' },
      placement: { constraints: [`node.hostname==${home}`] },
    };
    await deploy({ db: service('1', { entrypoint: ['sh', '-c', 'sleep 0.1; exit 0'], deploy: once }) });
    const listTaskIds = async () => (await swarm.listTasks(name)).map(({ ID }) => ID).sort();
    await updateNode(home, { Availability: 'pause' });
    await skep(`service scale -d ${name}=2`);
    await waitUntilPending();
    const taskIds = await listTaskIds();
    await skep(`service update -d --label-add owner=ops ${name}`);
    expect((await swarm.inspect(name)).Spec.TaskTemplate.ForceUpdate ?? 0).toBe(0);
    expect(await listTaskIds()).toEqual(taskIds);
  });

  it('is restarted by a maintenance after a change with docker, which can still be rolled back', async () => {
    const home = await deployConstrained();
    const maintenance = swarm.run('rollMaintenance', { nodes: [home], graceful: true });
    await waitUntilPending();
    await labelWithDocker();
    await wakeScheduler();
    await until(async () => (await swarm.skep(`maintenance proceed ${home}`)).code === 0, 'it proceeds');
    const { steps } = await maintenance;
    expect(steps.filter((step: any) => step.name === 'restart service')).toHaveLength(1);
    const running = await swarm.listRunning(name);
    expect(running).toMatchObject([{ hostname: home }]);
    await skep(`service rollback ${name}`);
    expect((await swarm.inspect(name)).Spec.Labels.owner).toBeUndefined();
    expect(await swarm.listRunning(name)).toEqual(running);
  });
});
