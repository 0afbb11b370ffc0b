// Which files of a commit a followed stack reads, and when its inputs count as changed.
import { describe, expect, it } from 'vitest';
import { isUnchanged } from '../../../../../server/features/deploy/git/inputs/collect-inputs.ts';
import { expandPattern } from '../../../../../server/features/deploy/git/inputs/patterns.ts';
import { orderStacks } from '../../../../../server/features/deploy/stacks/order.ts';
import {
  collect,
  collectReady,
  createMemoryReader,
  type TestFiles,
  type TestOptions,
  toQuery,
  toShopFile,
} from '../../../../support/git/collect.ts';

const encrypted = 'KEY=ENC[AES256_GCM,data:YWJj,iv:YWJj,tag:YWJj,type:str]\n';
const toBase64 = (text: string): string => Buffer.from(text).toString('base64');

const shop: TestFiles = {
  ...toShopFile(
    {
      image: 'bb:$TAG',
      env_file: './web.env',
      configs: ['site'],
      secrets: ['key'],
      environment: { A: '$SHARED' },
    },
    { configs: { site: { file: '../common/site.conf' } }, secrets: { key: { file: 'key.txt' } } },
  ),
  'apps/shop/.env': 'TAG=1\n',
  'apps/shop/web.env': 'MODE=live\n',
  'apps/shop/key.txt': 'committed key',
  'apps/common/site.conf': 'listen 80;',
};
const shopOptions: TestOptions = { repositoryVariables: { SHARED: 'one' }, confirmedVariables: ['SHARED'] };

describe('the hash of the inputs', () => {
  it.each<[string, TestFiles]>([
    ['another stack', { 'apps/blog/stack.yml': 'services: {}' }],
    ['a file in its folder that it does not name', { 'apps/shop/README.md': 'text' }],
    [
      'a link that leaves the repository, and a submodule',
      { 'apps/shop/up': { link: '/etc' }, lib: { submodule: 'a' } },
    ],
  ])('stays the same with %s, which needs no file to be read', async (_, change) => {
    const before = await collectReady(shop, shopOptions);
    const query = toQuery({ ...shop, ...change }, shopOptions);
    const reader = { ...query.reader, readFile: () => Promise.reject(new Error('read')) };
    expect(await isUnchanged(before.fingerprint, { ...query, reader })).toBe(true);
    expect((await collectReady({ ...shop, ...change }, shopOptions)).hash).toBe(before.hash);
  });

  it('stays the same with variables that the stack does not use', async () => {
    const options = {
      ...shopOptions,
      repositoryVariables: { SHARED: 'one', OTHER: 'x' },
      variables: { OWN: 'y' },
    };
    const after = await collectReady(
      { ...shop, 'apps/shop/.env': '# tags\nTAG=1\nUNUSED=$OTHER$NONE\n' },
      options,
    );
    expect(after.hash).toBe((await collectReady(shop, shopOptions)).hash);
  });

  it.each<[string, TestFiles, TestOptions]>([
    ['a config', { 'apps/common/site.conf': 'listen 81;' }, {}],
    ['a secret', { 'apps/shop/key.txt': 'other key' }, {}],
    ['an env file', { 'apps/shop/web.env': 'MODE=test\n' }, {}],
    ['.env', { 'apps/shop/.env': 'TAG=2\n' }, {}],
    [
      'the target of a link',
      { 'apps/common/site.conf': { link: 'new.conf' }, 'apps/common/new.conf': 'new' },
      {},
    ],
    ['a variable of the repository', {}, { repositoryVariables: { SHARED: 'two' } }],
    ['a variable of the stack', {}, { variables: { TAG: '3' } }],
    ['an option', {}, { deploy: { prune: true } }],
  ])('changes with %s', async (_, files, options) => {
    const before = await collectReady(shop, shopOptions);
    const changed = [
      { ...shop, ...files },
      { ...shopOptions, ...options },
    ] as const;
    expect(await isUnchanged(before.fingerprint, toQuery(...changed))).toBe(false);
    expect((await collectReady(...changed)).hash).not.toBe(before.hash);
  });

  it('is collected again when a missing file appears', async () => {
    const files = toShopFile({ image: `bb:\${TAG:-1}` });
    const { fingerprint } = await collectReady(files);
    expect(await isUnchanged(fingerprint, toQuery({ ...files, 'apps/shop/.env': 'TAG=2' }))).toBe(false);
  });
});

describe('referenced files', () => {
  it('come from the commit, also through links and ../', async () => {
    const linked = {
      ...shop,
      'apps/shop/web.env': { link: '../../env/web.env' },
      'env/web.env': 'MODE=linked',
    };
    const { parsed, container } = await collectReady(linked, shopOptions);
    expect(container).toMatchObject({ Image: 'bb:1', Env: ['A=one', 'MODE=linked'] });
    expect([...parsed.configs, ...parsed.secrets].map(({ data }) => String(data))).toEqual([
      'listen 80;',
      'committed key',
    ]);
  });

  it.each([
    ['CRLF and a byte order mark', (text: string) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
    ['UTF-16', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ])('may be saved with %s', async (_, encode) => {
    const { container } = await collectReady(
      {
        'apps/shop/stack.yml': encode('services:\n  web:\n    image: bb:$TAG\n    env_file: web.env\n'),
        'apps/shop/.env': encode('TAG=2\n'),
        'apps/shop/web.env': '\ufeffA=1\r\nB=2\r\n',
      },
      { paths: ['./apps//other/../shop/stack.yml'] },
    );
    expect(container).toMatchObject({ Image: 'bb:2', Env: ['A=1', 'B=2'] });
  });

  it('start at the first stack file, also in later ones', async () => {
    const files = {
      ...toShopFile(),
      'live.yml': 'services: {web: {env_file: web.env}}',
      'apps/shop/web.env': 'A=1',
    };
    const { container } = await collectReady(files, { paths: ['/apps/shop/stack.yml', '.\\live.yml'] });
    expect(container.Env).toEqual(['A=1']);
  });

  const withConfig = (file: string): TestFiles => toShopFile({}, { configs: { site: { file } } });
  it.each<[string, TestFiles, string, string]>([
    ['a missing stack file', { 'other.yml': '' }, 'MISSING_FILE', 'apps/shop/stack.yml is not in the commit'],
    ['an empty stack', { 'apps/shop/stack.yml': 'services: {}' }, 'INVALID_FILE', 'has no services'],
    ['Latin-1', { 'apps/shop/stack.yml': Buffer.from('# \xe9', 'latin1') }, 'INVALID_FILE', 'is not UTF-8'],
    ['a missing file', withConfig('./a.conf'), 'MISSING_FILE', 'apps/shop/a.conf is not in the commit'],
    ['a folder', withConfig('..'), 'MISSING_FILE', 'apps is a folder'],
    [
      'an absolute path, even if the commit has it',
      { ...withConfig('/etc/hostname'), 'etc/hostname': 'x' },
      'MISSING_FILE',
      '/etc/hostname is outside the repository',
    ],
    [
      'a path above the root',
      { ...withConfig('../../../x'), x: 'x' },
      'MISSING_FILE',
      '../x is outside the repository',
    ],
    [
      'a link that leaves the repository',
      { ...withConfig('a'), 'apps/shop/a': { link: '/etc/hostname' } },
      'UNSUPPORTED_FILE',
      'apps/shop/a leads outside the repository',
    ],
    [
      'a submodule',
      { ...withConfig('lib/a'), 'apps/shop/lib': { submodule: 'a' } },
      'UNSUPPORTED_FILE',
      'needs the submodule apps/shop/lib',
    ],
    [
      'Git LFS',
      { ...withConfig('a'), 'apps/shop/a': 'version https://git-lfs.github.com/spec/v1\n' },
      'UNSUPPORTED_FILE',
      'apps/shop/a is stored in Git LFS',
    ],
    [
      'a config with SOPS',
      { ...withConfig('a'), 'apps/shop/a': encrypted },
      'ENCRYPTED_FILE',
      'apps/shop/a is encrypted',
    ],
    [
      'an env file with SOPS',
      { ...toShopFile({ env_file: '.enc.env' }), 'apps/shop/.enc.env': encrypted },
      'ENCRYPTED_FILE',
      'apps/shop/.enc.env is encrypted',
    ],
    [
      'variables with SOPS',
      { ...toShopFile({ image: 'bb:$KEY' }), 'apps/shop/.env': encrypted },
      'ENCRYPTED_FILE',
      'apps/shop/.env is encrypted',
    ],
    [
      'a stack file with SOPS',
      { 'apps/shop/stack.yml': encrypted },
      'ENCRYPTED_FILE',
      'stack.yml is encrypted',
    ],
  ])('are refused by name: %s', async (_, files, status, message) => {
    expect(await collect(files)).toMatchObject({ status, message: expect.stringContaining(message) });
  });

  it('are all named at once if they are missing', async () => {
    expect(
      await collect(toShopFile({ env_file: 'a.env' }, { secrets: { key: { file: 'key' } } })),
    ).toMatchObject({
      message: 'apps/shop/a.env is not in the commit\napps/shop/key is not in the commit',
      hint: expect.stringContaining('--local-file'),
    });
  });
});

describe('local files', () => {
  const files = {
    ...toShopFile({ env_file: '.enc.env', secrets: ['key'] }, { secrets: { key: { file: '/root/key' } } }),
    'apps/shop/.enc.env': encrypted,
  };
  const localFiles = [
    { path: 'apps/shop/.enc.env', content: toBase64('KEY=plain') },
    { path: '/root/key', content: toBase64('the secret') },
    { path: 'unused', content: toBase64('unused') },
  ];

  it('replace missing and encrypted files, and are stored without secrets and with the same hash', async () => {
    const first = await collectReady(files, { localFiles });
    expect(first.container.Env).toEqual(['KEY=plain']);
    expect(String(first.parsed.secrets[0]?.data)).toBe('the secret');
    expect(first.localFiles).toHaveLength(2);
    expect(JSON.stringify(first.localFiles)).not.toContain(toBase64('the secret'));
    const later = await collectReady(files, { localFiles: first.localFiles });
    expect(later).toMatchObject({ hash: first.hash, container: { Env: ['KEY=plain'] } });
    expect(later.parsed.secrets).toMatchObject([{ data: null, missingFile: '/root/key' }]);
  });

  it('must be given again when the encrypted file changes', async () => {
    const stored = (await collectReady(files, { localFiles })).localFiles;
    const changed = { ...files, 'apps/shop/.enc.env': encrypted.replace('KEY', 'NEW') };
    expect(await collect(changed, { localFiles: stored })).toMatchObject({
      status: 'ENCRYPTED_FILE',
      message: expect.stringContaining('has changed since its local file was given'),
    });
    await collectReady(changed, { localFiles });
  });

  it('cannot be turned into an env file, whose errors would quote them', async () => {
    const config = { path: 'site.conf', content: toBase64('password is hunter2'), kind: 'CONFIG' as const };
    const inputs = await collect(toShopFile({ env_file: 'site.conf' }), { localFiles: [config] });
    expect(inputs).toMatchObject({
      status: 'INVALID_FILE',
      message: expect.stringContaining('was not given as an env'),
    });
    expect(JSON.stringify(inputs)).not.toContain('hunter2');
  });
});

describe('a pattern', () => {
  const paths = ['apps/a/compose.yml', 'apps/a/live.yml', 'apps/b/compose.yml', 'apps/old/c/compose.yml'];
  const reader = createMemoryReader(
    Object.fromEntries(
      [...paths, 'apps/.hidden/compose.yml', 'x/x.yml', 'x/y.yml'].map((path) => [path, '']),
    ),
  );
  const listStacks = async (pattern: string, exclude: string[] = []): Promise<string[]> =>
    (await expandPattern(reader, [pattern], exclude)).map(({ stack }) => stack);

  it('names each stack by its *, and adds the later files that it has', async () => {
    expect(await expandPattern(reader, ['./apps/*/compose.yml', 'apps/*/live.yml', 'all.yml'])).toEqual([
      { stack: 'a', paths: ['apps/a/compose.yml', 'apps/a/live.yml', 'all.yml'] },
      { stack: 'b', paths: ['apps/b/compose.yml', 'all.yml'] },
    ]);
    expect(await listStacks('*/*.yml')).toEqual(['x']);
    await expect(listStacks('**/compose.yml')).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
  });

  it.each(['a', 'a*', 'apps/a', './apps/a/', 'apps/a/compose.yml', '**/a/*.yml'])(
    'leaves out %s',
    async (exclude) => {
      expect(await listStacks('apps/*/compose.yml', [exclude])).toEqual(['b']);
    },
  );
});

it('orders stacks by their shared objects, and ends in a circle', () => {
  const toStack = (name: string, needs: string[]) => ({
    name,
    creates: [{ kind: 'NETWORK' as const, name }],
    needs: needs.map((other) => ({ kind: 'NETWORK' as const, name: other })),
  });
  const stacks = [toStack('app', ['db', 'outside']), toStack('db', ['app', 'db']), toStack('last', [])];
  expect(orderStacks(stacks).map(({ name, after }) => [name, after])).toEqual([
    ['db', []],
    ['app', ['db']],
    ['last', []],
  ]);
});
