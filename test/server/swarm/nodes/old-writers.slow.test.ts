// A paused node returns from Down while the old task of its database still runs, and no agent holds its pin.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { allowWithoutHolds } from '../../../support/allow-without-holds.ts';
import { type AutomaticPinFixture, startAutomaticPinFixture } from '../../../support/automatic-pins.ts';
import { readOperation, startOperation, waitForOperation } from '../../../support/operations.ts';
import { database, withVolume } from '../../../support/pin-fixture.ts';
import { listWarningCodes, service } from '../../../support/stack-system.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

let swarm: AutomaticPinFixture;
let home: Member;
let hostname: string;

const toInput = (availability: string) => ({ cluster: swarm.cluster, nodes: [hostname], availability });
const readNode = async () =>
  (await swarm.engine.get('/nodes')).find(({ Description }: any) => Description.Hostname === hostname);
const waitForState = (state: string) =>
  until(async () => (await readNode()).Status.State === state, `the node is ${state}`, 60_000);
const waitForStep = (text: RegExp) =>
  until(
    async () => {
      const problems = await swarm.listProblems('shop_db');
      const found = problems.find(({ nextStep }) => text.test(nextStep.text));
      return found?.nextStep ?? expect.fail(JSON.stringify(problems));
    },
    `the step matches ${text}`,
    60_000,
  );

/** Runs `action` while the node is paused and Ready again, and its old task has not stopped. */
const whileOldTaskRuns = (action: () => Promise<void>, whileDown = async () => {}): Promise<void> =>
  swarm.system.whileHolding('taskShutdown', async () => {
    await home.host.cut();
    await waitForState('down');
    await swarm.run('setNodeAvailability', toInput('PAUSE'));
    await whileDown();
    await home.host.heal();
    await waitForState('ready');
    await action();
  });

const startWaitingActivation = async (): Promise<string> => {
  const { id } = await startOperation(swarm.system.graphql, 'setNodeAvailability', toInput('ACTIVE'));
  await until(async () => {
    const { steps } = await readOperation(swarm.system.graphql, id);
    expect(steps).toContainEqual(
      expect.objectContaining({ state: 'RUNNING', detail: expect.stringContaining('shop_db') }),
    );
    return true;
  }, 'the activation waits');
  expect((await readNode()).Spec.Availability).toBe('pause');
  return id;
};

const activate = async (): Promise<void> => {
  await swarm.run('setNodeAvailability', toInput('ACTIVE'));
  await swarm.waitUntilOn('shop_db', hostname);
};

beforeAll(async () => {
  swarm = await startAutomaticPinFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => allowWithoutHolds('services'),
  });
  await swarm.run('updateCluster', { protection: 'FULL' });
  await swarm.deploy('shop', database('1'), withVolume);
  [hostname] = await swarm.findWorkers('shop_db');
  await swarm.run('pinService', { service: 'shop_db', hosts: [hostname] });
  home = swarm.system.members.find(({ host }) => host.hostname === hostname) ?? expect.fail(hostname);
}, 240_000);
afterAll(() => swarm?.system.stop());

it('advises the activation only when the old task has stopped', async () => {
  await whileOldTaskRuns(async () => {
    const step = await waitForStep(/^Wait until the old tasks/);
    expect(step.command).not.toContain('--availability');
    const causes = await swarm.system.graphql(
      '{ service(id: "shop_db") { tasks { state cause { nextStep { command } } } } }',
    );
    expect(JSON.stringify(causes)).not.toContain('--availability');
  });
  expect((await waitForStep(/active again/)).command).toContain('--availability active');
  await activate();
});

it('activates the node only when the old task has stopped, also after a restart of the server', async () => {
  let id = '';
  await whileOldTaskRuns(async () => {
    await swarm.system.withFrozenClock(async () => {
      id = await startWaitingActivation();
    });
    await swarm.system.server.stop();
    await swarm.system.server.start();
    expect((await readNode()).Spec.Availability).toBe('pause');
  });
  expect(await waitForOperation(swarm.system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  await swarm.waitUntilOn('shop_db', hostname);
});

it('leaves the node paused if the old task outlasts a restart of the server', async () => {
  await whileOldTaskRuns(async () => {
    const id = await swarm.system.withFrozenClock(startWaitingActivation);
    await swarm.system.server.stop();
    await swarm.system.server.start();
    expect(await waitForOperation(swarm.system.graphql, id)).toMatchObject({
      state: 'FAILED',
      failure: { code: 'TASKS_RUNNING' },
    });
    expect((await readNode()).Spec.Availability).toBe('pause');
  });
  await activate();
});

it('leaves the node paused if the activation is cancelled, or the old task never stops', async () => {
  await whileOldTaskRuns(async () => {
    const id = await startWaitingActivation();
    await startOperation(swarm.system.graphql, 'cancelOperation', { id });
    expect(await waitForOperation(swarm.system.graphql, id)).toMatchObject({ state: 'CANCELLED' });
    expect(await waitForOperation(swarm.system.graphql, await startWaitingActivation())).toMatchObject({
      state: 'FAILED',
      failure: { code: 'TASKS_RUNNING', hint: expect.stringContaining('docker stop -t 1 ') },
    });
    expect((await readNode()).Spec.Availability).toBe('pause');
  });
  await activate();
});

it('warns of an activation while the node is Down, and waits without the agent of the node', async () => {
  let id = '';
  await home.agent.stop();
  await whileOldTaskRuns(
    async () => {
      id = await startWaitingActivation();
    },
    async () => {
      await until(async () => {
        const dryRun = await swarm.perform('setNodeAvailability', { ...toInput('ACTIVE'), dryRun: true });
        return listWarningCodes(dryRun).includes('TWO_WRITERS');
      }, 'the activation has a warning');
    },
  );
  expect(await waitForOperation(swarm.system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
  await swarm.waitUntilOn('shop_db', hostname);
  await home.agent.start();
});

it('does not wait for an old task without data, or one whose replacement runs elsewhere', async () => {
  await swarm.run('removeStack', { stack: 'shop', override: ['PROTECTED_DATA'], reason: 'a test' });
  await swarm.run('updateCluster', { protection: 'NONE' });
  await swarm.createWithDocker('ledger');
  [hostname] = await swarm.findWorkers('ledger');
  home = swarm.system.members.find(({ host }) => host.hostname === hostname) ?? expect.fail(hostname);
  const placement = { constraints: [`node.hostname==${hostname}`] };
  await swarm.deploy('site', { web: service('1', { deploy: { placement } }) });
  await whileOldTaskRuns(async () => {
    await swarm.run('setNodeAvailability', toInput('ACTIVE'));
  });
});
