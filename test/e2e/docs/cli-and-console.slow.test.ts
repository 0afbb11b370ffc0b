// Runs docs/start/cli-and-console.md against a self-signed server on simulated engines, and compares its output.
import { expect, it, onTestFinished } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare } from '../../support/manual-shell.ts';
import { startSecureManual } from '../../support/secure-manual.ts';

it('docs/start/cli-and-console.md', async () => {
  const { system, shell } = await startSecureManual(3);
  onTestFinished(() => system.stop());
  await prepare(
    shell,
    `skep swarm init --host web-1 --name production
    skep swarm join --host web-2
    skep swarm join --host web-3
    skep service create --name web --replicas 3 nginx:1.27-alpine
    rm ~/.config/skep/contexts.json
    (umask 077 && echo ${system.server.adminKey} > admin.key)`,
  );
  await checkConsoleExamples('docs/start/cli-and-console.md', shell, {
    section: '## Connect with an API key',
  });
  await checkConsoleExamples('docs/start/cli-and-console.md', shell, {
    section: '## Preview and undo a change',
  });
  expect(await prepare(shell, 'skep node ls')).not.toContain('Drain');
});
