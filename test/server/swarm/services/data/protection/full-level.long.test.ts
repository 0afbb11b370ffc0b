// What only a fully protected cluster refuses, and the requests that its refusals never block.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import type { DataSwarm } from '../../../../../support/data-swarm.ts';
import { listCommands, startDataSwarm } from '../../../../../support/data-swarm.ts';
import { waitUntilIdle } from '../../../../../support/operations.ts';
import { toPinConstraint } from '../../../../../support/pin-fixture.ts';
import { createProblemLog } from '../../../../../support/problem-log.ts';
import { createService, removeServices } from '../../../../../support/services.ts';
import { createAdminCli } from '../../../../../support/skep.ts';
import { crashingService, service, toFiles } from '../../../../../support/stack-system.ts';
import type { Member } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import { readVolume, writeVolume } from '../../../../../support/volumes.ts';
import { waitForClusterState } from '../../../membership/recovery-steps.ts';

let swarm: DataSwarm;
let manager: Member;
let home: Member;
let other: Member;
let skep: ReturnType<typeof createAdminCli>;

const getName = ({ host }: Member): string => host.hostname;
const select = (...members: Member[]) => ({ nodes: members.map(getName) });
const overriding = (...override: string[]) => ({ override, reason: 'test' });
const refusedWith = (code: string) => ({ state: 'REFUSED', failure: { code } });
/** For the mutations that take no cluster. */
const noCluster = { cluster: undefined };
const setAvailability = (availability: string, ...members: Member[]) =>
  swarm.succeed('setNodeAvailability', { ...select(...members), availability });
/** The workers after the first two are paused, until a test takes one out of the swarm. */
const takeWorker = async (index: number): Promise<Member> => {
  const member = at(swarm.system.members, index);
  await setAvailability('ACTIVE', member);
  return member;
};
const powerOff = async (member: Member): Promise<void> => {
  await member.agent.stop();
  await member.host.powerOff();
};
const waitUntilDown = (member: Member): Promise<unknown> =>
  until(async () => {
    const { node } = await swarm.system.graphql(`{ node(ref: "${getName(member)}") { status { state } } }`);
    return node.status.state === 'DOWN';
  }, 'the node is Down');
const createWebService = async (name: string, constraint = 'node.role==worker'): Promise<void> => {
  await swarm.succeed('createService', { name, image: 'bb:1', constraints: [constraint] });
};
/** The database starts on `member`, and its pin is Skep's own. */
const createDatabase = async (name: string, member: Member): Promise<void> => {
  writeVolume(member.host, `${name}_data`, { rows: '1' });
  const others = swarm.system.members.filter((item) => item !== member);
  await swarm.succeed('createService', {
    name,
    image: 'bb:1',
    mounts: [{ type: 'VOLUME', source: `${name}_data`, target: '/data' }],
    constraints: others.map((item) => `node.hostname!=${getName(item)}`),
  });
  await swarm.succeed('updateService', { service: name, constraints: ['node.role==worker'] });
  expect(await swarm.readConstraints(name)).toContain(toPinConstraint(name));
};
/** The level DATA must accept what 0.5.0 accepted. */
const expectRefusalOnlyIfFull = async (mutation: string, input: object, code: string) => {
  await swarm.succeed('updateCluster', { protection: 'DATA' });
  await swarm.succeed(mutation, { ...input, dryRun: true });
  await swarm.succeed('updateCluster', { protection: 'FULL' });
  const operation = await swarm.perform(mutation, input);
  expect(operation).toMatchObject(refusedWith(code));
  return operation;
};

describe('with one manager', () => {
  beforeAll(async () => {
    swarm = await startDataSwarm({ hosts: 6 });
    const { members } = swarm.system;
    [manager, home, other] = [at(members, 0), at(members, 1), at(members, 2)];
    skep = createAdminCli(swarm.system);
    await setAvailability('PAUSE', ...members.slice(3));
    await swarm.succeed('updateCluster', { protection: 'FULL' });
  });
  afterAll(() => swarm?.system.stop());
  afterEach(async () => {
    await waitUntilIdle(swarm.system);
    await removeServices(manager.host);
    await until(async () => (await skep('service ls -q')).out.trim() === '', 'no service is left');
    await setAvailability('ACTIVE', home, other);
  });

  it('refuses to promote every node that a service can run on, and its step makes that pass', async () => {
    await createWebService('app');
    const { id } = await expectRefusalOnlyIfFull('promoteNodes', select(home, other), 'PROTECTED_SERVICE');
    expect((await swarm.system.graphql(`{ operation(id: "${id}") { summary } }`)).operation.summary).toMatch(
      /^tried to promote/,
    );
    const [step = ''] = listCommands((await swarm.dryRun('promoteNodes', select(home, other))).failure);
    expect(await skep(step.replace('skep ', ''))).toMatchObject({ code: 0 });
    expect(await swarm.dryRun('promoteNodes', select(home, other))).toMatchObject({ state: 'SUCCEEDED' });
    await setAvailability('PAUSE', ...swarm.system.members.slice(3));
  });

  it('refuses to drain the last node of a service, and the summary of an override names it', async () => {
    await createWebService('app');
    await swarm.succeed('drainNodes', select(home));
    await expectRefusalOnlyIfFull('drainNodes', select(other), 'PROTECTED_SERVICE');
    await swarm.waitForTasks('app', other);
    const { id } = await swarm.succeed('drainNodes', {
      ...select(other),
      ...overriding('PROTECTED_SERVICE'),
    });
    expect((await swarm.system.graphql(`{ operation(id: "${id}") { summary } }`)).operation.summary).toBe(
      `drained ${getName(other)} (stops app)`,
    );
  });

  it('lets only one of two changes at once take away the nodes of a service', async () => {
    const tier = { set: [{ key: 'tier', value: 'web' }] };
    await swarm.succeed('updateNodeLabels', { ...select(home, other), ...tier });
    await createWebService('app', 'node.labels.tier==web');
    const results = await Promise.all(
      [home, other].map((member) =>
        swarm.perform('updateNodeLabels', { ...select(member), remove: ['tier'] }),
      ),
    );
    expect(results.map(({ failure }) => failure?.code).sort()).toEqual(['PROTECTED_SERVICE', undefined]);
    await until(async () => (await swarm.listRunningHostnames('app')).length === 1, 'app runs');
  });

  it('does not count on a node whose agent is gone, although Docker lists it as Ready', async () => {
    await setAvailability('PAUSE', other);
    await createWebService('app');
    await setAvailability('ACTIVE', other);
    await other.agent.stop();
    const { failure } = await swarm.perform('drainNodes', select(home));
    await other.agent.start();
    expect(failure).toMatchObject({
      code: 'PROTECTED_SERVICE',
      message: expect.stringContaining(`only on ${getName(other)}, whose agent does not respond`),
    });
  });

  it('leads from the drain of a pinned database to a maintenance, which it never blocks', async () => {
    await createDatabase('db', home);
    const { failure } = await swarm.dryRun('drainNodes', select(home));
    expect(failure.code).toBe('PROTECTED_SERVICE');
    expect(listCommands(failure)[0]).toMatch(/^skep maintenance roll /);
    await swarm.succeed('rollMaintenance', { ...select(home), proceed: 'NONE' });
    await swarm.waitForTasks('db', home);
  });

  it('never blocks a request to stop the service', async () => {
    await createDatabase('stopped', home);
    await swarm.succeed('scaleService', { services: [{ service: 'stopped', replicas: 0 }] });
    await swarm.succeed('drainNodes', select(home));
    await createWebService('app');
    await swarm.succeed('removeService', { service: 'app' });
    await swarm.succeed('drainNodes', select(other));
  });

  it('never blocks the rollback of a failed deployment', async () => {
    const deploy = (db: object, input: object = {}) =>
      swarm.perform('deployStack', {
        stack: 'shop',
        files: toFiles({ db: { ...db, volumes: ['data:/data'] } }, { volumes: { data: {} } }),
        resolveImage: 'NEVER',
        ...input,
      });
    writeVolume(home.host, 'shop_data', { rows: '1' });
    await setAvailability('PAUSE', other);
    const placement = { constraints: ['node.role==worker'] };
    expect(await deploy(service('1', { deploy: { placement } }))).toMatchObject({ state: 'SUCCEEDED' });
    await setAvailability('ACTIVE', other);
    const failed = await deploy(crashingService('2', { placement }), { rollbackOnFailure: true });
    expect(failed).toMatchObject({ state: 'FAILED', guards: [] });
    await swarm.waitForTasks('shop_db', home);
    expect(await swarm.readConstraints('shop_db')).toContain(toPinConstraint('shop_db'));
  });

  it('refuses to remove the current volume of a stopped or removed service, but not a leftover', async () => {
    await createDatabase('old', home);
    writeVolume(other.host, 'old_data', { rows: '0' });
    // Only the removal deletes the container of the ended task, which uses the volume.
    await swarm.succeed('removeService', { service: 'old' });
    const prune = ({ hostId }: Member) => ({ ...noCluster, hosts: [hostId], volumes: ['old_data'] });
    await until(
      async () => (await swarm.perform('pruneHosts', prune(home))).failure?.code === 'PROTECTED_DATA',
      'no container uses the volume',
    );
    const container = { Mounts: [{ Type: 'volume', Source: 'old_data', Target: '/data' }] };
    await createService(manager.host, { name: 'old', replicas: 0, container });
    await expectRefusalOnlyIfFull('pruneHosts', prune(home), 'PROTECTED_DATA');
    await swarm.succeed('pruneHosts', prune(other));
    expect([home, other].map(({ host }) => readVolume(host, 'old_data'))).toEqual([{ rows: '1' }, null]);
  });

  it('never blocks a move, or a decommission that moves the data', async () => {
    const leaving = await takeWorker(3);
    await createDatabase('moved', home);
    await swarm.succeed('moveService', { service: 'moved', to: getName(leaving) });
    expect(await swarm.perform('decommissionNodes', select(leaving))).toMatchObject({ state: 'REFUSED' });
    await swarm.succeed('decommissionNodes', { ...select(leaving), moveData: true });
    expect(await swarm.listRunningHostnames('moved')).toHaveLength(1);
  });

  it('refuses to remove a Down node with data, and prints the leave before the join', async () => {
    const lost = await takeWorker(4);
    await createDatabase('lost', lost);
    await powerOff(lost);
    await waitUntilDown(lost);
    const problems = createProblemLog(swarm.system, skep);
    expect(await problems.waitForAlternative('NODE_DOWN', getName(lost))).toEqual({
      text: expect.stringContaining('Protection refuses a decommission'),
      command: `skep host replace ${getName(lost)} NEW_HOST`,
    });
    await expectRefusalOnlyIfFull('removeNodes', select(lost), 'PROTECTED_DATA');
    await swarm.succeed('removeNodes', { ...select(lost), ...overriding('PROTECTED_DATA') });
    await lost.host.start();
    await lost.agent.start();
    await until(
      async () =>
        (await swarm.system.graphql(`{ host(id: "${lost.hostId}") { status } }`)).host.status === 'CONNECTED',
      'it is back',
    );
    const { nextStep } = await problems.waitFor('PIN_HOST_GONE');
    expect(nextStep.command).toMatch(/^skep swarm leave .* && skep swarm join /);
    expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });
    await swarm.waitForTasks('lost', lost);
  });

  it('never blocks the replacement of a host', async () => {
    const { system } = swarm;
    const old = await takeWorker(5);
    await createDatabase('gone', old);
    const replacement = await system.enrol(await system.replaceMachine(old));
    await waitUntilDown(old);
    const problems = createProblemLog(system, skep);
    const { command } = await problems.waitForAlternative('HOST_REPLACED', getName(old));
    expect(command).toMatch(/^skep decommission \w+ --override protected-data --reason REASON$/);
    expect(await problems.runStep({ text: '', command: `${command} --dry-run` })).toMatchObject({ code: 0 });
    await swarm.succeed('replaceHost', {
      ...noCluster,
      hostId: old.hostId,
      replacementId: replacement.hostId,
    });
    expect(await swarm.listRunningHostnames('gone')).toEqual([]);
  });
});

describe('with three managers', () => {
  beforeAll(async () => {
    swarm = await startDataSwarm({ hosts: 3 });
    const { members } = swarm.system;
    [manager, home, other] = [at(members, 0), at(members, 1), at(members, 2)];
    await swarm.succeed('promoteNodes', select(home, other));
    await swarm.succeed('updateCluster', { protection: 'FULL' });
  });
  afterAll(() => swarm?.system.stop());

  it('refuses to drain a manager while another does not respond', async () => {
    await swarm.succeed('drainNodes', { ...select(home), dryRun: true });
    await other.agent.stop();
    const { failure } = await expectRefusalOnlyIfFull('drainNodes', select(home), 'PROTECTED_SERVICE');
    expect(failure.message).toContain('would lose their quorum');
    await swarm.succeed('drainNodes', { ...select(other), dryRun: true });
    await other.agent.start();
  });

  it('never blocks a recovery that drops the node of a service', async () => {
    await createWebService('app', `node.hostname==${getName(home)}`);
    await Promise.all([home, other].map(powerOff));
    await waitForClusterState(swarm.system.graphql, swarm.cluster, 'QUORUM_LOST');
    await swarm.succeed('recoverCluster', { host: manager.hostId, confirm: 'test' });
  });
});
