// Runs the examples of the audit log on simulated engines. test/cli/node-history.long.test.ts runs those of the history.
import { expect, it } from 'vitest';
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
  await checkConsoleExamples('docs/nodes/audit.md', shell, { section: '## Search the audit log' });
  await prepare(
    shell,
    'skep service update db --image postgres:18-alpine --env-add PGPASSWORD=hunter2 --constraint-rm node.labels.disk==ssd',
  );
  expect(await prepare(shell, 'skep audit --summary -n 1')).toContain(
    'first admin updated db (image postgres:17-alpine → postgres:18-alpine, constraints node.labels.disk==ssd removed, variable PGPASSWORD added)\n',
  );
  expect(await prepare(shell, 'skep audit --node web-3 --records -n 2')).toMatch(
    /^SEQ .*\n.* updateNodeLabels +web-3 +INTENT +clean up labels\n.* web-3 +OUTCOME +SUCCEEDED +clean up labels\n$/,
  );
  await checkConsoleExamples('docs/nodes/audit.md', shell, {
    section: '## Verify the audit log',
    varying: [/\d+ (?:records|signed heads|heads?)/],
  });
});
