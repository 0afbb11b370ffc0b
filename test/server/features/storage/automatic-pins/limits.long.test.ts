// What a fully protected cluster does not pin by itself, when it waits, and what it repairs after other tools.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createClockFromSpec } from '../../../../../shared/fast-clock.ts';
import { allowWithoutHolds } from '../../../../support/allow-without-holds.ts';
import { at } from '../../../../support/at.ts';
import type { AutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { createEphemeralFixture, runLeave } from '../../../../support/ephemeral-fixture.ts';
import { startInProcessServer } from '../../../../support/in-process.ts';
import { database, toPinConstraint, withVolume } from '../../../../support/pin-fixture.ts';
import { createService } from '../../../../support/services.ts';
import { listWarningCodes } from '../../../../support/stack-system.ts';
import type { Member } from '../../../../support/system.ts';
import { hourMs } from '../../../../support/time-travel.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine, writeVolume } from '../../../../support/volumes.ts';

let swarm: AutomaticPinFixture;
let first: string;
let second: string;
/** The test of the hour moves the server's date. */
let aheadMs = 0;

const findMember = (hostname: string): Member =>
  swarm.system.members.find(({ host }) => host.hostname === hostname) ?? expect.fail(hostname);
/** These constraints leave one node without naming it, so the service still needs a pin. */
const only = (hostname: string): string[] => [
  'node.role==worker',
  ...swarm.system.machines.hosts.flatMap((host) =>
    host.hostname === hostname ? [] : `node.hostname!=${host.hostname}`,
  ),
];
const expectUnpinned = async (name: string, cause: RegExp) => {
  const problem = await swarm.waitForProblem(name, 'UNPINNED_DATA', cause);
  expect([await swarm.isPinned(name), await swarm.listLabelled(name)]).toEqual([false, []]);
  return problem;
};
const dropPin = (name: string): Promise<void> =>
  swarm.changeWithDocker(name, ({ TaskTemplate: { Placement } }) => {
    Placement.Constraints = Placement.Constraints.filter((text: string) => text !== toPinConstraint(name));
  });
const inStack = (stack: string) => ({ labels: { 'com.docker.stack.namespace': stack } });

beforeAll(async () => {
  swarm = await startAutomaticPinFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
    launch: (options) => {
      const clock = createClockFromSpec(options.env?.SKEP_CLOCK_SPEED, { warn: () => undefined });
      const now = (): Date => new Date(clock.now().getTime() + aheadMs);
      return startInProcessServer({ ...options, clock: { ...clock, now } });
    },
  });
  [first, second] = [at(swarm.workers, 0), at(swarm.workers, 1)];
}, 240_000);
afterAll(() => swarm?.system.stop());

it('pins the release that docker deployed when the user turns protection on, and says what is lost', async () => {
  await swarm.createWithDocker('released', { constraints: only(first) });
  await swarm.changeWithDocker('released', ({ TaskTemplate }) => {
    TaskTemplate.ContainerSpec.Env = ['V=2'];
  });
  await until(
    async () => (await swarm.inspect('released')).UpdateStatus?.State === 'completed',
    'it is done',
  );
  const operation = await swarm.run('updateCluster', { protection: 'FULL' });
  expect(listWarningCodes(operation).sort()).toEqual([
    'PIN_ADDED',
    'PREVIOUS_SPEC_REPLACED',
    'SHORT_RESTART_DELAY',
  ]);
  expect(await swarm.isPinned('released')).toBe(true);
});

describe('a service stays without a pin, and a problem offers the choice,', () => {
  it('if it shares a volume with a service on another node', async () => {
    await swarm.run('updateCluster', { protection: 'DATA' });
    await swarm.createWithDocker('writer', { volume: 'split', constraints: only(first) });
    await swarm.createWithDocker('reader', { volume: 'split', constraints: only(second) });
    for (const name of ['left', 'right'])
      await swarm.createWithDocker(name, { volume: 'joint', constraints: only(first) });
    expect(listWarningCodes(await swarm.run('updateCluster', { protection: 'FULL' }))).toContain(
      'UNPINNED_DATA',
    );
    expect(await Promise.all(['left', 'right'].map(swarm.listLabelled))).toEqual([[first], [first]]);
    await expectUnpinned('writer', /reader uses a volume of that name/);
    const { nextStep, alternativeStep } = await expectUnpinned('reader', /writer uses a volume of that name/);
    expect(alternativeStep.text).toMatch(/skep.shared-volumes.*disposable/);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    expect(await swarm.isPinned('reader')).toBe(true);
    for (const service of ['reader', 'writer']) await swarm.run('removeService', { service });
  });

  it('if no agent can confirm that its storage is local', async () => {
    const mounts = [{ Type: 'bind', Source: '/srv/files', Target: '/data' }];
    await createService(swarm.host, {
      name: 'unconfirmed',
      container: { Mounts: mounts },
      template: { Placement: { Constraints: only(first) } },
    });
    const { nextStep } = await expectUnpinned('unconfirmed', /agent cannot confirm/);
    expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
    // The user has decided, so Skep also repairs this pin.
    await dropPin('unconfirmed');
    await swarm.waitUntilPinned('unconfirmed');
    await swarm.run('removeService', { service: 'unconfirmed' });
  });

  it('if a removed service has left another copy of its volume', async () => {
    await swarm.createWithDocker('older', { volume: 'twice', constraints: only(first) });
    writeVolume(findMember(first).host, 'twice', { rows: '1' });
    await swarm.waitUntilPinned('older');
    await swarm.run('removeService', { service: 'older' });
    await swarm.createWithDocker('newer', { volume: 'twice', constraints: only(second) });
    await until(
      async () =>
        (await swarm.listProblems('newer')).some(({ kind }) => /UNPINNED_DATA|DATA_LEFT_BEHIND/.test(kind)),
      'a problem names the two copies',
      60_000,
    );
    expect(await swarm.isPinned('newer')).toBe(false);
  });

  it('if its host is ephemeral, and that host can still leave', async () => {
    const ephemeral = createEphemeralFixture(swarm.system, swarm.cluster);
    onTestFinished(async () => void (await ephemeral.stop()));
    const machine = await ephemeral.boot((await ephemeral.createLine()).secret);
    await swarm.createWithDocker('spot', { constraints: ['node.labels.pool==spot'] });
    const { alternativeStep } = await expectUnpinned('spot', /ephemeral host/);
    await swarm.problems.runStep(alternativeStep);
    // No other node can take the task, so a user's drain would be refused.
    expect(await runLeave(machine.agent)).toMatchObject({ code: 0 });
    await ephemeral.waitUntilRemoved(machine);
    await swarm.run('removeService', { service: 'spot' });
  });
});

describe('after other tools', () => {
  it('pins a service again that docker stack deploy has unpinned, until its file has the line', async () => {
    await swarm.createWithDocker('crm_db', inStack('crm'));
    await swarm.waitUntilPinned('crm_db');
    expect(await swarm.waitForProblem('crm_db', 'PIN_NOT_IN_FILE')).toMatchObject({ severity: 'NOTE' });
    await dropPin('crm_db');
    const { severity, nextStep } = await swarm.waitForProblem('crm_db', 'PIN_NOT_IN_FILE', /pinned it again/);
    expect([severity, await swarm.isPinned('crm_db')]).toEqual(['WARNING', true]);
    expect(nextStep.text).toContain(`"- ${toPinConstraint('crm_db')}"`);
    expect(await swarm.listTaskIds('crm_db')).toHaveLength(1);

    expect(nextStep.text).toContain('"max_replicas_per_node: 1"');

    // `docker service update` changes no stack file.
    await swarm.changeWithDocker('crm_db', ({ Labels }) => {
      Labels.owner = 'sales';
    });
    await swarm.run('updateService', { service: 'crm_db', forceUpdate: true });
    expect(await swarm.listProblems('crm_db')).toMatchObject([
      { kind: 'PIN_NOT_IN_FILE', severity: 'WARNING' },
    ]);

    // A deployment of the file with these lines replaces the labels.
    await swarm.changeWithDocker('crm_db', (spec) => {
      spec.Labels = inStack('crm').labels;
      spec.TaskTemplate.ContainerSpec.Env = ['V=2'];
    });
    await until(async () => (await swarm.listReleases('crm_db')).join() === '2', 'the new release runs');
    await until(async () => (await swarm.listProblems('crm_db')).length === 0, 'the problem ends');
  });

  it('keeps the label that a stack file may use, when the pin ends', async () => {
    const labelled = await swarm.listLabelled('crm_db');
    await swarm.changeWithDocker('crm_db', ({ Labels }) => {
      Labels['skep.disposable-volumes'] = 'true';
    });
    await until(
      async () => (await swarm.skep('audit --summary')).out.includes('unpinned crm_db'),
      'the pin ends',
      60_000,
    );
    expect(await swarm.listLabelled('crm_db')).toEqual(labelled);
  });

  it('puts back a label that has vanished, and names the cause', async () => {
    await swarm.createWithDocker('ledger');
    await swarm.waitUntilPinned('ledger');
    const [home] = await swarm.findWorkers('ledger');
    const { ID, Version, Spec } = (await swarm.engine.get('/nodes')).find(
      ({ Description }: any) => Description.Hostname === home,
    );
    delete Spec.Labels['skep.pin.ledger'];
    await swarm.engine.post(`/nodes/${ID}/update?version=${Version.Index}`, Spec);
    await swarm.waitForProblem('ledger', 'PIN_LABEL_RESTORED', /outside Skep removed the label/);
    expect(await swarm.listLabelled('ledger')).toEqual([home]);
    await swarm.waitUntilOn('ledger', home);
  });

  it('ends a pin when its service and its volume are gone', async () => {
    const [home] = await swarm.findWorkers('ledger');
    await swarm.run('removeService', { service: 'ledger' });
    expect(await swarm.listLabelled('ledger')).toEqual([home]);
    const prune = { cluster: undefined, hosts: [home], volumes: ['ledger_data'], reason: 'test' };
    await until(() => swarm.run('pruneHosts', { ...prune, override: ['PROTECTED_DATA'] }), 'it is unused');
    await until(
      async () => (await swarm.listLabelled('ledger')).length === 0,
      'the label is removed',
      60_000,
    );
  });
});

describe('a pin that cannot be added', () => {
  it('is a warning of the deployment, which stays', async () => {
    const engine = getSimulatedEngine(swarm.host);
    engine.fault({ match: 'POST /nodes/*/update', kind: 'status', status: 400 });
    onTestFinished(() => engine.clearFaults());
    expect(listWarningCodes(await swarm.deploy('wiki', database('1'), withVolume))).toContain('PIN_FAILED');
    expect([await swarm.listReleases('wiki_db'), await swarm.isPinned('wiki_db')]).toEqual([['1'], false]);
    engine.clearFaults();
    await swarm.waitUntilPinned('wiki_db');
  });

  it('respects what the agents allow', async () => {
    const readOnly = await startAutomaticPinFixture({
      hosts: 2,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default' }),
    });
    onTestFinished(() => readOnly.system.stop());
    await readOnly.run('updateCluster', { protection: 'FULL' });
    await readOnly.createWithDocker('db');
    await readOnly.waitForProblem('db', 'UNPINNED_DATA', /allow/);
    expect([await readOnly.isPinned('db'), await readOnly.listLabelled('db')]).toEqual([false, []]);
  });

  it('is a choice where no agent would hold it', async () => {
    const unheld = await startAutomaticPinFixture({
      hosts: 2,
      agentEnv: () => allowWithoutHolds('services'),
    });
    onTestFinished(() => unheld.system.stop());
    await unheld.createWithDocker('db');
    await unheld.createWithDocker('tied', { constraints: [`node.hostname==${at(unheld.workers, 0)}`] });
    expect(listWarningCodes(await unheld.run('updateCluster', { protection: 'FULL' }))).toEqual([
      'UNPINNED_DATA',
    ]);
    const { alternativeStep } = await unheld.waitForProblem('db', 'UNPINNED_DATA', /allowed to hold its pin/);
    expect(await Promise.all(['db', 'tied'].map(unheld.isPinned))).toEqual([false, false]);
    expect(await unheld.problems.runStep(alternativeStep)).toMatchObject({ code: 0 });
    expect(await unheld.isPinned('db')).toBe(true);
  });

  it('waits for the monitor period, and then for an hour in which docker can roll back', async () => {
    await swarm.createWithDocker('mail', { constraints: only(second) });
    await swarm.waitUntilPinned('mail');
    await swarm.changeWithDocker('mail', (spec) => {
      spec.UpdateConfig = { Monitor: 60e9, FailureAction: 'rollback' };
      spec.TaskTemplate.ContainerSpec.Env = ['V=2'];
      spec.TaskTemplate.Placement.Constraints = only(second);
    });
    await swarm.waitForProblem('mail', 'PIN_DROPPED', /unchanged for an hour/);
    expect(await swarm.inspect('mail')).toMatchObject({
      UpdateStatus: { State: 'completed' },
      PreviousSpec: { TaskTemplate: { ContainerSpec: { Env: ['V=1'] } } },
    });
    expect(await swarm.isPinned('mail')).toBe(false);
    const taskIds = await swarm.listTaskIds('mail');
    aheadMs = hourMs;
    await swarm.waitUntilPinned('mail');
    expect(await swarm.listTaskIds('mail')).toEqual(taskIds);
  });
});
