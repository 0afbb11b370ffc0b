// Runs the sections of docs/server/monitoring.md about problems and notifications on simulated engines.
import { it, onTestFinished } from 'vitest';
import { startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

it('lists a problem with its cause, and sends a test message', async () => {
  const { system, shell } = await startManualSwarm();
  await prepare(
    shell,
    `skep node update --label-add disk=ssd web-3 --reason 'fast disks'
     skep service create --name db --constraint node.labels.disk==ssd postgres:17-alpine
     skep node update --label-rm disk web-3 --reason 'clean up labels'`,
  );
  await waitForProblem(
    system,
    'TASKS_MISSING',
    ({ severity, cause }) => severity === 'ERROR' && cause.includes('clean up labels'),
  );
  await checkConsoleExamples('docs/server/monitoring.md', shell, { section: '## See what is wrong' });

  const receiver = await startReceiver();
  onTestFinished(() => receiver.close());
  shell.save('slack.url', receiver.url);
  await checkConsoleExamples('docs/server/monitoring.md', shell, { section: '## Send notifications' });
});
