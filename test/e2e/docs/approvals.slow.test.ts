// Runs docs/approvals.md on simulated engines, and compares its output.
import { it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSystem } from '../../support/manual-shell.ts';

it('docs/approvals.md', async () => {
  const { shell } = await startManualSystem({
    hosts: 1,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
  });
  await prepare(
    shell,
    'skep swarm init --host web-1 --name production\nskep network create --driver overlay public',
  );
  await checkConsoleExamples('docs/approvals.md', shell);
});
