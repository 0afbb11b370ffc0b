// Runs the pages about the kinds, logs, volumes and images of services on simulated engines, and compares their output.
import { it } from 'vitest';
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
  await checkConsoleExamples('docs/volumes.md', shell);

  shell.save('password.txt', 'right');
  await checkConsoleExamples('docs/images.md', shell);
});
