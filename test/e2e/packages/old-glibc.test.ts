// The built server on a system whose C library is older than SQLite's binary needs.
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

const dist = fileURLToPath(new URL('../../../dist', import.meta.url));
const binary = `prebuilds/linux-${process.arch}/@photostructure+sqlite.glibc.node`;
const hasGlibc = spawnSync('getconf', ['GNU_LIBC_VERSION']).status === 0;

it.skipIf(!hasGlibc)('reports at startup that the system is too old, and what to do', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-glibc-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  copyFileSync(join(dist, 'server.cjs'), join(folder, 'server.cjs'));
  symlinkSync(join(dist, 'migrations'), join(folder, 'migrations'));
  // The dynamic loader fails as on an old system, because no glibc has this version.
  const needsMore = readFileSync(join(dist, binary), 'latin1').replaceAll('GLIBC_2.29', 'GLIBC_9.99');
  mkdirSync(dirname(join(folder, binary)), { recursive: true });
  writeFileSync(join(folder, binary), needsMore, 'latin1');

  const { status, stderr } = spawnSync(process.execPath, ['server.cjs'], {
    cwd: folder,
    env: { SKEP_PORT: '0' },
    encoding: 'utf8',
    timeout: 60_000,
  });
  expect(stderr).toMatch(
    /^skep-server: this system is too old for the server: SQLite needs GLIBC_9\.99\..*container\n$/,
  );
  expect(status).toBe(2);
});
