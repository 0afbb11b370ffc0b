// Runs the examples of the audit log on simulated engines. test/cli/node-history.long.test.ts runs those of the history.
import { it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';

it('docs/nodes/audit.md', async () => {
  const { shell } = await startManualSwarm();
  await prepare(
    shell,
    `skep node update --label-add disk=ssd web-3 --reason 'fast disks'
     skep service create --name db --constraint node.labels.disk==ssd postgres:17-alpine
     skep node update --label-rm disk web-3 --reason 'clean up labels'`,
  );
  await checkConsoleExamples('docs/nodes/audit.md', shell, {
    section: '## Search the audit log',
    varying: [/^\d+(?= +<time>)/],
  });
  await checkConsoleExamples('docs/nodes/audit.md', shell, {
    section: '## Verify the audit log',
    varying: [/\d+ (?:records|signed heads|heads?)/],
  });
});
