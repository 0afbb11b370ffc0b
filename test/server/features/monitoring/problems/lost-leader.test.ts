// A cluster that loses its leader with most of its managers is listed long before its engines report it.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { engines } from '../../../../support/engines.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

let system: System;
beforeAll(async () => {
  system = await startSystem({ engines });
  await system.formSwarm({ managers: 3 });
});
afterAll(() => system?.stop());

it('names the missing managers before the state is QUORUM_LOST', async () => {
  // The state becomes QUORUM_LOST when the time for an election has passed.
  const problem = await system.withFrozenClock(async () => {
    await Promise.all(system.members.slice(0, 2).map(({ host }) => host.kill9()));
    return until(async () => {
      const { problems } = await system.graphql('{ problems { kind severity what cause } }');
      return problems.find(({ severity }: { severity: string }) => severity === 'ERROR');
    }, 'the cluster is listed');
  });
  expect(problem).toMatchObject({
    kind: 'QUORUM_AT_RISK',
    severity: 'ERROR',
    what: '2 of 3 managers of test are missing',
    cause: expect.stringContaining('quorum is lost: 1 of 3 managers is up'),
  });
});
