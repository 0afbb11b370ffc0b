// SKEP_ENGINE_FOLDER replaces the programs of the newest engine.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { findRealEngineBlocker } from '../../lab/engines/can-run.ts';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { getRootVersion, prepareEngine } from '../../lab/engines/packages.ts';

it.skipIf(findRealEngineBlocker() !== null)(
  'builds a root from a folder, and another one when its programs change',
  async () => {
    const dir = getLabFolder();
    const folder = mkdtempSync(join(tmpdir(), 'skep-programs-'));
    vi.stubEnv('SKEP_ENGINE_FOLDER', folder);
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(folder, { recursive: true });
    });
    await expect(prepareEngine({ dir, version: 'newest' })).rejects.toThrow('has no dockerd');
    for (const version of ['99.9', '99.10'] as const) {
      const program = `#!/bin/sh\necho 'Docker version ${version}.1, build test'\n`;
      writeFileSync(join(folder, 'dockerd'), program, { mode: 0o755 });
      const root = await prepareEngine({ dir, version: 'newest' });
      onTestFinished(() => rmSync(dirname(root), { recursive: true }));
      expect(getRootVersion(root)).toBe(version);
      expect(readFileSync(join(root, 'usr/sbin/dockerd'), 'utf8')).toBe(program);
      expect(await prepareEngine({ dir, version })).toBe(root);
    }
  },
  600_000,
);
