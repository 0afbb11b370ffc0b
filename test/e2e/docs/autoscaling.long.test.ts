// docs/nodes/autoscaling.md, on simulated engines.
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createEphemeralFixture } from '../../support/ephemeral-fixture.ts';
import {
  prepare,
  startManualSwarm,
  startManualSystem,
  withReplacements,
} from '../../support/manual-shell.ts';

const agentFile = fileURLToPath(new URL('../../../dist/agent.cjs', import.meta.url));

it('creates and revokes an install command that joins', async () => {
  const { shell } = await startManualSwarm();
  await checkConsoleExamples('docs/nodes/autoscaling.md', shell, {
    section: '## Create an install command that joins',
  });
  expect(await prepare(shell, 'skep enrolment ls')).toMatch(
    /Open +first admin .* 50 +production \(pool=web, ephemeral 10m\)/,
  );
  await checkConsoleExamples('docs/nodes/autoscaling.md', shell, {
    section: '## Revoke the install command',
  });
  expect(await prepare(shell, 'skep host add web --join --label-add pool=web --ephemeral 10m')).toContain(
    'Each host joins production (pool=web, ephemeral 10m) as a worker.',
  );
  await prepare(shell, 'skep enrolment revoke web');
});

it('removes ephemeral hosts', async () => {
  const { system, shell } = await startManualSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
  });
  const fixture = createEphemeralFixture(system, await system.formSwarm());
  onTestFinished(async () => void (await fixture.stop()));
  const { secret } = await fixture.createLine();
  const vanishing = await fixture.boot(secret);
  const leaving = await fixture.boot(secret);
  expect((await prepare(shell, 'skep host ls')).match(/Connected \(ephemeral\)/g)).toHaveLength(2);
  await fixture.cut(vanishing);
  await fixture.waitUntilRemoved(vanishing);
  expect(await prepare(shell, 'skep host ls --removed')).toMatch(
    /web-2 +\w{12} +Vanished .*\nHint: To keep one from returning: skep host revoke ID/,
  );
  const leave = `'${process.execPath}' '${agentFile}' leave --state '${leaving.agent.stateDir}'`;
  await checkConsoleExamples(
    'docs/nodes/autoscaling.md',
    withReplacements(shell, { 'sudo /usr/local/bin/skep-agent leave': leave }),
    { section: '## Ephemeral hosts and spot instances' },
  );
});
