// Skep does not choose the nodes of an install command when it advises a promotion.
import { expect, it, onTestFinished } from 'vitest';
import { createService } from '../../../../support/services.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';
import { startLineFixture } from './fixture.ts';

it('advises to promote only workers that a person has joined', async () => {
  const fixture = await startLineFixture({ hosts: 5 });
  onTestFinished(fixture.stop);
  const { system, manager, perform, takeMachine } = fixture;
  const line = await fixture.createLine();
  for (const host of [takeMachine(), takeMachine()])
    await fixture.waitForStatus(await fixture.boot(host, line), /^joined$/);
  const advice = await waitForProblem(system, 'SINGLE_MANAGER');
  expect(advice.nextStep).toMatchObject({
    text: expect.stringMatching(/^Add two machines as managers, because too few workers are suitable/),
    command: 'skep host add --hosts 2 --allow full',
  });
  expect(advice.cause).toBe('if you lose the manager m1, you lose the cluster');
  expect((await fixture.skep('cluster show')).out).toMatch(
    /promote workers or to add machines: skep problems/,
  );
  const members = [await system.enrol(takeMachine()), await system.enrol(takeMachine())];
  const hosts = members.map(({ hostId }) => ({ host: hostId }));
  expect(await perform('joinHosts', { hosts, waitSeconds: 120 })).toMatchObject({ state: 'SUCCEEDED' });
  // The advice names nodes only if a service depends on their role.
  const template = { Placement: { Constraints: ['node.role==manager'] } };
  await createService(manager.host, { name: 'proxy', template });

  const { nextStep } = await waitForProblem(system, 'SINGLE_MANAGER', (problem) =>
    / promote (?!.*NODE)/.test(problem.nextStep.command),
  );
  expect(nextStep.command).toMatch(/ promote .*m4 m5\b/);
});
