// Runs the page about metrics on simulated engines, and compares its output.
import { it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { startManualSystem } from '../../support/manual-shell.ts';

it('docs/reference/metrics.md', async () => {
  const { shell } = await startManualSystem({ hosts: 1 });
  await checkConsoleExamples('docs/reference/metrics.md', shell);
});
