// Runs the pages about the command line, monitoring and backups on simulated engines, and compares their output.
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startReceiver } from '../../server/features/webhooks/receiver.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import type { ManualShell } from '../../support/manual-shell.ts';
import {
  prepare,
  startManualSwarm,
  startManualSystem,
  withReplacements,
} from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';
import { listProblems } from '../../support/wait-for-problem.ts';

it('docs/cli.md', async () => {
  const { system, shell } = await startManualSwarm();
  await prepare(shell, 'skep service create --name web --replicas 3 nginx:1.27-alpine');
  await prepare(shell, '(umask 077 && echo "$SKEP_KEY" > admin.key)');
  const withoutKey: ManualShell = {
    ...shell,
    paste: (command) => shell.paste(`unset SKEP_KEY SKEP_SERVER\n${command}`),
  };
  await checkConsoleExamples(
    'docs/cli.md',
    withReplacements(withoutKey, { 'https://skep.example.org:4000': new URL(system.server.url).origin }),
  );
  expect(await prepare(shell, 'skep node ls')).not.toContain('Drain');
});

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
