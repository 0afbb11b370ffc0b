// docs/ephemeral-hosts.md, on simulated engines.
import { fileURLToPath } from 'node:url';
import { it, onTestFinished } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createEphemeralFixture } from '../../support/ephemeral-fixture.ts';
import { startManualSystem, withReplacements } from '../../support/manual-shell.ts';

const agentFile = fileURLToPath(new URL('../../../dist/agent.cjs', import.meta.url));

it('docs/ephemeral-hosts.md', async () => {
  const { system, shell } = await startManualSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
  });
  const fixture = createEphemeralFixture(system, await system.formSwarm());
  onTestFinished(async () => void (await fixture.stop()));
  const { secret } = await fixture.createLine();
  const vanishing = await fixture.boot(secret);
  const leaving = await fixture.boot(secret);
  const leave = `'${process.execPath}' '${agentFile}' leave --state '${leaving.agent.stateDir}'`;
  await checkConsoleExamples(
    'docs/ephemeral-hosts.md',
    withReplacements(shell, { 'skep-agent leave': leave }),
    {
      before: {
        'skep host ls --removed': async () => {
          await fixture.cut(vanishing);
          await fixture.waitUntilRemoved(vanishing);
        },
      },
      varying: [/host_[0-9a-f]{16}/, /\d+\.\d+\.\d+\.\d+/, /\b[0-9a-f]{12}\b/],
    },
  );
});
