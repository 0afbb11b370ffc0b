// What the agent reports about the sources of bind mounts.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readLocalResources } from '../../agent/commands/local-resources.ts';
import { createEngine } from '../../agent/engine/engine.ts';

test('paths are resolved inside the host’s root, and judged by the mount table if the agent does not see the host', async () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-root-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['proc/1', 'srv/files']) mkdirSync(join(root, folder), { recursive: true });
  symlinkSync('/srv/files', join(root, 'link'));
  symlinkSync('loop', join(root, 'loop'));
  const engine = createEngine({ socketPath: join(root, 'unused.sock') });
  const paths = ['/srv/files/', '/link', '/srv/none', '/srv/my nas/db', '/loop', '/../../tmp'];
  const read = (requested = paths) =>
    readLocalResources(
      engine,
      { kind: 'ReadLocalResources', paths: requested, volumes: [], images: [] },
      root,
    );
  expect(await read()).toMatchObject({ paths: [], unseenLocalPaths: [] });
  writeFileSync(
    join(root, 'proc/1/mountinfo'),
    '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:5 / /srv/my\\040nas rw shared:1 - nfs4 nas:/x rw\n3 1 0:6 / /net rw - autofs map rw\n',
  );
  expect(
    await read(['/srv/none', '/srv//my nas/db', '/srv/my nasty', '/net/db', '/srv/app.sock']),
  ).toMatchObject({
    paths: [{ path: '/srv//my nas/db', state: 'SHARED' }],
    unseenLocalPaths: ['/srv/none', '/srv/my nasty'],
  });
  mkdirSync(join(root, 'usr'));
  expect((await read()).paths).toEqual([
    { path: '/srv/files/', state: 'LOCAL' },
    { path: '/link', state: 'LOCAL' },
    { path: '/srv/none', state: 'MISSING' },
    { path: '/srv/my nas/db', state: 'SHARED' },
    { path: '/../../tmp', state: 'MISSING' },
  ]);
});
