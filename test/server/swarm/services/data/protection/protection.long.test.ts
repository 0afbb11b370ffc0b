// What a cluster that protects its data refuses, how that is overridden, and what still only warns.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import {
  type DataSwarm,
  findWarning,
  listCommands,
  startDataSwarm,
} from '../../../../../support/data-swarm.ts';
import { readOperation, waitForOperation } from '../../../../../support/operations.ts';
import { createService, removeServices } from '../../../../../support/services.ts';
import { createAdminCli } from '../../../../../support/skep.ts';
import { crashingService, listWarningCodes, service, toFiles } from '../../../../../support/stack-system.ts';
import type { Member } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import {
  getAnonymousVolume,
  getSimulatedEngine,
  readVolume,
  writeVolume,
} from '../../../../../support/volumes.ts';
import { waitForProblem } from '../../../../../support/wait-for-problem.ts';

let swarm: DataSwarm;
let manager: Member;
let home: Member;
let other: Member;
let skep: ReturnType<typeof createAdminCli>;

const getName = ({ host }: Member): string => host.hostname;
const select = (...members: Member[]) => ({ nodes: members.map(getName) });
const overriding = (...override: string[]) => ({ override, reason: 'test' });
const refused = { state: 'REFUSED', failure: { code: 'PROTECTED_DATA' } };
/** For the mutations that take no cluster. */
const noCluster = { cluster: undefined };
const readSummary = async ({ id }: Record<string, unknown>): Promise<string> =>
  (await swarm.system.graphql(`{ operation(id: "${id}") { summary } }`)).operation.summary;
const expectWarning = async (mutation: string, input: object, code: string): Promise<void> => {
  const operation = await swarm.succeed(mutation, input);
  expect(operation.guards).toEqual([]);
  expect(listWarningCodes(operation)).toContain(code);
};
/** The workers after the first two are paused, until a test takes one out of the swarm. */
const takeWorker = async (index: number): Promise<Member> => {
  const member = at(swarm.system.members, index);
  await swarm.succeed('setNodeAvailability', { ...select(member), availability: 'ACTIVE' });
  return member;
};
const waitUntilDown = (member: Member): Promise<unknown> =>
  until(async () => {
    const { node } = await swarm.system.graphql(`{ node(ref: "${getName(member)}") { status { state } } }`);
    return node.status.state === 'DOWN';
  }, 'the node is Down');

beforeAll(async () => {
  swarm = await startDataSwarm({
    hosts: 7,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
  });
  const { members } = swarm.system;
  [manager, home, other] = [at(members, 0), at(members, 1), at(members, 2)];
  skep = createAdminCli(swarm.system);
  await swarm.succeed('setNodeAvailability', { ...select(...members.slice(3)), availability: 'PAUSE' });
});
afterAll(() => swarm?.system.stop());
afterEach(async () => {
  getSimulatedEngine(manager.host).clearFaults();
  await removeServices(manager.host);
  await until(async () => (await skep('service ls -q')).out.trim() === '', 'no service is left');
  await swarm.succeed('setNodeAvailability', { ...select(home, other), availability: 'ACTIVE' });
});

describe('the setting', () => {
  it('is off by default, so a drain only warns and names the data in its summary', async () => {
    await swarm.createDatabase('plain', home);
    const drain = await swarm.succeed('drainNodes', select(home));
    expect(drain).toMatchObject({ guards: [], overrides: [] });
    expect(await readSummary(drain)).toBe(
      `drained ${getName(home)} (data at risk: plain starts on another node without its data: volume plain_data on ${getName(home)})`,
    );
  });

  it('is suggested by one note, lists the unpinned services, and outlasts a restart', async () => {
    const { system } = swarm;
    for (const name of ['loose', 'fixed']) await swarm.createDatabase(name, home);
    await swarm.succeed('pinService', { service: 'fixed' });
    const listNotes = async () =>
      (await system.graphql('{ problems { kind severity nextStep { command } } }')).problems.filter(
        ({ kind }: { kind: string }) => kind === 'DATA_UNPROTECTED',
      );
    await waitForProblem(system, 'DATA_UNPROTECTED');
    const command = 'skep swarm update --cluster test --protect';
    expect(await listNotes()).toMatchObject([{ severity: 'NOTE', nextStep: { command } }]);
    const { err } = await skep('swarm update --protect-data');
    expect(err).toMatch(/UNPINNED_DATA.*loose.*skep service pin --all/s);
    expect(err).not.toContain('fixed');
    await until(async () => (await listNotes()).length === 0, 'the note ends');
    await system.server.stop();
    await system.server.start();
    await swarm.succeed('updateCluster', { taskHistoryLimit: 4 });
    expect((await skep('cluster show')).out).toMatch(/Data protection:\s+on/);
  });

  it('is set by an adoption, and compared by a repeated init', async () => {
    await skep('swarm update --no-protect-data');
    const init = { ...noCluster, host: manager.hostId, protectData: true };
    expect((await swarm.perform('initCluster', init)).failure.hint).toContain('--protect-data');
    await skep('cluster adopt --protect-data');
    await swarm.succeed('initCluster', init);
  });
});

describe('a protected cluster', () => {
  beforeEach(() => swarm.succeed('updateCluster', { protectData: true }));

  it('refuses despite --yes, and each remedy ends the refusal', async () => {
    await swarm.createDatabase('db', home);
    const { err } = await skep('service update --force --yes db');
    expect(err).toMatch(/^Error: db may start without its data.*--override protected-data/s);
    const restart = { service: 'db', forceUpdate: true };
    const commands = listCommands((await swarm.dryRun('updateService', restart)).failure);
    expect(commands).toEqual(['skep service pin db', expect.stringContaining('skep.disposable-volumes')]);
    for (const command of commands) {
      expect(await swarm.perform('updateService', restart)).toMatchObject(refused);
      await skep(command.replace('skep ', ''));
      await swarm.succeed('updateService', restart);
      await swarm.succeed('unpinService', { service: 'db' });
    }
  });

  it('refuses the dry run of a stack file too, and offers a move to the node that the file names', async () => {
    const path = join(swarm.system.dir, 'stack.yml');
    const deploy = (member: Member, flags = '') => {
      const placement = { constraints: [`node.hostname==${getName(member)}`] };
      const db = service('1', { volumes: ['data:/data'], deploy: { placement } });
      writeFileSync(path, JSON.stringify({ services: { db }, volumes: { data: {} } }));
      return skep(`stack deploy -c ${path} --resolve-image never file ${flags}`.trim());
    };
    expect((await deploy(home)).code).toBe(0);
    expect(await deploy(other, '--dry-run')).toMatchObject({
      code: 3,
      err: expect.stringMatching(/skep service move file_db --to .*PROTECTED_DATA/s),
    });
    expect((await deploy(other, '--dry-run --override protected-data --reason test')).code).toBe(0);
    const { failure } = await swarm.perform('updateService', {
      service: 'file_db',
      constraints: [],
      forceUpdate: true,
    });
    expect(failure.hint).toMatch(/skep service pin file_db.*override/);
  });

  it('takes LOCAL_DATA as an override too, but not the reverse', async () => {
    await swarm.createDatabase('ledger', home);
    for (const guard of ['PROTECTED_DATA', 'LOCAL_DATA'])
      await swarm.succeed('drainNodes', { ...select(home), ...overriding(guard), dryRun: true });
    const graceful = { ...select(home), graceful: true };
    expect(await swarm.perform('drainNodes', { ...graceful, ...overriding('PROTECTED_DATA') })).toMatchObject(
      {
        state: 'REFUSED',
        guards: [{ guard: 'LOCAL_DATA' }],
      },
    );
    await swarm.succeed('drainNodes', { ...graceful, ...overriding('LOCAL_DATA') });
  });

  it.each(['PROTECTED_DATA', 'LOCAL_DATA'])(
    'refuses a parent before its first step, unless it overrides %s',
    async (guard) => {
      const name = guard.toLowerCase();
      await swarm.createDatabase(name, home);
      const nodes = [
        { host: getName(manager), role: 'manager', labels: { [name]: 'set' } },
        { host: getName(home), role: 'worker', availability: 'drain' },
      ];
      const input = { ...noCluster, document: JSON.stringify({ skepFleet: 1, cluster: 'test', nodes }) };
      expect(await swarm.perform('applyFleet', input)).toMatchObject({
        ...refused,
        steps: [],
        guards: [{ guard: 'PROTECTED_DATA' }],
      });
      const applied = await swarm.succeed('applyFleet', { ...input, ...overriding(guard) });
      expect(await readSummary(applied)).toContain(`volume ${name}_data`);
      await swarm.waitForTasks(name, other);
    },
  );

  it('holds a maintenance back at a node whose data has become a risk, or cannot be checked', async () => {
    const { graphql } = swarm.system;
    await swarm.createDatabase('late', home);
    await swarm.succeed('pinService', { service: 'late' });
    const { id } = await swarm.perform('rollMaintenance', {
      ...select(other, home),
      proceed: 'GO_AHEAD',
      waitSeconds: 0,
    });
    const proceed = (member: Member) =>
      until(
        () => swarm.succeed('proceedMaintenance', { ...noCluster, operation: id, ...select(member) }),
        'it proceeds',
      );
    await until(async () => (await swarm.readAvailability(other)) === 'drain', 'the first node is drained');
    await swarm.succeed('unpinService', { service: 'late' });
    const expectToWait = async (reason: string): Promise<void> => {
      await until(
        async () =>
          JSON.stringify((await readOperation(graphql, id)).steps).includes(`waits, because ${reason}`),
        'the second node waits',
      );
      expect(await swarm.readAvailability(home)).toBe('active');
    };
    const engine = getSimulatedEngine(manager.host);
    engine.fault({ match: 'GET /services', kind: 'status' });
    await proceed(other);
    await expectToWait(
      'Skep cannot read the services, so it cannot tell whether the data of late is at risk',
    );
    engine.clearFaults();
    await expectToWait('late would start');
    await swarm.succeed('pinService', { service: 'late' });
    await proceed(home);
    expect((await waitForOperation(graphql, id)).state).toBe('SUCCEEDED');
    await swarm.waitForTasks('late', home);
  });

  it('never blocks the way back to the data', async () => {
    await swarm.createDatabase('away', home);
    await swarm.succeed('drainNodes', { ...select(home), ...overriding('PROTECTED_DATA') });
    await waitForProblem(swarm.system, 'DATA_LEFT_BEHIND', ({ what }) => what.startsWith('away '));
    await swarm.succeed('setNodeAvailability', { ...select(home), availability: 'ACTIVE' });
    const back = { service: 'away', constraints: [`node.hostname==${getName(home)}`] };
    await expectWarning('updateService', { ...back, dryRun: true }, 'LOCAL_DATA');
    await swarm.succeed('pinService', { service: 'away', hosts: [getName(home)] });
    await swarm.waitForTasks('away', home);
  });

  it('runs the printed way back of replicas that share a node', async () => {
    await swarm.createDatabase('pair', home, other);
    await swarm.succeed('drainNodes', { ...select(home), ...overriding('PROTECTED_DATA') });
    await swarm.waitForTasks('pair', other, other);
    const { nextStep } = await until(
      async () => (await swarm.listDataProblems()).find(({ what }) => what.startsWith('pair ')),
      'the problem is listed',
    );
    for (const command of nextStep.command.split(' && '))
      expect((await skep(command.replace('skep ', ''))).err).not.toContain('Error:');
  });

  it('never blocks an automatic rollback', async () => {
    const toInput = (db: object) => ({
      stack: 'shop',
      files: toFiles({ db: { ...db, volumes: ['data:/data'] } }, { volumes: { data: {} } }),
      resolveImage: 'NEVER',
    });
    await swarm.succeed('deployStack', toInput(service('1')));
    const [node] = await swarm.listRunningHostnames('shop_db');
    // The release stays with the data, and the version before it could start anywhere.
    const release = crashingService('2', { placement: { constraints: [`node.hostname==${node}`] } });
    const { state } = await swarm.perform('deployStack', { ...toInput(release), rollbackOnFailure: true });
    expect(state).toBe('FAILED');
    expect((await swarm.readConstraints('shop_db')) ?? []).toEqual([]);
  });

  it('refuses two writers, and the loss of an anonymous volume', async () => {
    await swarm.createDatabase('single', home);
    const overlap = {
      constraints: [`node.hostname==${getName(home)}`],
      updateConfig: { order: 'START_FIRST' },
    };
    expect(
      await swarm.perform('updateService', { service: 'single', forceUpdate: true, ...overlap }),
    ).toMatchObject({
      ...refused,
      warnings: expect.arrayContaining([expect.objectContaining({ code: 'TWO_WRITERS' })]),
    });
    await createService(manager.host, {
      name: 'anon',
      container: { Mounts: [{ Type: 'volume', Target: '/data' }] },
      template: { Placement: { Constraints: overlap.constraints } },
    });
    await swarm.waitForTasks('anon', home);
    writeVolume(home.host, getAnonymousVolume(home.host, 'anon'), { rows: '1' });
    expect(await swarm.perform('removeService', { service: 'anon' })).toMatchObject(refused);
  });

  const toStack = (stack: string, name: string, ...volumes: string[]) => {
    const placement = { constraints: [`node.hostname==${getName(home)}`] };
    const files = toFiles(
      { [name]: service('1', { deploy: { placement }, volumes }) },
      { volumes: { data: {} } },
    );
    return { stack, files, resolveImage: 'NEVER' };
  };

  it('refuses to mount the data at another path', async () => {
    await swarm.createDatabase('path', home);
    await swarm.succeed('pinService', { service: 'path' });
    const mountAt = (target: string) => ({
      service: 'path',
      mounts: [{ type: 'VOLUME', source: 'path_data', target }],
    });
    expect((await swarm.perform('updateService', mountAt('/srv'))).failure).toMatchObject({
      code: 'PROTECTED_DATA',
      message: expect.stringContaining('the volume path_data moves from /data to /srv'),
    });
    await swarm.succeed('updateService', mountAt('/data/'));
  });

  it('refuses to rename a service of a stack while the old one keeps writing', async () => {
    await swarm.succeed('deployStack', toStack('renamed', 'db', 'data:/data'));
    const rename = toStack('renamed', 'database', 'data:/data');
    expect((await swarm.perform('deployStack', rename)).failure).toMatchObject({
      code: 'PROTECTED_DATA',
      message: expect.stringMatching(/renamed_db still writes.*--prune/),
    });
    await swarm.succeed('deployStack', { ...toStack('renamed', 'reader', 'data:/data:ro'), dryRun: true });
    await swarm.succeed('deployStack', { ...rename, prune: true });
  });

  it('gives no hint that trades a named volume for a leftover anonymous one', async () => {
    await swarm.succeed('deployStack', toStack('fixed', 'db', '/data'));
    writeVolume(home.host, getAnonymousVolume(home.host, 'fixed_db'), { rows: 'old' });
    writeVolume(home.host, 'fixed_data', { rows: 'current' });
    const named = toStack('fixed', 'db', 'data:/data');
    const { nextSteps } = findWarning(await swarm.dryRun('deployStack', named), 'ANONYMOUS_DATA');
    expect(nextSteps).toMatchObject([
      { text: 'Continue only if the data that fixed_db needs is in fixed_data' },
    ]);
    await swarm.succeed('deployStack', { ...named, ...overriding('PROTECTED_DATA') });
    await swarm.setConstraints('fixed_db', 'node.role==worker');

    const listHints = async () =>
      listCommands(
        (await swarm.dryRun('decommissionNodes', { ...select(home), moveData: true })).failure,
      ).filter((command) => command.includes('fixed_db'));
    expect(await listHints()).toEqual(['skep service move fixed_db']);
    await swarm.succeed('moveService', { service: 'fixed_db' });
    expect(readVolume(other.host, 'fixed_data')).toEqual({ rows: 'current' });
    expect(await listHints()).toEqual([expect.stringContaining('--leave-data fixed_db')]);
  });

  it('refuses where the inventory has unpinned data, if the workload cannot be read', async () => {
    await swarm.createDatabase('unread', home);
    await swarm.createDatabase('pinned', other);
    await swarm.succeed('pinService', { service: 'pinned' });
    await until(
      async () => (await skep('service inspect pinned')).out.includes('skep.pin.pinned'),
      'the pin is known',
    );
    getSimulatedEngine(manager.host).fault({ match: 'GET /services', kind: 'status' });
    for (const mutation of ['drainNodes', 'promoteNodes'])
      expect((await swarm.perform(mutation, select(home))).failure).toMatchObject({
        code: 'PROTECTED_DATA',
        message: expect.stringMatching(/the data of unread is at risk. Try again/),
      });
    await expectWarning('drainNodes', { ...select(other), dryRun: true }, 'PREVIEW_INCOMPLETE');
  });

  it('only warns about an unpin and a new install command', async () => {
    await swarm.createDatabase('free', home);
    await swarm.succeed('pinService', { service: 'free' });
    await expectWarning('unpinService', { service: 'free' }, 'LOCAL_DATA');
    await until(
      async () => !(await skep('service inspect free')).out.includes('skep.pin.free'),
      'the pin is gone',
    );
    await expectWarning('createEnrolment', { ...noCluster, join: { cluster: swarm.cluster } }, 'LOCAL_DATA');
  });

  it('only warns about the removal of a volume by name, and about an unused volume', async () => {
    await swarm.createDatabase('old', home);
    // Only the removal deletes the container of the ended task, which uses the volume.
    await swarm.succeed('removeService', { service: 'old' });
    const container = { Mounts: [{ Type: 'volume', Source: 'old_data', Target: '/data' }] };
    await createService(manager.host, { name: 'old', replicas: 0, container });
    const prune = { ...noCluster, hosts: [home.hostId], volumes: ['old_data'] };
    await until(
      () => swarm.succeed('pruneHosts', { ...prune, dryRun: true }),
      'no container uses the volume',
    );
    await expectWarning('pruneHosts', prune, 'LOCAL_DATA');
    expect(readVolume(home.host, 'old_data')).toBeNull();
    writeVolume(home.host, 'unused', { rows: '1' });
    const mounts = [{ type: 'VOLUME', source: 'unused', target: '/data' }];
    await expectWarning('createService', { name: 'new', image: 'bb:1', mounts, dryRun: true }, 'LOCAL_DATA');
  });

  it('only warns about the neighbours of a move, and about stale and unused volumes that leave', async () => {
    const leaving = await takeWorker(3);
    await swarm.createDatabase('moved', leaving);
    await swarm.createDatabase('neighbour', home);
    await expectWarning('moveService', { service: 'moved', to: getName(home) }, 'LOCAL_DATA');
    await swarm.succeed('unpinService', { service: 'moved' });
    const toStaleCopy = { service: 'moved', constraints: [`node.hostname==${getName(leaving)}`] };
    expect(await swarm.perform('updateService', toStaleCopy)).toMatchObject(refused);
    writeVolume(leaving.host, 'forgotten', { rows: '1' });
    await expectWarning('decommissionNodes', select(leaving), 'DATA_STAYS');
  });

  it('refuses to take data out of the swarm, unless the request moves or leaves it', async () => {
    const leaving = await takeWorker(4);
    await swarm.createDatabase('stopped', leaving);
    await swarm.succeed('scaleService', { services: [{ service: 'stopped', replicas: 0 }] });
    expect(await swarm.perform('decommissionNodes', select(leaving))).toMatchObject(refused);
    for (const name of ['taken', 'left']) await swarm.createDatabase(name, leaving);
    await expectWarning(
      'decommissionNodes',
      { ...select(leaving), moveData: true, leaveData: ['left', 'stopped'] },
      'DATA_STAYS',
    );
  });

  it('only warns about the removal of a Down node', async () => {
    const lost = await takeWorker(5);
    await swarm.createDatabase('lost', lost);
    await swarm.setConstraints('lost', `node.hostname==${getName(lost)}`);
    await lost.agent.stop();
    await lost.host.powerOff();
    await waitUntilDown(lost);
    await expectWarning('decommissionNodes', { ...select(lost), dryRun: true }, 'DATA_STAYS');
    await expectWarning('removeNodes', select(lost), 'DATA_STAYS');
  });

  it('only warns about the replacement of a host, whose node stays drained', async () => {
    const { system } = swarm;
    const old = await takeWorker(6);
    await swarm.createDatabase('gone', old);
    await swarm.setConstraints('gone', `node.hostname==${getName(old)}`);
    const replacement = await system.enrol(await system.replaceMachine(old));
    await waitUntilDown(old);
    await expectWarning(
      'replaceHost',
      { ...noCluster, hostId: old.hostId, replacementId: replacement.hostId },
      'LOCAL_DATA',
    );
    expect(await swarm.readAvailability(replacement)).toBe('drain');
    await swarm.succeed('acceptDataMove', { service: 'gone' });
    await swarm.succeed('setNodeAvailability', { ...select(replacement), availability: 'ACTIVE' });
  });
});
