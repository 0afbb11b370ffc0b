// The warning about a stack file without its pin outlasts Skep's own writes to the service.
import { expect, it, onTestFinished } from 'vitest';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { toPinConstraint } from '../../../../support/pin-fixture.ts';
import { until } from '../../../../support/until.ts';

it('lasts through a move and a decommission, and ends with the next deployment', async () => {
  const swarm = await startAutomaticPinFixture({
    hosts: 4,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
  });
  onTestFinished(() => swarm.system.stop());
  await swarm.run('updateCluster', { protection: 'FULL' });
  // This pin has no limit of replicas, whose label would show that there has been no deployment.
  const labels = { 'com.docker.stack.namespace': 'crm', 'skep.concurrent-writers': 'true' };
  await swarm.createWithDocker('crm_db', { labels });
  await swarm.waitUntilPinned('crm_db');
  await swarm.waitForProblem('crm_db', 'PIN_NOT_IN_FILE');
  const expectProblemToStay = async (): Promise<void> => {
    const endMs = swarm.system.now().getTime() + 30_000;
    await until(() => swarm.system.now().getTime() > endMs, 'the protection has looked at the service again');
    expect(await swarm.listProblems('crm_db')).toMatchObject([{ kind: 'PIN_NOT_IN_FILE' }]);
  };

  const [, other] = await swarm.findWorkers('crm_db');
  await swarm.run('moveService', { service: 'crm_db', to: other });
  await expectProblemToStay();
  await swarm.run('decommissionNodes', { nodes: [other], moveData: true });
  await expectProblemToStay();

  await swarm.changeWithDocker('crm_db', ({ TaskTemplate }) => {
    TaskTemplate.Placement.Constraints = [toPinConstraint('crm_db')];
  });
  await until(async () => (await swarm.listProblems('crm_db')).length === 0, 'the problem ends');
});
