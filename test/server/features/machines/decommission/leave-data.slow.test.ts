// After a decommission has given up the data of a service, the place where the service runs next is protected.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, findWarning, startDataSwarm } from '../../../../support/data-swarm.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createService } from '../../../../support/services.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';

let swarm: DataSwarm;
/** Each test decommissions one of these workers, and its services continue on `home`. */
let [first, second, third, spare] = [] as unknown as [Member, Member, Member, Member];
let [manager, home] = [] as unknown as [Member, Member];
let hostRoot: string;

beforeAll(async () => {
  hostRoot = mkdtempSync(join(tmpdir(), 'skep-host-root-'));
  for (const folder of ['usr', 'srv/files']) mkdirSync(join(hostRoot, folder), { recursive: true });
  swarm = await startDataSwarm({
    hosts: 6,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged', SKEP_AGENT_HOST_ROOT: hostRoot }),
  });
  const { members } = swarm.system;
  [manager, home] = [at(members, 0), at(members, 1)];
  [first, second, third, spare] = [at(members, 2), at(members, 3), at(members, 4), at(members, 5)];
});
afterAll(async () => {
  await swarm?.system.stop();
  rmSync(hostRoot, { recursive: true, force: true });
});

const listHostnames = (...members: Member[]): string[] => members.map(({ host }) => host.hostname);
const onlyOn = ({ host }: Member): string => `node.hostname==${host.hostname}`;
const removeAfterTest = (service: string): void =>
  onTestFinished(async () => void (await swarm.succeed('removeService', { service })));
const setAvailability = (availability: string, ...members: Member[]): Promise<unknown> =>
  swarm.succeed('setNodeAvailability', { nodes: listHostnames(...members), availability });
const leaveData = (member: Member, services: string[], input: object = {}): Promise<unknown> =>
  swarm.succeed('decommissionNodes', {
    nodes: listHostnames(member),
    moveData: true,
    leaveData: services,
    ...input,
  });
const waitForData = (name: string, { host }: Member): Promise<unknown> =>
  until(async () => {
    const { service } = await swarm.system.graphql(`{ service(id: "${name}") { data { hostname } } }`);
    return service?.data.some(({ hostname }: any) => hostname === host.hostname);
  }, `Skep knows the data of ${name}`);
const waitForStartWithoutData = (name: string): Promise<unknown> =>
  waitForProblem(
    swarm.system,
    'DATA_LEFT_BEHIND',
    ({ what, cause }) => what.startsWith(`${name} `) && cause.includes(home.host.hostname),
  );
/** Lets the server see the new tasks before it gives up the data. */
const graceful = { graceful: true, override: ['LOCAL_DATA'], reason: 'not needed' };

it('protects a place at which the service starts, and which it leaves, while the server is down', async () => {
  await swarm.createDatabase('late', spare);
  removeAfterTest('late');
  await swarm.setConstraints('late', onlyOn(spare));
  await leaveData(spare, ['late'], { override: ['WORKLOAD_INCOMPLETE'], reason: 'it may wait' });

  await swarm.system.server.stop();
  writeVolume(home.host, 'late_data', { rows: 'new rows' });
  for (const member of [home, third]) {
    await swarm.setConstraints('late', onlyOn(member));
    await swarm.waitForTasks('late', member);
  }
  await swarm.system.server.start();
  await waitForStartWithoutData('late');
});

it('protects the new place of a volume, a host folder and one of several replicas', async () => {
  const names = ['db', 'files', 'pair'];
  // Without a task history, the removal of the node changes no task, which would prompt the server to look again.
  const { Spec, Version } = await callDocker<any>(manager.host, 'GET', '/swarm');
  const spec = { ...Spec, Orchestration: { TaskHistoryRetentionLimit: 1 } };
  await callDocker(manager.host, 'POST', `/swarm/update?version=${Version.Index}`, spec);
  await createService(manager.host, {
    name: 'files',
    container: { Mounts: [{ Type: 'bind', Source: '/srv/files', Target: '/data' }] },
    template: { Placement: { Constraints: [onlyOn(first)] } },
  });
  await Promise.all([
    swarm.createDatabase('db', first),
    swarm.createDatabase('pair', first, second),
    waitForData('files', first),
  ]);
  for (const name of names) removeAfterTest(name);
  await swarm.setConstraints('files', 'node.role==worker');
  await setAvailability('PAUSE', second, third);
  // Simulated tasks create no volumes.
  for (const name of ['db', 'pair']) writeVolume(home.host, `${name}_data`, { rows: 'new rows' });

  await leaveData(first, names, graceful);
  for (const name of ['db', 'files']) await swarm.waitForTasks(name, home);
  await swarm.waitForTasks('pair', home, second);
  await setAvailability('ACTIVE', second, third);
  await home.host.powerOff();
  onTestFinished(() => home.host.start());
  for (const name of names) await waitForStartWithoutData(name);
  expect(JSON.stringify(await swarm.listDataProblems())).not.toContain(first.host.hostname);
  const nodes = listHostnames(home);
  const { whatIf } = await swarm.system.graphql(
    'query($nodes: [ID!]) { whatIf(nodes: $nodes) { storedData { source } } }',
    { nodes },
  );
  const preview = await swarm.dryRun('decommissionNodes', { nodes });
  for (const source of ['db_data', '/srv/files', 'pair_data']) {
    expect(whatIf.storedData).toContainEqual({ source });
    expect(JSON.stringify(findWarning(preview, 'DATA_STAYS').subjects)).toContain(source);
  }

  await home.host.start();
  await until(async () => {
    const { node } = await swarm.system.graphql(`{ node(ref: "${nodes[0]}") { status { state } } }`);
    return node.status.state === 'READY';
  }, 'the host with the data is back');
  for (const service of ['db', 'files']) {
    await swarm.succeed('pinService', { service, hosts: nodes });
    await swarm.waitForTasks(service, home);
  }
});

it('protects a stale copy on which the service starts, because no other copy is left', async () => {
  await swarm.createDatabase('kv', home);
  await swarm.succeed('moveService', { service: 'kv', to: third.host.hostname });
  await swarm.succeed('unpinService', { service: 'kv' });
  await setAvailability('PAUSE', second);

  await leaveData(third, ['kv'], graceful);
  await waitForData('kv', home);
  await until(async () => (await swarm.listDataProblems()).length === 0, 'no problem with data is listed');
  expect((await swarm.dryRun('removeStaleVolume', { volume: 'kv_data' })).state).toBe('REFUSED');
});
