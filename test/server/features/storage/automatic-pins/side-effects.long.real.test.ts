// What a pin can change besides the placement, which only SwarmKit shows, and the pin of a folder by an agent in a
// container.

import Docker from 'dockerode';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { startAgent } from '../../../../../lab/processes.ts';
import { hasEngineFault } from '../../../../../server/hosts/preflight/engine-faults.ts';
import { at } from '../../../../support/at.ts';
import { type AutomaticPinFixture, startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { startContainerAgent } from '../../../../support/container-agent.ts';
import { callDocker, changeNode } from '../../../../support/docker.ts';
import { createService } from '../../../../support/services.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

type Fields = Record<string, any>;

let swarm: AutomaticPinFixture;
/** The only active worker. */
let home: Fields;
let worker: LabHost;

const setProtection = (level: string) => swarm.run('updateCluster', { protection: level });
const waitForTask = (name: string, otherThan?: string): Promise<string> =>
  until(
    async () => (await swarm.listRunning(name)).find(({ id }) => id !== otherThan)?.id,
    `${name} runs`,
    60_000,
  );

const createDatabase = async (
  name: string,
  { container, template, endpoint }: Fields = {},
): Promise<string> => {
  await createService(swarm.host, {
    name,
    endpoint,
    updateConfig: { Monitor: 1e9 },
    container: { Mounts: [{ Type: 'volume', Source: name, Target: '/data' }], ...container },
    template: { Placement: { Constraints: ['node.role==worker'] }, ...template },
  });
  return waitForTask(name);
};

beforeAll(async () => {
  swarm = await startAutomaticPinFixture({
    launchAgent: (options) =>
      (options.host.hostname.endsWith('2') ? startContainerAgent : startAgent)(options),
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged' }),
  });
  const nodes = await swarm.engine.nodes();
  await changeNode(swarm.host, nodes[at(swarm.workers, 1)].ID, () => ({ Availability: 'pause' }));
  home = nodes[at(swarm.workers, 0)];
  worker = at(swarm.system.members, 1).host;
}, 400_000);
afterAll(() => swarm?.system.stop());

it('leaves a service unpinned that docker may have given a new token, and warns before a pin restarts it', async () => {
  // Nothing listens there, so the node uses the image that it has.
  await worker.exec?.(['sh', '-c', 'echo 127.0.0.1 gitlab.test >> /etc/hosts']);
  const Image = 'gitlab.test:1/db:1';
  await callDocker(worker, 'POST', '/images/bb:1/tag?repo=gitlab.test:1/db&tag=1');
  const taskId = await createDatabase('private', { container: { Image } });
  // This is what `docker stack deploy --with-registry-auth` sends for an unchanged service.
  const { Spec, Version } = await swarm.inspect('private');
  await new Docker({ socketPath: swarm.host.socketPath })
    .getService('private')
    .update({ ...Spec, version: Version.Index, authconfig: { username: 'ci', password: 'second' } });
  expect(listWarningCodes(await setProtection('FULL'))).toContain('UNPINNED_DATA');
  await swarm.waitForProblem('private', 'UNPINNED_DATA', /may restart/);
  expect([await swarm.isPinned('private'), await swarm.listTaskIds('private')]).toEqual([false, [taskId]]);

  expect(listWarningCodes(await swarm.run('pinService', { service: 'private', dryRun: true }))).toContain(
    'MAY_RESTART',
  );
  const pin = await swarm.run('pinService', { service: 'private' });
  expect(listWarningCodes(pin)).toContain('CREDENTIALS_RESTART_TASKS');
  expect(await swarm.listRunning('private')).toEqual([
    { id: expect.not.stringContaining(taskId), hostname: swarm.workers[0] },
  ]);
  expect(JSON.stringify((await swarm.inspect('private')).PreviousSpec)).toContain('skep.pin.private');
}, 200_000);

it('reports a port that docker has removed and that the task still has', async () => {
  await setProtection('DATA');
  const Ports = [{ TargetPort: 5432, PublishedPort: 5432, PublishMode: 'host' }];
  const taskId = await createDatabase('published', { endpoint: { Ports } });
  expect((await swarm.skep('swarm update --protect --dry-run')).err).toContain(
    'Change the ports of published with Skep',
  );
  await setProtection('FULL');
  await swarm.waitUntilPinned('published');
  await swarm.changeWithDocker('published', (spec) => {
    spec.EndpointSpec.Ports = [];
  });
  const { nextStep } = await swarm.waitForProblem('published', 'PORTS_NOT_APPLIED');
  // The lab's engines have no bridge, so the container only declares its port.
  const listPorts = async (): Promise<string> => {
    const { Status } = await swarm.engine.get(`/tasks/${await waitForTask('published')}`);
    const { HostConfig } = await callDocker<Fields>(
      worker,
      'GET',
      `/containers/${Status.ContainerStatus.ContainerID}/json`,
    );
    return Object.keys(HostConfig.PortBindings ?? {}).join();
  };
  expect([await swarm.listTaskIds('published'), await listPorts()]).toEqual([
    [taskId],
    expect.stringContaining('5432'),
  ]);
  expect((await swarm.skep(nextStep.command.replace('skep ', ''))).code).toBe(0);
  expect(await listPorts()).not.toContain('5432');
  await until(async () => (await swarm.listProblems('published')).length === 0, 'the problem has ended');
}, 200_000);

it('pins a folder whose agent runs in a container', async () => {
  await worker.exec?.(['mkdir', '/tmp/uploads']);
  const Mounts = [{ Type: 'bind', Source: '/tmp/uploads', Target: '/data' }];
  const taskId = await createDatabase('uploads', { container: { Mounts } });
  await swarm.waitUntilPinned('uploads');
  expect(await swarm.listTaskIds('uploads')).toEqual([taskId]);
}, 200_000);

it('writes no label while the reservations of a finished job would make Swarm reject a task', async ({
  skip,
}) => {
  skip(!hasEngineFault(home.Description.Engine.EngineVersion, 'JOB_RESERVATIONS'), 'the engine has the fix');
  await setProtection('DATA');
  const Resources = {
    Reservations: { MemoryBytes: Math.floor(home.Description.Resources.MemoryBytes * 0.6) },
  };
  await createService(swarm.host, {
    name: 'job',
    command: ['sh', '-c', 'exit 0'],
    mode: { ReplicatedJob: { TotalCompletions: 1, MaxConcurrent: 1 } },
    template: {
      Resources,
      RestartPolicy: { Condition: 'none' },
      Placement: { Constraints: ['node.role==worker'] },
    },
  });
  const run = await until(
    async () => (await swarm.listTasks('job')).find(({ Status }) => Status.State === 'complete'),
    'it has run',
  );
  const taskId = await createDatabase('reserved', { template: { Resources } });
  const { warnings } = await setProtection('FULL');
  expect(warnings).toContainEqual(
    expect.objectContaining({ code: 'PIN_FAILED', message: expect.stringContaining('finished runs of job') }),
  );
  expect((await swarm.refuse('pinService', { service: 'reserved' })).code).toBe('LOCAL_DATA');
  const { nextStep } = await swarm.waitForProblem(at(swarm.workers, 0), 'NODE_OVERBOOKED');
  expect([await swarm.listLabelled('reserved'), await swarm.listTaskIds('reserved')]).toEqual([[], [taskId]]);

  // Any label does it, and so does the hold of a pin. Swarm rejects the task with the later id.
  await changeNode(swarm.host, home.ID, ({ Labels }) => ({ Labels: { ...Labels, zone: 'a' } }));
  const rejectedId = run.ID > taskId ? run.ID : taskId;
  await until(
    async () => (await swarm.engine.get(`/tasks/${rejectedId}`)).Status.State === 'rejected',
    'Swarm has rejected it',
  );
  expect((await swarm.skep(nextStep.command.replace('skep ', ''))).code).toBe(0);
  await swarm.waitUntilPinned('reserved');
}, 200_000);
