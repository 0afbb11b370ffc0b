// Runs the pages about details of services and their hosts on simulated engines, and compares their output.

import { rmSync } from 'node:fs';
import { it, onTestFinished } from 'vitest';
import { createHostRoot, gib } from '../../server/features/usage/host-root.ts';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';

it('docs/service-kinds.md, docs/logs.md, docs/volumes.md and docs/images.md', async () => {
  const { system, shell } = await startManualSwarm();
  const create = (args: string) => prepare(shell, `skep service create --name ${args}`);
  const waitForOutput = (command: string, pattern: RegExp) =>
    until(async () => pattern.test(await prepare(shell, command)), `${command} prints ${pattern}`, 60_000);
  const image = 'shop:1.4-alpine';
  await create(`backup --replicas 0 --restart-condition none ${image}`);
  await create(`cleanup --restart-delay 24h ${image} true`);
  await create(`migrate --restart-condition none ${image} true`);
  await create(`web --replicas 2 -p 80:8080 ${image} sh -c 'echo listening on port 8080; sleep 86400'`);
  await waitForOutput('skep service ls', /idle.*periodic.*completed.*2\/2/s);
  await checkConsoleExamples('docs/service-kinds.md', shell, {
    before: { 'skep service update': () => create(`worker ${image}`) },
  });

  await checkConsoleExamples('docs/logs.md', shell, { varying: [/web[.-]\d/] });

  await create(
    'db --constraint node.hostname==web-2 --mount source=db-data,target=/var/lib/postgresql/data postgres:16-alpine',
  );
  // Simulated tasks create no volumes.
  const engines = system.machines.world?.engines() ?? [];
  at(engines, 1).disk.volumes.set('db-data', { bytes: 412 * 2 ** 20 });
  at(engines, 2).disk.volumes.set('old-uploads', { bytes: 38 * 2 ** 20 });
  await waitForOutput('skep volume ls', /^db-data .* db$/m);
  const copyByHand = async (): Promise<void> => {
    await prepare(shell, 'skep service update --replicas 0 --constraint-rm node.hostname==web-2 db');
    at(engines, 2).disk.volumes.set('db-data', { bytes: 412 * 2 ** 20 });
  };
  await checkConsoleExamples('docs/volumes.md', shell, {
    before: { 'skep service accept-move': copyByHand },
  });

  shell.save('password.txt', 'right');
  await checkConsoleExamples('docs/images.md', shell);
});

it('docs/host-access.md', async () => {
  const { shell } = await startManualSwarm();
  await prepare(shell, 'skep key create pipeline --grant operator --output pipeline.key');
  await checkConsoleExamples('docs/host-access.md', shell);
});

it('docs/monitoring.md', async () => {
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
  await checkConsoleExamples('docs/monitoring.md', shell, { varying: [nodeUsage] });
});
