// Runs the commands of docs/server/monitoring.md about usage and disks on simulated engines.
import { rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { createHostRoot, gib } from '../../../lab/simulated/host-root.ts';
import { at } from '../../support/at.ts';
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
  expect(await prepare(shell, 'skep node top --no-stream')).toMatch(
    /^HOSTNAME +CPU % +MEMORY +MEMORY % +DISK +DISK % +RECEIVED\/S +SENT\/S\nweb-1 +[\d.]+% /,
  );
  expect(await prepare(shell, 'skep host df web-1')).toMatch(/^Images +2 +0 +1.501 GiB +1.501 GiB$/m);
  expect(await prepare(shell, 'skep host prune web-1 --force')).toContain(
    'web-1: removed 1 image, unused build cache (images and cache: about 2 GiB)',
  );
});
