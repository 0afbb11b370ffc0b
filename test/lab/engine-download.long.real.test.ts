// Downloading an engine: packages must be signed by Debian, and a failed download skips the tests that need it.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { findRealEngineBlocker } from '../../lab/engines/can-run.ts';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { engineVersions, getRootVersion, prepareEngine, stableVersion } from '../../lab/engines/packages.ts';
import { runCommand } from '../../lab/engines/run-command.ts';

it.skipIf(findRealEngineBlocker() !== null).each(engineVersions)('gives %s a docker CLI', async (version) => {
  const root = await prepareEngine({ dir: getLabFolder(), version });
  expect(await runCommand('chroot', [root, 'docker', '--version'])).toMatch(/^Docker version \d/);
});

describe.skipIf(findRealEngineBlocker() !== null)('the newest engine', () => {
  it('is also found by its number, and another number is refused', async () => {
    const dir = getLabFolder();
    const root = await prepareEngine({ dir, version: 'newest' });
    expect(await prepareEngine({ dir, version: getRootVersion(root) })).toBe(root);
    await expect(prepareEngine({ dir, version: '1.13' })).rejects.toThrow(
      `newest (which is ${getRootVersion(root)})`,
    );
  });
});

describe.skipIf(findRealEngineBlocker() !== null)('a mirror without Debian’s signature', () => {
  const packages = 'Package: docker.io\nVersion: 1\nArchitecture: all\nFilename: docker.deb\nSize: 1\n';
  const checksum = createHash('sha256').update(packages).digest('hex');
  const release = `Components: main\nSHA256:\n ${checksum} ${packages.length} main/binary-all/Packages\n`;
  const requested: string[] = [];
  const mirror = createServer(({ url = '' }, response) => {
    requested.push(url);
    if (url.endsWith('/Release')) response.end(release);
    else if (url.endsWith('/Packages')) response.end(packages);
    else response.writeHead(404).end();
  });
  let dir: string;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-download-'));
    await once(mirror.listen(0, '127.0.0.1'), 'listening');
    vi.stubEnv('SKEP_DEBIAN_MIRROR', `http://127.0.0.1:${(mirror.address() as AddressInfo).port}/debian`);
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    mirror.close();
    rmSync(dir, { recursive: true, force: true });
  });

  const runTests = (ci: string): Promise<{ code: unknown; output: string }> =>
    new Promise((resolve) => {
      const env = { ...process.env, CI: ci, SKEP_ENGINES: stableVersion, SKEP_LAB_DIR: dir };
      const args = ['--import', 'tsx', 'test/run.ts', 'test/e2e/main-job.real.test.ts'];
      execFile(process.execPath, args, { env }, (error, output) =>
        resolve({ code: error?.code ?? 0, output }),
      );
    });

  it('is refused before any package is downloaded', async () => {
    await expect(prepareEngine({ dir, version: stableVersion })).rejects.toThrow(
      /is not signed.*SKEP_DEBIAN_MIRROR/,
    );
    expect(requested.filter((url) => !url.includes('Release'))).toEqual([]);
    expect(existsSync(join(dir, 'roots', stableVersion))).toBe(false);
  });

  it('makes npm test print why, and count the tests on real engines as skipped', async () => {
    const { code, output } = await runTests('');
    expect(output).toMatch(/SKIPPED\. Docker Engine \S+ could not be prepared: .*is not signed/);
    expect(output).toMatch(/\n0 passed, 0 failed, [1-9]\d* skipped\n$/);
    expect(code).toBe(0);
  });

  it('fails CI', async () => {
    const { code, output } = await runTests('true');
    expect(output).toMatch(/FAILED\. Docker Engine \S+ could not be prepared/);
    expect(output).toMatch(/\n0 passed, 1 failed\n$/);
    expect(code).toBe(1);
  });
});
