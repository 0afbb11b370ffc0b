// Rejected tasks, a stalled pull and a full disk impair a node, until they end.
import fs from 'node:fs';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { toImageId } from '../../../../../lab/simulated/disk-routes.ts';
import { createHostRoot, gib } from '../../../../../lab/simulated/host-root.ts';
import { createPerform } from '../../../../support/perform.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { type FaultLab, startFaultLab } from './lab.ts';

const unknownError = 'invalid pool request: Pool overlaps with other one on this address space';
const root = createHostRoot();
const emptyDisk = { type: 0, bsize: gib, blocks: 100, bfree: 99, bavail: 99, files: 1e6, ffree: 9e5 };
let disk = emptyDisk;
let lab: FaultLab;

const getEngine = () => getSimulatedEngine(lab.worker.host);
const perform = (mutation: string, input: object) =>
  createPerform(lab.system.server.url, lab.system.server.adminKey)(mutation, {
    cluster: lab.cluster,
    ...input,
  });
const setAvailability = async (availability: string): Promise<void> =>
  expect((await perform('setNodeAvailability', { nodes: [lab.nodeId], availability })).state).toBe(
    'SUCCEEDED',
  );

/** Nothing shows that a fault was not raised, so this outlasts the time in which it would be. */
const passSeconds = (seconds: number): Promise<unknown> => {
  const endMs = lab.system.now().getTime() + seconds * 1_000;
  return until(() => lab.system.now().getTime() > endMs, `${seconds} seconds have passed`, 60_000);
};

const restartServer = async (): Promise<void> => {
  await lab.system.server.stop();
  await lab.system.server.start();
  await passSeconds(40);
};

/** Swarm gives these services up, so that no later task shows whether the worker still rejects them. */
const rejectForGood = async (): Promise<void> => {
  getEngine().rejectTasks(unknownError);
  const template = { RestartPolicy: { Condition: 'any', Delay: 3e9, MaxAttempts: 2 } };
  for (const name of ['api', 'web']) await lab.createGlobal(name, { template });
  await lab.waitForHealth('TASKS_REJECTED');
};

beforeAll(async () => {
  const { statfs } = fs.promises;
  // The agents run in this process.
  vi.spyOn(fs.promises, 'statfs').mockImplementation(async (path) =>
    String(path).startsWith(root.path) ? disk : statfs(path),
  );
  lab = await startFaultLab({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: ({ index }) => (index === 2 ? { SKEP_AGENT_HOST_ROOT: root.path } : {}),
  });
});
afterEach(async () => {
  disk = emptyDisk;
  getEngine().rejectTasks();
  getEngine().clearFaults();
  for (const { host } of lab.system.members) getSimulatedEngine(host).setPulls(undefined);
  await lab.removeServices();
  await lab.waitForRecovery();
});
afterAll(async () => {
  await lab?.system.stop();
  vi.restoreAllMocks();
  fs.rmSync(root.path, { recursive: true });
});

it('a node that rejects two services has one problem and one event, also over a restart of the server', async () => {
  const { hostname } = lab.worker.host;
  getEngine().rejectTasks(unknownError);
  for (const name of ['api', 'web']) await lab.createGlobal(name);
  await lab.waitForHealth('TASKS_REJECTED');
  await until(async () => {
    const { problems } = await lab.system.graphql(
      '{ problems { severity subject { kind } what cause causedById symptoms { what } alternativeStep { command } } }',
    );
    expect(
      problems.filter(
        ({ severity, subject, causedById }: any) =>
          severity !== 'NOTE' && subject.kind !== 'HOST' && causedById === null,
      ),
    ).toMatchObject([
      {
        what: `${hostname} rejects tasks of api, web`,
        cause: `its engine reports: ${unknownError}`,
        symptoms: [{ what: 'api has 1 of 2 tasks' }, { what: 'web has 1 of 2 tasks' }],
        alternativeStep: { command: `skep node update --availability pause ${lab.nodeId}` },
      },
    ]);
    return true;
  }, 'the services are listed under the node');
  await restartServer();
  expect(await lab.readEvents('TASKS_REJECTED')).toEqual(['TASKS_REJECTED']);
  getEngine().rejectTasks();
  await lab.waitForRecovery();
  // The rejected tasks are still listed.
  await restartServer();
  expect(await lab.readEvents('HEALTHY')).toEqual(['TASKS_REJECTED', 'HEALTHY']);
});

it('the fault outlasts a pause, and ends with a drain', async () => {
  await rejectForGood();
  await setAvailability('PAUSE');
  await waitForProblem(lab.system, 'TASKS_REJECTED', ({ severity }) => severity === 'WARNING');
  await setAvailability('DRAIN');
  await lab.waitForRecovery();
  await lab.removeServices();
  await setAvailability('ACTIVE');
});

it('the fault ends with a restart of the engine', async () => {
  await rejectForGood();
  await lab.worker.host.stop();
  await lab.worker.host.start();
  await lab.waitForRecovery();
});

it('a drain warns of the node, and the fault ends with its services', async () => {
  const { hostname } = lab.manager.host;
  const template = { Placement: { Constraints: [`node.hostname==${hostname}`] } };
  await lab.createGlobal('db', { mode: { Replicated: { Replicas: 1 } }, template });
  await rejectForGood();
  const { warnings } = await perform('drainNodes', { nodes: [hostname], dryRun: true });
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'DESTINATION_IMPAIRED' }));
  await lab.removeServices();
  await lab.waitForRecovery();
});

it('names a registry that only this node cannot reach, and tests it until it responds', async () => {
  const message = 'Get "https://registry-1.docker.io/v2/": dial tcp 192.0.2.1:443: connect: no route to host';
  getEngine().fault({ match: 'GET /distribution/*/json', kind: 'status', message });
  getEngine().rejectTasks('No such image: known:1');
  const template = { RestartPolicy: { Condition: 'any', Delay: 3e9, MaxAttempts: 2 } };
  await lab.createGlobal('api', { container: { Image: 'known:1' }, template });
  await lab.waitForHealth('TASKS_REJECTED');
  const { cause } = await waitForProblem(lab.system, 'TASKS_REJECTED');
  expect(cause).toBe(`it cannot reach the registry docker.io, although other nodes can: ${message}`);
  getEngine().clearFaults();
  await lab.waitForRecovery();
});

it('names read-only volumes after the rejections of one service, until a task starts', async () => {
  const volume = '/var/lib/docker/volumes/data';
  getEngine().rejectTasks(
    `create data: error while creating volume root path '${volume}': mkdir ${volume}: read-only file system`,
  );
  await lab.createGlobal('api');
  await lab.waitForHealth('TASKS_REJECTED');
  const { cause, nextStep } = await waitForProblem(lab.system, 'TASKS_REJECTED');
  expect(cause).toContain('so it cannot create volumes');
  expect(nextStep.command).toContain('mount -o remount,rw');
  getEngine().rejectTasks();
  await lab.waitForRecovery();
});

it('names a stalled pull, also over a restart of the server, until the image arrives', async () => {
  getSimulatedEngine(lab.manager.host).setPulls('working');
  getEngine().setPulls('stalled');
  await lab.createGlobal('api', { container: { Image: `known:2@sha256:${'cd'.repeat(32)}` } });
  await lab.waitForHealth('PULL_STALLED');
  expect(await waitForProblem(lab.system, 'PULL_STALLED')).toMatchObject({
    what: `${lab.worker.host.hostname} cannot pull known:2`,
    cause: `its download from the registry docker.io has stalled, although ${lab.manager.host.hostname} pulled the image at once`,
  });
  await until(async () => {
    const { problems } = await lab.system.graphql('{ problems { kind symptoms { what } } }');
    expect(problems).toContainEqual({ kind: 'PULL_STALLED', symptoms: [{ what: 'api has 1 of 2 tasks' }] });
    return true;
  }, 'the service is listed under the node');
  await restartServer();
  const events = await lab.readEvents('PULL_STALLED');
  expect(events.filter((event) => event === 'PULL_STALLED')).toHaveLength(1);
  getEngine().setPulls('working');
  await lab.waitForHealth('HEALTHY');
  await waitForProblemToEnd(lab.system, 'PULL_STALLED');
});

it('a stalled pull impairs no node if the other one had the image, or has lost the registry too', async () => {
  const manager = getSimulatedEngine(lab.manager.host);
  onTestFinished(manager.clearFaults);
  manager.disk.images.set(toImageId('known:3'), { tags: ['known:3'], digests: [], bytes: 1 });
  manager.setPulls('working');
  manager.fault({
    match: 'GET /distribution/known*4/json',
    kind: 'status',
    message: 'net/http: TLS handshake timeout',
  });
  getEngine().setPulls('stalled');
  for (const tag of [3, 4]) await lab.createGlobal(`app${tag}`, { container: { Image: `known:${tag}` } });
  await passSeconds(150);
  expect((await lab.readWorker()).health.state).toBe('HEALTHY');
});

it('wrong, local and private images, crashes and a disk at 96 % impair no node', async () => {
  disk = { ...emptyDisk, bfree: 4, bavail: 4 };
  getEngine().rejectTasks('No such image: app:1');
  const images = ['nosuch:1', 'nosuch.test/app:1', 'bb:1', 'private.test/known:1'];
  for (const [index, Image] of images.entries())
    await lab.createGlobal(`app${index}`, { container: { Image } });
  for (const name of ['api', 'web']) await lab.createGlobal(name, { command: ['sh', '-c', 'exit 1'] });
  await until(async () => (await lab.countRejections()) > 20, 'tasks are rejected');
  await waitForProblem(lab.system, 'DISK_FULL');
  await passSeconds(40);
  expect((await lab.readWorker()).health.state).toBe('HEALTHY');
  expect((await listProblems(lab.system)).map(({ kind }) => kind)).not.toContain('TASKS_REJECTED');
});

it('a full disk impairs its node until there is space, also while nothing reports it', async () => {
  disk = { ...emptyDisk, bfree: 0, bavail: 0 };
  await lab.waitForHealth('DISK_FULL');
  await waitForProblem(lab.system, 'DISK_FULL', ({ severity }) => severity === 'ERROR');
  await restartServer();
  await lab.worker.agent.stop();
  await lab.waitForHealth('AGENT_SILENT');
  await lab.worker.agent.start();
  await lab.waitForHealth('DISK_FULL');
  disk = emptyDisk;
  await lab.waitForHealth('HEALTHY');
  await waitForProblemToEnd(lab.system, 'DISK_FULL');
  const expected = ['DISK_FULL', 'AGENT_SILENT', 'DISK_FULL', 'HEALTHY'];
  await until(async () => {
    expect((await lab.readEvents('HEALTHY')).slice(-4)).toEqual(expected);
    return true;
  }, 'the subscriber has all events');
});

it('so does a disk without inodes', async () => {
  disk = { ...emptyDisk, bfree: 10, bavail: 10, ffree: 3 };
  await lab.waitForHealth('DISK_FULL');
  await waitForProblem(lab.system, 'DISK_FULL', ({ what }) => what.includes('inode table'));
});
