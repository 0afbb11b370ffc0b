// `skep` keeps Node's compile cache in the user's own folder, and works without it.
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import Module from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createCliRunner } from '../support/skep.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-compile-cache-'));
afterAll(() => rmSync(folder, { recursive: true }));

const printsVersion = { code: 0, out: expect.stringMatching(/^\d+\.\d+\.\d+/), err: '' };

describe('the compile cache', () => {
  it('is written to ~/.cache/skep if Node has one, and a second command works with it', async () => {
    const skep = createCliRunner(folder, {});
    expect([await skep('--version'), await skep('--version')]).toEqual([printsVersion, printsVersion]);
    expect(existsSync(join(skep.env.HOME ?? '', '.cache/skep'))).toBe('enableCompileCache' in Module);
  });

  it('is left out if its folder cannot be created', async () => {
    const file = join(folder, 'file');
    writeFileSync(file, '');
    expect(await createCliRunner(folder, { XDG_CACHE_HOME: file })('--version')).toEqual(printsVersion);
  });

  it('is neither in the temporary folder nor in the working directory if there is no home', async () => {
    const skep = createCliRunner(folder, {});
    const workingDirectory = skep.env.HOME ?? '';
    const env = { HOME: undefined, TMPDIR: workingDirectory };
    expect(await skep('--version', { env })).toEqual(printsVersion);
    expect(readdirSync(workingDirectory)).toEqual([]);
  });
});
