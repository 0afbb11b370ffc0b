// Runs the sections of docs/apps/volumes.md about protection and pins on simulated engines.
import { expect, it } from 'vitest';
import { sh } from '../../../shared/shell-quote.ts';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { deleteVolume, writeVolume } from '../../support/volumes.ts';

it('lists, protects and pins the data of a database', async () => {
  const { system, shell } = await startManualSwarm();
  writeVolume(at(system.members, 1).host, 'shop_db_data', { base: 41 * 2 ** 20 });
  // The database starts on web-2, because web-3 is paused.
  await prepare(
    shell,
    `skep node update --availability pause web-3
skep service create --name shop_db --constraint node.role==worker --mount source=shop_db_data,target=/data postgres:17-alpine
skep node update --availability active web-3`,
  );
  await checkConsoleExamples('docs/apps/volumes.md', shell, { section: '## Find your data' });
  expect(await prepare(shell, 'skep decommission web-2 --dry-run')).toContain('(DATA_STAYS)');
  await checkConsoleExamples('docs/apps/volumes.md', shell, { section: '## Protect a cluster' });
  expect(await shell.paste('skep node update --availability drain web-2')).toEqual({
    code: 3,
    output: expect.stringMatching(
      /^Error: shop_db would stop\n.*skep maintenance roll web-2 --graceful\n.*--override protected-service.*PROTECTED_SERVICE/s,
    ),
  });

  await prepare(shell, 'skep service scale shop_db=0');
  await deleteVolume(at(system.members, 1).host, 'shop_db_data');
  system.machines.world?.createTaskVolumes();
  expect(await shell.paste('skep service scale shop_db=1')).toEqual({
    code: 3,
    output: expect.stringMatching(
      /shop_db_data on web-2 was deleted.*skep service accept-move shop_db\n.*--override protected-data/s,
    ),
  });
  await prepare(shell, 'skep service accept-move shop_db');
  expect(await prepare(shell, 'skep service scale shop_db=1')).toContain('shop_db scaled to 1');

  await prepare(
    shell,
    'skep service create --name uploads --replicas 2 --replicas-max-per-node 1 --mount source=uploads,target=/data nginx:alpine',
  );
  await checkConsoleExamples('docs/apps/volumes.md', shell, { section: '## Pin a service to its data' });
  expect(await prepare(shell, 'skep service update --force shop_db --dry-run')).toContain('pinned to web-2');
  expect(await shell.paste('skep service pin shop_db --host web-3')).toMatchObject({ code: 3 });
  expect(await prepare(shell, 'skep service unpin shop_db')).toContain(
    'shop_db may later start without its data',
  );

  const web = { image: 'nginx:alpine', volumes: ['thumbnails:/thumbnails'], deploy: { replicas: 2 } };
  const file = JSON.stringify({ services: { web }, volumes: { thumbnails: {} } });
  await prepare(shell, sh`echo ${file} | skep stack deploy -c - blog`);
  await checkConsoleExamples('docs/apps/volumes.md', shell, { section: '## Mark caches and shared storage' });
  expect(await prepare(shell, 'skep stack mark blog --clear --all')).toContain('(UNPINNED_DATA)');
});
