// Runs the pages about stacks on simulated engines, and compares their output.
import { expect, it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';

it('docs/stacks.md, docs/rollbacks.md and docs/deployments.md', async () => {
  const { shell } = await startManualSwarm();
  await checkConsoleExamples('docs/stacks.md', shell);
  await checkConsoleExamples('docs/rollbacks.md', shell);
  await checkConsoleExamples('docs/deployments.md', shell, { varying: [/web-\d/] });
  expect(await prepare(shell, 'skep stack services shop')).toMatch(/shop_web .* nginx:1.27-alpine/);
});
