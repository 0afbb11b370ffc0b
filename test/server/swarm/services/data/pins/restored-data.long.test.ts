// Pinning services to the replacement of their host, on which the user has restored their data.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import { type DataSwarm, listCommands, startDataSwarm } from '../../../../../support/data-swarm.ts';
import { createProblemLog, type ProblemLog } from '../../../../../support/problem-log.ts';
import { createAdminCli } from '../../../../../support/skep.ts';
import type { Member } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';
import { writeVolume } from '../../../../../support/volumes.ts';

let swarm: DataSwarm;
let problems: ProblemLog;
let [fresh, other] = [] as unknown as [Member, Member];
let hosts: string[];
let replacementSteps: Record<string, string>;

const waitUntilAtHome = (name: string, replicas: number) =>
  until(async () => {
    const { service } = await swarm.system.graphql(`{ service(id: "${name}") { data { nodeId movedTo } } }`);
    const { nodes } = await swarm.system.graphql('{ nodes { edges { node { id } } } }');
    const nodeIds = nodes.edges.map(({ node }: any) => node.id);
    expect(service.data.filter(({ movedTo }: any) => movedTo !== null)).toEqual([]);
    expect(service.data.filter(({ nodeId }: any) => nodeIds.includes(nodeId))).toHaveLength(replicas);
    return true;
  }, `${name} runs on its data`);

beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 3 });
  const { system } = swarm;
  problems = createProblemLog(system, createAdminCli(system));
  const old = at(system.members, 1);
  other = at(system.members, 2);
  hosts = [old.host.hostname, other.host.hostname];
  await Promise.all([
    swarm.createDatabase('db', old),
    swarm.createDatabase('app', old, other),
    swarm.createDatabase('files', old, other),
  ]);
  for (const service of ['db', 'app', 'files']) await swarm.succeed('pinService', { service });
  fresh = await system.enrol(await system.replaceMachine(old));
  const input = { hostId: old.hostId, replacementId: fresh.hostId, cluster: undefined };
  const { warnings } = await until(async () => {
    const { replaceHost } = await system.graphql(
      `mutation { replaceHost(input: { hostId: "${old.hostId}", replacementId: "${fresh.hostId}", dryRun: true }) { state warnings { code subjects { name nextStep { command } } } } }`,
    );
    return replaceHost.state === 'SUCCEEDED' && replaceHost;
  }, 'the old node is Down');
  const { subjects } = warnings.find(({ code }: any) => code === 'UNPLACEABLE');
  replacementSteps = Object.fromEntries(subjects.map(({ name, nextStep }: any) => [name, nextStep.command]));
  await swarm.succeed('replaceHost', input);
});
afterAll(() => swarm?.system.stop());

it('works with the step of the replacement, once the data is there', async () => {
  const step = { text: '', command: replacementSteps.db ?? null };
  expect((await problems.runStep(step)).err).toContain('has no volume db_data');
  writeVolume(fresh.host, 'db_data', { rows: 'restored' });
  expect(await problems.runStep(step)).toMatchObject({ code: 0 });
  await swarm.waitForTasks('db', fresh);
  await waitUntilAtHome('db', 1);
});

it('works with the step of the problem, which a refused pin also has', async () => {
  const { nextStep } = await until(() => problems.find('PIN_HOST_GONE', 'app'), 'the problem is listed');
  const command = nextStep.command?.replaceAll('HOST', fresh.host.hostname) ?? null;
  const { failure } = await swarm.dryRun('pinService', { service: 'app', hosts });
  expect(listCommands(failure)).toEqual([command]);
  writeVolume(fresh.host, 'app_data', { rows: 'restored' });
  expect(await problems.runStep({ ...nextStep, command })).toMatchObject({ code: 0 });
  await swarm.waitForTasks('app', fresh, other);
  await waitUntilAtHome('app', 2);
});

it('raises no alarm for the lost data after an override', async () => {
  writeVolume(fresh.host, 'files_data', { rows: 'restored' });
  await swarm.succeed('pinService', {
    service: 'files',
    hosts,
    override: ['LOCAL_DATA'],
    reason: 'restored',
  });
  await swarm.waitForTasks('files', fresh, other);
  await swarm.succeed('unpinService', { service: 'files' });
  await waitUntilAtHome('files', 2);
  expect((await problems.history()).filter(({ kind }) => kind === 'DATA_LEFT_BEHIND')).toEqual([]);
});
