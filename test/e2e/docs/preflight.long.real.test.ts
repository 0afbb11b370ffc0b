// Runs docs/preflight.md on real engines, because simulated hosts have no ports.
import { it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { engines } from '../../support/engines.ts';
import { startManualSystem } from '../../support/manual-shell.ts';

it.skipIf(engines.kind !== 'real')('docs/preflight.md', async () => {
  const { shell } = await startManualSystem({ engines });
  const engineAndClock = /\S+ +<duration> (?:ahead|behind)/;
  await checkConsoleExamples('docs/preflight.md', shell, { varying: [engineAndClock] });
});
