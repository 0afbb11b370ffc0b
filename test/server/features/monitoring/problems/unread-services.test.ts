// Tests the advice for a cluster whose services Skep has not read.
import { expect, it, onTestFinished } from 'vitest';
import { engines } from '../../../../support/engines.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

it('says that a suggested promotion was not checked against the services', async () => {
  const system = await startSystem({
    engines,
    hosts: 3,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'reads,secrets,membership' }),
  });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  // Until the workers have joined, the step is to add machines.
  await until(async () => {
    const { problems } = await system.graphql('{ problems { kind nextStep { text } } }');
    const step = problems.find(({ kind }: { kind: string }) => kind === 'SINGLE_MANAGER')?.nextStep;
    expect(step?.text).toContain('a promotion stops or moves those that must run on a worker');
    return true;
  }, 'the promotion is suggested');
});
