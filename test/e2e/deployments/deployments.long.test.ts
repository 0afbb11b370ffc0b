// A short run of the model of deployments. `npm run deployments` runs it for longer.
import { expect, it } from 'vitest';
import { engines, enginesLabel } from '../../support/engines.ts';
import { testSeed } from '../../support/random.ts';
import { runDeployments } from './run.ts';

it(`plans, successes and rollbacks are true in random sequences, on ${enginesLabel}, seed ${testSeed}`, async () => {
  const lines: string[] = [];
  const { outcomes, violations } = await runDeployments({
    engines,
    seed: testSeed,
    steps: 40,
    stepsPerStack: 10,
    killRatio: 0.08,
    print: (line) => lines.push(line),
  });
  expect(violations, lines.join('\n')).toEqual([]);
  if (process.env.SKEP_TEST_SEED !== undefined) return;
  // The default seed must give the checks something to check.
  const played = [...outcomes.keys()].join('\n');
  for (const outcome of [
    /^good release: SUCCEEDED/m,
    /release: FAILED/,
    /^rollback: SUCCEEDED/m,
    /^killed server/m,
  ])
    expect(played).toMatch(outcome);
}, 900_000);
