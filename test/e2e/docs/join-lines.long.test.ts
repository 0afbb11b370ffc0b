// docs/join-lines.md, on simulated engines.
import { it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { startManualSwarm } from '../../support/manual-shell.ts';

it('docs/join-lines.md', async () => {
  const { shell } = await startManualSwarm();
  await checkConsoleExamples('docs/join-lines.md', shell);
});
