// Runs the sections of docs/apps/volumes.md about moves and copies on simulated engines.

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createHostRoot } from '../../../lab/simulated/host-root.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { writeVolume } from '../../support/volumes.ts';

const toTiedService = (volume: string) => ({
  image: 'nginx:1-alpine',
  volumes: [volume],
  deploy: { placement: { constraints: ['node.hostname == web-2'] } },
});
const blogFile = JSON.stringify({
  services: { app: toTiedService('data:/data'), web: toTiedService('data:/data:ro') },
  volumes: { data: null },
});

it('moves services with their volumes, and accepts a copy that the reader made', async () => {
  // The recipe for a folder differs if the agents cannot see the files of their hosts, as in a container.
  const { path } = createHostRoot();
  for (const folder of ['usr', 'srv/files']) mkdirSync(join(path, folder), { recursive: true });
  onTestFinished(() => rmSync(path, { recursive: true }));
  const { system, shell } = await startManualSwarm({
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged', SKEP_AGENT_HOST_ROOT: path }),
  });
  writeVolume(at(system.members, 1).host, 'shop_db_data', { base: 41 * 2 ** 20 });
  // A service starts on web-2 while web-3 is paused.
  const createService = (args: string) =>
    prepare(
      shell,
      `skep node update --availability pause web-3
skep service create --constraint node.role==worker --name ${args}
skep node update --availability active web-3`,
    );
  await createService('shop_db --mount source=shop_db_data,target=/data postgres:17-alpine');
  await checkConsoleExamples('docs/apps/volumes.md', shell, {
    section: '## Move a service with its volumes',
  });
  expect(await prepare(shell, 'skep volume ls --filter stale=true')).toMatch(
    /^NAME .*\nshop_db_data +web-2 .* stale copy \(shop_db moved to web-3\)\n$/,
  );
  expect(await prepare(shell, 'skep volume rm shop_db_data')).toContain(
    'the stale copy of shop_db_data on web-2 cannot be restored (LOCAL_DATA)',
  );

  writeVolume(at(system.members, 1).host, 'blog_data', { posts: 2 ** 20 });
  await prepare(shell, sh`echo ${blogFile} | skep stack deploy -c - blog`);
  expect(await shell.paste('skep service move blog_app --to web-3')).toEqual({
    code: 3,
    output: expect.stringContaining('(--replace-constraints)'),
  });
  expect(await prepare(shell, 'skep service move blog_app --to web-3 --replace-constraints')).toContain(
    'After the move, remove node.hostname == web-2 from blog_web in its stack file',
  );

  await createService('shop_files --mount type=bind,source=/srv/files,target=/files nginx:1-alpine');
  expect(await shell.paste('skep service move shop_files --to web-3')).toEqual({
    code: 3,
    output: expect.stringMatching(/tar .* ssh .*skep service accept-move shop_files --to web-3/s),
  });

  const writeData = (member: number) =>
    writeVolume(at(system.members, member).host, 'db-data', { base: 2 ** 20 });
  writeData(1);
  await createService('db --mount source=db-data,target=/data postgres:17-alpine');
  await prepare(shell, 'skep service scale db=0');
  writeData(2);
  expect(await prepare(shell, 'skep service accept-move db --to web-3')).toMatch(
    /db is not pinned to web-3 yet \(NOT_PINNED\)\n.*skep service pin db\n/,
  );
  await prepare(shell, 'skep service pin db');
  expect(await prepare(shell, 'skep service scale db=1')).toContain('db scaled to 1');
});
