// Runs the sections of docs/server/monitoring.md about usage and disks on simulated engines.
import { rmSync } from 'node:fs';
import { it, onTestFinished } from 'vitest';
import { createHostRoot, gib } from '../../../lab/simulated/host-root.ts';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';

it('shows the usage of nodes, and frees disk space', async () => {
  const roots = [createHostRoot(), createHostRoot(), createHostRoot()];
  onTestFinished(() => {
    for (const { path } of roots) rmSync(path, { recursive: true });
  });
  const { system, shell } = await startManualSwarm({
    agentEnv: ({ index }) => ({ SKEP_AGENT_HOST_ROOT: at(roots, index - 1).path }),
  });
  const { disk } = at(system.machines.world?.engines() ?? [], 0);
  disk.images.set('sha256:untagged', { tags: [], digests: [], bytes: 1.5 * gib });
  disk.volumes.set('old-data', { bytes: gib / 4 });
  disk.cacheBytes = gib / 2;
  // Rates are known only while the counters of the hosts advance.
  const activity = setInterval(() => {
    for (const [index, root] of roots.entries())
      root.advance(1, { busyPercent: 60 - 20 * index, receivedBytes: 2 ** (20 - index) });
  }, 50);
  onTestFinished(() => clearInterval(activity));
  await until(async () => !/ -( |$)/m.test(await prepare(shell, 'skep node top')), 'all hosts report usage');
  const nodeUsage = /(?<=^web-\d .*)[\d.]+(?:%| (?:[KMGT]i)?B)/;
  await checkConsoleExamples('docs/server/monitoring.md', shell, {
    section: '## See CPU, memory and disk usage',
    varying: [nodeUsage],
  });
  await checkConsoleExamples('docs/server/monitoring.md', shell, { section: '## Free disk space' });
});
