// What becomes of the relative bind mounts of a followed stack.
import { describe, expect, it } from 'vitest';
import { isUnchanged } from '../../../../../server/features/deploy/git/inputs/collect-inputs.ts';
import {
  collect,
  collectReady,
  type TestFiles,
  toQuery,
  toShopFile,
} from '../../../../support/git/collect.ts';

const withMounts = (...volumes: string[]): TestFiles => ({
  ...toShopFile({ volumes }),
  'apps/shop/conf/site.conf': 'listen 80;',
  'apps/shop/conf/bin/start $1.sh': '#!/bin/sh\n',
  'apps/shop/data/.gitkeep': '',
  'apps/motd': 'hello',
});
const listSources = ({ Mounts = [] }: { Mounts?: { Source: string }[] }): string[] =>
  Mounts.map(({ Source }) => Source);

describe('a relative bind mount', () => {
  it.each(['./conf', '../motd', '$PWD/conf', '.'])('of %s is refused, with both remedies', async (source) => {
    expect(await collect(withMounts(`${source}:/mnt`))).toMatchObject({
      status: 'RELATIVE_MOUNT',
      message: expect.stringMatching(
        /^apps\/shop\/stack.yml:5: services.web.volumes: .* is a relative bind mount/,
      ),
      hint: expect.stringMatching(/--mounts-as-configs.*--host-folder/),
    });
  });

  it('starts in the host folder, while referenced files still come from the commit', async () => {
    const files = {
      ...withMounts(),
      ...toShopFile(
        { volumes: ['./data:/a', '../logs:/b', '$PWD/c:/c'] },
        { configs: { motd: { file: '../motd' } } },
      ),
    };
    const { container, parsed } = await collectReady(files, { hostFolder: '/srv/shop' });
    expect(listSources(container)).toEqual(['/srv/shop/data', '/srv/logs', '/srv/shop/c']);
    expect(String(parsed.configs[0]?.data)).toBe('hello');
  });

  it('needs HOME for ~, and PWD outside paths', async () => {
    const files = toShopFile({ volumes: ['~/data:/a'], environment: { HERE: '$PWD' } });
    expect(await collect(files)).toMatchObject({ missingVariables: ['HOME', 'PWD'] });
    const { container } = await collectReady(files, { variables: { HOME: '/home/me', PWD: '/srv' } });
    expect(listSources(container)).toEqual(['/home/me/data']);
    const inHome = { variables: { HOME: '/home/me' }, hostFolder: '/home/me', mountsAsConfigs: true };
    expect(listSources((await collectReady(files, inHome)).container)).toEqual(['/home/me/data']);
  });
});

describe('with mountsAsConfigs', () => {
  const options = { mountsAsConfigs: true };

  it('each committed file becomes a config, and no path of the repository reaches a spec', async () => {
    const files = withMounts('./conf/:/etc/app:ro', '../motd:/etc/motd', '/etc/localtime:/etc/localtime:ro');
    const { container, parsed } = await collectReady(files, options);
    const data = new Map(parsed.configs.map((config) => [config.name, String(config.data)]));
    expect(
      container.Configs.map(({ File, ConfigName }: any) => [File.Name, File.Mode, data.get(ConfigName)]),
    ).toEqual([
      ['/etc/motd', 0o444, 'hello'],
      ['/etc/app/site.conf', 0o444, 'listen 80;'],
      ['/etc/app/bin/start $1.sh', 0o555, '#!/bin/sh\n'],
    ]);
    expect(listSources(container)).toEqual(['/etc/localtime']);
    expect(JSON.stringify(parsed.services.map(({ spec }) => spec))).not.toMatch(/repository|apps\/shop/);
  });

  it('works for version 3.0, which has no configs', async () => {
    const file = 'version: "3.0"\nservices: {web: {image: bb, volumes: ["../motd:/etc/motd"]}}';
    const { container } = await collectReady({ ...withMounts(), 'apps/shop/stack.yml': file }, options);
    expect(container.Configs).toHaveLength(1);
  });

  it('a new file in the folder is a change, and the other configs keep their names', async () => {
    const files = withMounts('./conf:/etc/app');
    const changed = { ...files, 'apps/shop/conf/new.conf': 'new' };
    const [before, after] = [await collectReady(files, options), await collectReady(changed, options)];
    expect(await isUnchanged(before.fingerprint, toQuery(changed, options))).toBe(false);
    expect(after.hash).not.toBe(before.hash);
    expect(after.container.Configs).toEqual(expect.arrayContaining(before.container.Configs));
  });

  it('a data folder still needs the host folder', async () => {
    const files = withMounts('./data:/data', './conf:/etc/app');
    expect(await collect(files, options)).toMatchObject({
      status: 'RELATIVE_MOUNT',
      message: expect.stringContaining('the commit has no files in ./data'),
    });
    const { container } = await collectReady(files, { ...options, hostFolder: '/srv/shop' });
    expect([listSources(container), container.Configs.length]).toEqual([['/srv/shop/data'], 2]);
  });

  it.each<[string, TestFiles, RegExp]>([
    ['an empty file', { 'apps/shop/conf/empty': '' }, /apps\/shop\/conf\/empty is empty/],
    ['a large file', { 'apps/shop/conf/large': 'x'.repeat(1_024_000) }, /conf\/large has 1024000 bytes/],
    ['a link to the outside', { 'apps/shop/conf/up': { link: '/etc' } }, /conf\/up leads outside/],
    [
      'too many files',
      Object.fromEntries(Array.from({ length: 199 }, (_, index) => [`apps/shop/conf/${index}`, 'x'])),
      /has 201 files; at most 200/,
    ],
  ])('refuses %s by name', async (_, added, message) => {
    expect(await collect({ ...withMounts('./conf:/etc/app'), ...added }, options)).toMatchObject({
      message: expect.stringMatching(message),
    });
  });
});
