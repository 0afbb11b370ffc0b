// Runs the pages about labels, roles and tokens on simulated engines, and compares their output.
import { expect, it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';

it('docs/nodes/labels-and-roles.md and docs/nodes/tokens.md', async () => {
  const { system, shell } = await startManualSwarm();
  await checkConsoleExamples('docs/nodes/labels-and-roles.md', shell, {
    before: {
      'skep cluster what-if': () =>
        prepare(shell, 'skep service create --name web --replicas 3 nginx:1.27-alpine'),
    },
  });
  await checkConsoleExamples('docs/nodes/tokens.md', shell);
  const { clusters } = await system.graphql(
    '{ clusters { settings { autolock certificateExpirySeconds } } }',
  );
  expect(clusters).toEqual([{ settings: { autolock: true, certificateExpirySeconds: 2_592_000 } }]);
  expect(await prepare(shell, 'skep cluster show')).toMatch(
    /Manager token:\s+rotated .* by first admin, never revealed/,
  );
});
