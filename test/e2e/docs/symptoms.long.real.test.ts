// Runs the network check of the troubleshooting page on real engines, because simulated hosts have no ports.
import { it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { engines } from '../../support/engines.ts';
import { startManualSystem } from '../../support/manual-shell.ts';

it.skipIf(engines.kind !== 'real')('docs/troubleshooting/symptoms.md', async () => {
  const { shell } = await startManualSystem({ engines });
  await checkConsoleExamples('docs/troubleshooting/symptoms.md', shell, {
    section: '## A join is refused or the network is blocked',
  });
});
