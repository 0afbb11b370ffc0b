// A volume that was copied by hand: accepting the copy, and the life of the stale copy that its source becomes.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, findWarning, listCommands, startDataSwarm } from '../../../../support/data-swarm.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine, readVolume, writeVolume } from '../../../../support/volumes.ts';

let swarm: DataSwarm;
let [source, target, third] = [] as unknown as [Member, Member, Member];
let [from, to] = ['', ''];

const scale = (service: string, replicas: number) =>
  swarm.succeed('scaleService', { services: [{ service, replicas }] });
const listStaleCopies = async (): Promise<object[]> => {
  const { volumes } = await swarm.system.graphql(
    `{ volumes(cluster: "${swarm.cluster}") { items { name hostname isStale currentHostname } } }`,
  );
  return volumes.items.filter(({ isStale }: any) => isStale);
};
const waitForProblem = (): Promise<any> =>
  until(async () => (await swarm.listDataProblems())[0], 'a problem is listed');
const waitForNoProblem = () =>
  until(async () => (await swarm.listDataProblems()).length === 0, 'the problem ends');
const getCode = async (mutation: string, input: object): Promise<string> =>
  (await swarm.perform(mutation, input)).failure?.code;

beforeAll(async () => {
  // The fourth agent does not allow `volumes`, which a copy by hand does not need.
  const agentEnv = ({ index }: { index: number }) => ({
    SKEP_AGENT_ALLOW: `default,services${index === 4 ? '' : ',volumes'}`,
  });
  swarm = await startDataSwarm({ hosts: 4, agentEnv });
  [source, target, third] = [1, 2, 3].map((index) => at(swarm.system.members, index)) as [
    Member,
    Member,
    Member,
  ];
  [from, to] = [source.host.hostname, target.host.hostname];
  await swarm.createDatabase('db', source);
});
afterAll(() => swarm?.system.stop());

describe('a copy made by hand', () => {
  const accept = (input: object = {}) => swarm.dryRun('acceptDataMove', { service: 'db', to, ...input });

  it('is refused while the source is in use, and unless it is there and complete', async () => {
    expect((await accept()).failure).toMatchObject({
      code: 'IN_USE',
      title: `db still runs on ${from}, so the copy is outdated`,
    });
    await scale('db', 0);
    expect((await accept()).failure.code).toBe('NOT_FOUND');
    expect(listCommands((await accept()).failure)).toEqual([`skep service move db --to ${to}`]);
    expect((await accept({ to: from })).failure.title).toBe(`the data of db is already on ${from}`);
    writeVolume(target.host, 'db_data', {});
    expect((await accept()).guards).toMatchObject([
      { guard: 'LOCAL_DATA', title: `the volume db_data on ${to} is empty` },
    ]);
    writeVolume(target.host, 'db_data', { rows: 'rows' });
    expect((await accept()).failure).toMatchObject({
      code: 'LOCAL_DATA',
      title: expect.stringContaining('lacks 6 B of the 10 B'),
    });
  });

  it('is noticed by the warning before a start', async () => {
    writeVolume(target.host, 'db_data', { rows: 'rows of db' });
    await swarm.setConstraints('db', `node.hostname==${to}`);
    const warning = findWarning(
      await swarm.dryRun('scaleService', { services: [{ service: 'db', replicas: 1 }] }),
      'LOCAL_DATA',
    );
    expect(warning.nextSteps[0]).toMatchObject({
      text: expect.stringContaining(`${to} has a volume db_data with data too`),
      command: `skep service accept-move db --from ${from} --to ${to}`,
    });
    await swarm.setConstraints('db', 'node.role==worker');
  });

  it('is accepted before the start, which then causes no warning and no problem', async () => {
    const accepted = await swarm.succeed('acceptDataMove', { service: 'db', to: to.toUpperCase() });
    expect(accepted.warnings).toMatchObject([
      { code: 'NOT_PINNED', message: expect.stringContaining('skep service pin db') },
    ]);
    expect(await swarm.succeed('acceptDataMove', { service: 'db', to })).toMatchObject({ warnings: [] });
    await swarm.succeed('pinService', { service: 'db' });
    expect((await scale('db', 1)).warnings).toEqual([]);
    await swarm.waitForTasks('db', target);
    expect(await swarm.listDataProblems()).toEqual([]);
  });

  it('is the first step of the problem if the service has started on it already', async () => {
    await swarm.createDatabase('late', source);
    await scale('late', 0);
    writeVolume(third.host, 'late_data', { rows: 'rows of late' });
    await swarm.setConstraints('late', `node.hostname==${third.host.hostname}`);
    await scale('late', 1);
    expect(await waitForProblem()).toMatchObject({
      what: 'late runs on another copy of its data',
      nextStep: { command: `skep service accept-move late --from ${from} --to ${third.host.hostname}` },
    });
    const { warnings } = await swarm.succeed('acceptDataMove', {
      service: 'late',
      from,
      to: third.host.hostname,
    });
    expect(warnings.map(({ code }: any) => code)).toEqual(['COPY_NOT_COMPARED']);
    await waitForNoProblem();
  });
});

describe('a stale copy', () => {
  it('is listed, also after a restart, and is no data that stays', async () => {
    await swarm.system.server.stop();
    await swarm.system.server.start();
    await until(async () => (await listStaleCopies()).length === 2, 'the agents are back');
    expect(await listStaleCopies()).toContainEqual({
      name: 'db_data',
      hostname: from,
      isStale: true,
      currentHostname: to,
    });
    const removal = await swarm.dryRun('decommissionNodes', { nodes: [from] });
    expect(removal.state).toBe('SUCCEEDED');
    expect(findWarning(removal, 'DATA_STAYS')).toBeUndefined();
  });

  it('is named by a change that could start a task on it', async () => {
    await swarm.succeed('unpinService', { service: 'db' });
    const { warnings } = await swarm.dryRun('updateService', { service: 'db', forceUpdate: true });
    const ofData = warnings.filter(({ code }: any) => code === 'LOCAL_DATA');
    expect(ofData).toMatchObject([{ title: 'db may start on a stale copy of its data' }]);
    expect(listCommands(ofData[0])).toEqual(['skep service pin db', `skep volume rm db_data --node ${from}`]);
  });

  it('is an error when a task runs on it, and cannot be removed then', async () => {
    await swarm.setConstraints('db', `node.hostname==${from}`);
    await swarm.waitForTasks('db', source);
    await waitForProblem();
    expect(await swarm.listDataProblems()).toMatchObject([
      {
        kind: 'STALE_DATA',
        severity: 'ERROR',
        nextStep: {
          command: `skep service update --constraint-rm node.hostname==${from} db && skep service pin db --host ${to}`,
        },
      },
    ]);
    expect(await getCode('removeStaleVolume', { volume: 'db_data' })).toBe('IN_USE');
    await swarm.setConstraints('db', 'node.role==worker');
    await swarm.succeed('pinService', { service: 'db', hosts: [to] });
    await swarm.waitForTasks('db', target);
    await waitForNoProblem();
  });

  it('is removed on request, but never the current copy or what may be the last one', async () => {
    expect(await getCode('removeStaleVolume', { volume: 'db_data', node: to })).toBe('IN_USE');
    await target.agent.stop();
    expect(await getCode('removeStaleVolume', { volume: 'db_data' })).toBe('LOCAL_DATA');
    await target.agent.start();
    const dryRun = { volume: 'db_data', dryRun: true };
    await until(async () => (await getCode('removeStaleVolume', dryRun)) === undefined, 'the agent is back');
    for (const [files, text] of [
      [{ rows: '' }, 'is empty'],
      [{ rows: 'r' }, 'has only 1 B'],
    ] as const) {
      writeVolume(target.host, 'db_data', files);
      expect((await swarm.perform('removeStaleVolume', { volume: 'db_data' })).failure).toMatchObject({
        code: 'LOCAL_DATA',
        message: expect.stringContaining(`db_data on ${to} ${text}, so the 10 B on ${from} may be the last`),
      });
    }
    writeVolume(target.host, 'db_data', { rows: 'rows of db' });
    expect(readVolume(source.host, 'db_data')).not.toBeNull();

    const { id, warnings } = await swarm.succeed('removeStaleVolume', { volume: 'db_data' });
    expect(warnings[0].message).toContain('db has run on the stale copy');
    expect(readVolume(source.host, 'db_data')).toBeNull();
    expect(readVolume(target.host, 'db_data')).toEqual({ rows: 'rows of db' });
    expect(await getCode('removeStaleVolume', { volume: 'db_data' })).toBe('NOT_FOUND');
    const { operation } = await swarm.system.graphql(`{ operation(id: "${id}") { summary } }`);
    expect(operation.summary).toContain(`removed the stale copy of the volume db_data from ${from}`);
  });

  it('can also be a leftover without a move, if its node is named', async () => {
    writeVolume(third.host, 'db_data', { rows: 'older rows' });
    expect(await getCode('removeStaleVolume', { volume: 'db_data' })).toBe('NOT_FOUND');
    const { warnings } = await swarm.succeed('removeStaleVolume', {
      volume: 'db_data',
      node: third.host.hostname,
    });
    expect(warnings[0].message).toContain('may hold data that no other node has');
    expect(readVolume(third.host, 'db_data')).toBeNull();
  });

  it('needs its node if there are several, and its agent', async () => {
    await scale('late', 0);
    writeVolume(target.host, 'late_data', { rows: 'rows of late' });
    await until(
      async () => (await swarm.perform('acceptDataMove', { service: 'late', to })).state === 'SUCCEEDED',
      'accepted',
    );
    expect(await getCode('removeStaleVolume', { volume: 'late_data' })).toBe('AMBIGUOUS_REFERENCE');
    await third.agent.stop();
    const input = { volume: 'late_data', node: third.host.hostname, dryRun: true };
    await until(
      async () => (await getCode('removeStaleVolume', input)) === 'HOST_OFFLINE',
      'the agent is away',
    );
  });

  it('is forgotten when its volume is removed with docker', async () => {
    getSimulatedEngine(source.host).disk.volumes.delete('late_data');
    await swarm.dryRun('decommissionNodes', { nodes: [from] });
    expect(await getCode('removeStaleVolume', { volume: 'late_data', node: from })).toBe('NOT_FOUND');
  });
});

describe('a volume that its service no longer mounts', () => {
  it('is removed only by the name of its node and with an override, and never while a service mounts it', async () => {
    const node = to;
    const remove = (input: object = {}) =>
      swarm.dryRun('removeStaleVolume', { volume: 'old_data', ...input });
    const toMounts = (source: string) => [{ type: 'VOLUME', source, target: '/data' }];
    await swarm.createDatabase('old', target);
    expect((await remove({ node })).failure.code).toBe('IN_USE');
    await swarm.succeed('pinService', { service: 'old' });
    await swarm.succeed('updateService', { service: 'old', mounts: toMounts('new_data') });
    await until(async () => {
      const result = await remove({ node });
      return result.guards[0]?.title.includes('may be the last') || expect.fail(JSON.stringify(result));
    }, 'the volume is given up');
    expect(listCommands((await remove()).failure)).toEqual(['skep volume rm old_data --node NODE']);

    const override = { node, override: ['LOCAL_DATA'], reason: 'restored' };
    const mounts = toMounts('old_data');
    await swarm.succeed('createService', { name: 'reader', image: 'bb:1', replicas: 0, mounts });
    expect((await remove(override)).state).toBe('REFUSED');
    await swarm.succeed('removeService', { service: 'reader' });
    await swarm.succeed('removeStaleVolume', { volume: 'old_data', ...override });
    const { volumes } = await swarm.system.graphql('{ volumes { items { name } } }');
    expect(volumes.items).not.toContainEqual({ name: 'old_data' });
  });
});
