// A cluster whose agents may neither hold pins nor change services.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { allowWithoutHolds } from '../../../../support/allow-without-holds.ts';
import { toPinConstraint } from '../../../../support/pin-fixture.ts';
import { type PinHoldFixture, startPinHoldFixture } from '../../../../support/pin-holds.ts';
import { until } from '../../../../support/until.ts';

let swarm: PinHoldFixture;

beforeAll(async () => {
  swarm = await startPinHoldFixture({ agentEnv: () => allowWithoutHolds() });
  await swarm.setPinLabels(['db'], 'true');
  await swarm.createOnHome('db', { restartPolicy: { MaxAttempts: 1 }, constraint: toPinConstraint('db') });
}, 240_000);
afterAll(() => swarm?.system.stop());

it('warns once that no agent holds the pins, and says how to allow it', async () => {
  const problem = await swarm.problems.waitFor('PINS_NOT_HELD');
  expect(problem).toMatchObject({ severity: 'WARNING', cause: expect.stringContaining('two tasks') });
  expect(problem.nextStep.text).toMatch(/^Set SKEP_AGENT_ALLOW=default /);
});

it('names the hold and the docker command for a service that it cannot restart', async () => {
  await swarm.holdLate(['db']);
  const problem = await swarm.waitForProblem('db', 'RESTART_GIVEN_UP', /the hold of its pin/);
  expect(problem.cause).toContain('no manager’s agent allows changes of services');
  expect(problem.nextStep.command).toBe('docker service update --force db');
  expect(await swarm.listOperations('restartAfterPinHold', 'db')).toEqual([]);
});

it('advises a pause before a cut-off node with a pinned task reconnects', async () => {
  const { outages, home } = swarm;
  await swarm.setPinLabels(['ledger'], 'true');
  await swarm.createOnHome('ledger', { constraint: toPinConstraint('ledger') });
  await outages.cut(home);
  const { nextStep } = await swarm.waitForProblem(home, 'NODE_DOWN', /its engine runs/);
  expect(nextStep.text).toMatch(/^First pause .* two tasks of .*ledger/);
  expect(await swarm.problems.runStep(nextStep)).toMatchObject({ code: 0 });
  await outages.restore(home);
  await until(async () => (await swarm.listProblems(home)).length === 0, 'the node is back', 60_000);
  expect(await swarm.listRunning('ledger')).toEqual([]);
  await swarm.run('setNodeAvailability', { nodes: [home], availability: 'ACTIVE' });
  await swarm.waitUntilOn('ledger', home);
  expect(outages.listOverlaps().filter(({ service }) => service === 'ledger')).toEqual([]);
});
