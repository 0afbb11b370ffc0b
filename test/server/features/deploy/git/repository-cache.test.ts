// Reading commits from the cache of a real repository: links, refused files, force pushes, limits and damage.
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createCache } from '../../../../../server/features/deploy/git/repository/cache.ts';
import { maxFileBytes } from '../../../../../server/features/deploy/git/repository/commit.ts';
import { createRemote } from '../../../../../server/features/deploy/git/repository/remote.ts';
import { createLog } from '../../../../../server/platform/log.ts';
import { createClock } from '../../../../../shared/clock.ts';
import { type GitServer, startGitServer } from '../../../../support/git/http-server.ts';

describe('the cache of a repository', () => {
  const { signal } = new AbortController();
  let server: GitServer;
  let folder: string;
  beforeAll(async () => {
    server = await startGitServer();
    folder = mkdtempSync(join(tmpdir(), 'skep cache-'));
  });
  afterAll(async () => {
    await server?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const setUp = async (name: string) => {
    const origin = await server.createRepository(name);
    const clock = createClock();
    const gitDir = join(folder, name);
    const remote = createRemote({ folder, timeoutSeconds: 120, clock, log: createLog({ level: 'silent' }) });
    const cache = createCache({ gitDir, remote, maxMib: 1, clock });
    onTestFinished(cache.close);
    const connection = {
      username: null,
      password: null,
      privateKey: null,
      hostKeys: [],
      caCertificate: null,
    };
    const fetch = (ref = 'refs/heads/main', url = origin.url) =>
      cache.fetch({ ...connection, url }, ref, signal);
    return { origin, cache, gitDir, fetch };
  };

  it('follows only needed links inside the commit, and refuses other files by name', async () => {
    const { origin, fetch } = await setUp('links');
    const binary = randomBytes(200_000);
    await origin.commit({
      'apps/web/compose.yml': 'web',
      'apps/web/.env': { link: '../../shared/ü b.env' },
      'shared/ü b.env': 'A=1',
      'shared/empty': '',
      binary,
      current: { link: 'apps/web' },
      absolute: { link: '/etc/hostname' },
      outer: { link: '../links/HEAD' },
      loop: { link: 'loop' },
      dangling: { link: 'nowhere' },
      vendor: { submodule: 'a'.repeat(40) },
      'logo.png': `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 5\n`,
      huge: Buffer.alloc(maxFileBytes + 1),
    });
    const reader = await fetch();
    const paths = ['current/.env', './apps/../shared/empty', 'apps//web/compose.yml', 'binary'];
    expect(await Promise.all(paths.map(reader.readFile))).toEqual(
      ['A=1', '', 'web', binary].map((content) => Buffer.from(content)),
    );
    for (const path of ['missing', 'apps', 'dangling', 'binary/x'])
      expect(await reader.readFile(path)).toBeNull();
    expect(await reader.listFiles('current')).toEqual(['current/.env', 'current/compose.yml']);
    expect(await reader.listFiles()).toHaveLength(13);
    expect(await reader.getObjectId('current')).toBe(await origin.git('rev-parse', 'main:apps/web'));
    for (const [path, reason] of Object.entries({
      absolute: 'leads outside the repository',
      outer: 'leads outside the repository',
      '/etc/hostname': 'leads outside the repository',
      'apps/../../HEAD': 'leads outside the repository',
      loop: 'leads through a loop',
      'vendor/stack.yml': 'needs the submodule vendor',
      'logo.png': 'is stored in Git LFS',
      huge: 'is larger than 4 MiB',
    }))
      await expect(reader.readFile(path)).rejects.toMatchObject({
        code: 'FILE_UNSUPPORTED',
        message: expect.stringContaining(`${path} ${reason}`),
      });
  });

  it('follows a force push, in which unchanged files have the same ids', async () => {
    const { origin, fetch } = await setUp('forced');
    await origin.commit({ same: '1', other: 'old' });
    const before = await fetch();
    const options = { force: true, subject: 'Start \u001b[2Jagain\n\nBody', author: 'Zoë' };
    const id = await origin.commit({ same: '1', other: 'new' }, options);
    const after = await fetch();
    expect(after.commit).toMatchObject({ id, subject: 'Start  [2Jagain', author: 'Zoë' });
    expect(await after.getObjectId('same')).toBe(await before.getObjectId('same'));
    expect([await before.readFile('other'), await after.readFile('other')].map(String)).toEqual([
      'old',
      'new',
    ]);
  });

  it('takes the object format of the repository, also when that changes', async () => {
    const { origin, fetch } = await setUp('sha1');
    const converted = await server.createRepository('sha256', { objectFormat: 'sha256' });
    const [shortId, longId] = [await origin.commit({ file: '1' }), await converted.commit({ file: '256' })];
    const reader = await fetch('HEAD', converted.url);
    expect([reader.commit.id, String(await reader.readFile('file'))]).toEqual([longId, '256']);
    expect((await fetch()).commit.id).toBe(shortId);
    expect((await fetch(longId, converted.url)).commit.id).toBe(longId);
    await expect(fetch(shortId, converted.url)).rejects.toMatchObject({ kind: 'REF_MISSING' });
  });

  it('limits the size of one commit, not of the history', async () => {
    const { origin, fetch, gitDir } = await setUp('large');
    await origin.commit({ data: randomBytes(2_000_000) });
    await expect(fetch()).rejects.toMatchObject({ kind: 'TOO_LARGE' });
    expect(existsSync(gitDir)).toBe(false);
    for (const data of [randomBytes(700_000), randomBytes(700_000)]) {
      await origin.commit({ data });
      expect((await (await fetch()).readFile('data'))?.equals(data)).toBe(true);
    }
  });

  it('recovers from a leftover lock, a damaged pack and its deletion', async () => {
    const { origin, cache, fetch, gitDir } = await setUp('damaged');
    await origin.commit({ file: '1' });
    await fetch();
    writeFileSync(join(gitDir, 'shallow.lock'), '');
    const id = await origin.commit({ file: '2' });
    const reader = await fetch();
    expect(reader.commit.id).toBe(id);

    const packs = join(gitDir, 'objects/pack');
    for (const name of readdirSync(packs).filter((file) => file.endsWith('.pack'))) {
      rmSync(join(packs, name));
      writeFileSync(join(packs, name), 'damaged');
    }
    await expect(reader.readFile('file')).rejects.toMatchObject({ code: 'FETCH_FAILED' });
    expect(await cache.open(id, signal)).toBeNull();
    expect(String(await (await fetch()).readFile('file'))).toBe('2');

    rmSync(gitDir, { recursive: true });
    expect(await cache.open(id, signal)).toBeNull();
    expect(String(await (await fetch()).readFile('file'))).toBe('2');
  });
});
