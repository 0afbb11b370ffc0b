// A service does not start unnoticed on a deleted volume, beside that of its old stack, or on an anonymous one.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, findWarning, listCommands, startDataSwarm } from '../../../../support/data-swarm.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import {
  deleteVolume,
  getAnonymousVolume,
  getSimulatedEngine,
  readVolume,
  writeVolume,
} from '../../../../support/volumes.ts';

let swarm: DataSwarm;
let worker: Member;

const refused = { state: 'REFUSED', failure: { code: 'PROTECTED_DATA' } };

const toStack = (stack: string, names: readonly string[], deploy: object = {}) => {
  const placement = { constraints: ['node.role==worker'] };
  const services = names.map((name) => [
    name,
    {
      image: 'bb:1',
      volumes: [`${name}:/data`],
      deploy: { placement, update_config: { monitor: '100ms' }, ...deploy },
    },
  ]);
  const file = {
    services: Object.fromEntries(services),
    volumes: Object.fromEntries(names.map((name) => [name, {}])),
  };
  return { stack, files: [{ name: 'stack.yml', content: JSON.stringify(file) }], resolveImage: 'NEVER' };
};
/** The preview of a new service with a volume scans all hosts. */
const scanHosts = () =>
  swarm.dryRun('createService', {
    name: 'preview',
    image: 'bb:1',
    resolveImage: false,
    mounts: [{ type: 'VOLUME', source: 'preview', target: '/data' }],
  });
const deploy = async (stack: string, names = ['db'], settings: object = {}): Promise<void> => {
  await swarm.succeed('deployStack', toStack(stack, names, settings));
  for (const name of names.map((item) => `${stack}_${item}`)) {
    writeVolume(worker.host, name, { rows: '1' });
    await until(async () => {
      await scanHosts();
      const { service } = await swarm.system.graphql(`{ service(id: "${name}") { data { source } } }`);
      return service.data.length > 0;
    }, `Skep knows the data of ${name}`);
  }
};
const toScale = (service: string, replicas: number) => ({ services: [{ service, replicas }] });
const scaleWithDocker = (name: string, Replicas: number) =>
  swarm.updateWithDocker(name, (spec) => {
    spec.Mode = { Replicated: { Replicas } };
  });
const findProblem = async (kind: string, name: string) => {
  const { problems } = await swarm.system.graphql(
    '{ problems { kind severity what cause nextStep { command } alternativeStep { command } } }',
  );
  return problems.find((problem: any) => problem.kind === kind && problem.what.startsWith(`${name} `));
};
const waitForProblem = (kind: string, name: string) =>
  until(() => findProblem(kind, name), `${name} has ${kind}`);
const waitForEnd = (kind: string, name: string) =>
  until(async () => !(await findProblem(kind, name)), `${kind} has ended`);
const paste = async (command: string): Promise<void> => {
  for (const part of command.split(' && '))
    expect(await createAdminCli(swarm.system)(part.replace(/^skep /, ''))).toMatchObject({ code: 0 });
};

beforeAll(async () => {
  swarm = await startDataSwarm({ hosts: 2 });
  worker = at(swarm.system.members, 1);
  swarm.system.machines.world?.createTaskVolumes();
  swarm.system.machines.world?.publishAllImages();
  await swarm.succeed('updateCluster', { protection: 'DATA' });
});
afterAll(() => swarm?.system.stop());

it('refuses to deploy a stack that was reset, until one command gives its data up', async () => {
  await deploy('reset', ['db', 'queue']);
  await swarm.succeed('removeStack', { stack: 'reset' });
  for (const name of ['reset_db', 'reset_queue']) await deleteVolume(worker.host, name);
  const preview = await swarm.dryRun('deployStack', toStack('reset', ['db', 'queue']));
  expect(preview).toMatchObject(refused);
  const commands = listCommands(preview.guards[0]);
  expect(commands).toEqual(['skep service accept-move reset_db && skep service accept-move reset_queue']);
  const acceptAs = async (stack: string) => {
    const input = { name: stack, grants: [{ role: 'OPERATOR', stacks: [stack] }] };
    const { url, adminKey } = swarm.system.server;
    const { payload } = await createPerform(url, adminKey)('createApiKey', input);
    const request = { cluster: swarm.cluster, service: 'reset_db', dryRun: true };
    return (await createPerform(url, payload.key)('acceptDataMove', request)).state;
  };
  expect([await acceptAs('reset'), await acceptAs('other')]).toEqual(['SUCCEEDED', 'REFUSED']);
  await paste(at(commands, 0));
  await deploy('reset', ['db', 'queue']);
  expect(await findProblem('VOLUME_DELETED', 'reset_db')).toBeUndefined();
});

it('warns without protection, and takes a volume that Skep has pruned as given up', async () => {
  await swarm.succeed('scaleService', toScale('reset_db', 0));
  await deleteVolume(worker.host, 'reset_db');
  await swarm.succeed('updateCluster', { protection: 'NONE' });
  const preview = await swarm.dryRun('scaleService', toScale('reset_db', 1));
  expect(preview.state).toBe('SUCCEEDED');
  expect(findWarning(preview, 'LOCAL_DATA').title).toBe('reset_db would start without its data');
  const file = join(swarm.system.dir, 'reset.yml');
  writeFileSync(file, at(toStack('reset', ['db']).files, 0).content);
  const planWithCli = () => createAdminCli(swarm.system)(`stack deploy -c ${file} reset --dry-run`);
  const err = expect.stringContaining('skep service accept-move reset_db');
  expect(await planWithCli()).toMatchObject({ code: 0, err });
  await swarm.succeed('updateCluster', { protection: 'DATA' });
  const refused = await planWithCli();
  expect(refused).toMatchObject({ code: 3, err });
  expect(refused.err.match(/deploy\.replicas: is not set/g)).toHaveLength(1);

  await swarm.succeed('removeService', { service: 'reset_queue' });
  const prune = { cluster: undefined, hosts: [worker.hostId] };
  await until(async () => {
    await swarm.succeed('pruneHosts', prune);
    return swarm.succeed('pruneHosts', { ...prune, volumes: ['reset_queue'] });
  }, 'the volume is pruned');
  const deployment = await swarm.dryRun('deployStack', toStack('reset', ['queue']));
  expect([deployment.state, findWarning(deployment, 'LOCAL_DATA')]).toEqual(['SUCCEEDED', undefined]);
});

it('reports a start by docker on a volume that was created again between two scans', async () => {
  await deploy('blind');
  const engine = getSimulatedEngine(worker.host);
  engine.fault({ match: 'GET /volumes', kind: 'status', status: 500 });
  await scaleWithDocker('blind_db', 0);
  await deleteVolume(worker.host, 'blind_db');
  // A scan that fails is no evidence.
  expect(await swarm.dryRun('scaleService', toScale('blind_db', 1))).toMatchObject({ failure: null });
  await scaleWithDocker('blind_db', 1);
  await swarm.waitForTasks('blind_db', worker);
  engine.clearFaults();
  const problem = await waitForProblem('VOLUME_DELETED', 'blind_db');
  expect(problem.severity).toBe('ERROR');
  await paste(problem.alternativeStep.command);
  await waitForEnd('VOLUME_DELETED', 'blind_db');
});

it('warns about a renamed stack, before and after its deployment', async () => {
  await deploy('old', ['files']);
  await swarm.succeed('removeStack', { stack: 'old' });
  await until(
    async () => (await swarm.system.graphql('{ service(id: "old_files") { id } }')).service === null,
    'it is gone',
  );
  const preview = await swarm.dryRun('deployStack', toStack('new', ['files']));
  expect(preview.state).toBe('SUCCEEDED');
  expect(listCommands(findWarning(preview, 'LOCAL_DATA'))).toEqual(['skep stack deploy -c FILE old']);
  await deploy('new', ['files']);
  const problem = await waitForProblem('STACK_RENAMED', 'new_files');
  expect(problem).toMatchObject({
    severity: 'WARNING',
    nextStep: { command: 'skep stack rm new && skep stack deploy -c FILE old' },
  });
  await paste(problem.alternativeStep.command);
  await waitForEnd('STACK_RENAMED', 'new_files');
});

it('leads back from an image that writes to an anonymous volume', async () => {
  await deploy('pg');
  getSimulatedEngine(worker.host).fault({ match: 'GET /system/df', kind: 'delay', delayMs: 400 });
  // After a slow measurement, the next one is due only when the task no longer counts as new.
  const problem = await swarm.system.withFrozenClock(async () => {
    // A simulated image declares no volume, so the spec does.
    await swarm.updateWithDocker('pg_db', ({ TaskTemplate: { ContainerSpec } }) => {
      ContainerSpec.Image = 'postgres:18-alpine';
      ContainerSpec.Mounts.push({ Type: 'volume', Target: '/var/lib/postgresql' });
    });
    const volume = await until(async () => {
      const name = getAnonymousVolume(worker.host, 'pg_db');
      const { service } = await swarm.system.graphql('{ service(id: "pg_db") { tasks { state image } } }');
      expect(service.tasks).toContainEqual({ state: 'RUNNING', image: 'postgres:18-alpine' });
      // This preview measures the volume, which is still empty.
      const preview =
        readVolume(worker.host, name) && (await swarm.dryRun('removeService', { service: 'pg_db' }));
      return preview && !findWarning(preview, 'ANONYMOUS_DATA') && name;
    }, 'the new task runs');
    writeVolume(worker.host, volume, { base: '1' });
    return waitForProblem('ANONYMOUS_DATA', 'pg_db');
  });
  expect(problem).toMatchObject({
    severity: 'ERROR',
    nextStep: { command: expect.stringContaining('--image bb:1 ') },
  });
  await paste(problem.nextStep.command);
  await waitForEnd('ANONYMOUS_DATA', 'pg_db');
});

it('refuses to activate the node of a global service whose volume was pruned', async () => {
  await deploy('logs', ['agent'], { mode: 'global' });
  const manager = at(swarm.system.members, 0).host;
  for (const name of ['reset_db', 'blind_db', 'new_files', 'pg_db'])
    await callDocker(manager, 'DELETE', `/services/${name}`);
  const nodes = [worker.host.hostname];
  await swarm.succeed('setNodeAvailability', { nodes, availability: 'DRAIN' });
  await deleteVolume(worker.host, 'logs_agent');
  const preview = await swarm.dryRun('setNodeAvailability', { nodes, availability: 'ACTIVE' });
  expect(preview).toMatchObject(refused);
  await paste(at(listCommands(preview.guards[0]), 0));
  await swarm.succeed('setNodeAvailability', { nodes, availability: 'ACTIVE' });
});
