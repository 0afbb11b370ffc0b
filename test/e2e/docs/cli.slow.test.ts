// Runs the pages about the command line, monitoring and backups on simulated engines, and compares their output.
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { startReceiver } from '../../server/features/webhooks/receiver.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import {
  prepare,
  startManualSwarm,
  startManualSystem,
  withReplacements,
} from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';
import { listProblems } from '../../support/wait-for-problem.ts';

it('docs/problems.md and docs/backup.md', async () => {
  const { system, shell } = await startManualSwarm();
  await prepare(
    shell,
    `skep node update --label-add disk=ssd web-3 --reason 'fast disks'
     skep service create --name db --constraint node.labels.disk==ssd postgres:17-alpine
     skep node update --label-rm disk web-3 --reason 'clean up labels'`,
  );
  await until(
    async () =>
      (await listProblems(system)).some(
        ({ severity, cause }) => severity === 'ERROR' && cause.includes('clean up labels'),
      ),
    'db has no task',
  );
  await checkConsoleExamples('docs/problems.md', shell);
  const paths = { '/backup/': join(system.dir, 'copies/'), '/var/lib/skep': join(system.dir, 'data') };
  await checkConsoleExamples('docs/backup.md', withReplacements(shell, paths), {
    varying: [/\d{8}T\d{6}Z/, /Skep [\d.]+/, /record \d+/, /\d+ in \d+ tables/, /\d+ bytes/],
  });
});

it('docs/notifications.md and docs/metrics.md', async () => {
  const { shell } = await startManualSystem({ hosts: 1 });
  const receiver = await startReceiver();
  onTestFinished(() => receiver.close());
  shell.save('slack.url', receiver.url);
  await checkConsoleExamples('docs/notifications.md', shell);
  await checkConsoleExamples('docs/metrics.md', shell);
});
