// The rules for URLs, addresses and refs of repositories. Nothing here opens a connection.
import { expect, it } from 'vitest';
import { repositoryUrlSchema } from '../../../../../server/features/deploy/git/repository/input.ts';
import { checkAddresses } from '../../../../../server/features/deploy/git/repository/remote.ts';
import {
  isValidRef,
  parseRepositoryUrl,
  toFullRef,
} from '../../../../../server/features/deploy/git/repository/url.ts';

it.each([
  [
    ' HTTPS://Git.Example.org/Team/infra.git\n',
    'https://git.example.org/Team/infra.git',
    'git.example.org',
    443,
  ],
  ['https://10.0.0.5:3000/infra', 'https://10.0.0.5:3000/infra', '10.0.0.5', 3000],
  ['http://localhost:3000/infra.git', 'http://localhost:3000/infra.git', 'localhost', 3000],
  ['git@example.org:team/infra.git', 'git@example.org:team/infra.git', 'example.org', 22],
  ['git@example.org:/srv/infra.git', 'git@example.org:/srv/infra.git', 'example.org', 22],
  ['ssh://git@[fd00::1]:2222/infra.git', 'ssh://git@[fd00::1]:2222/infra.git', 'fd00::1', 2222],
])('accepts %j', (text, href, host, port) => {
  expect(parseRepositoryUrl(text)).toMatchObject({ href, host, port });
});

it.each([
  ['file:///srv/infra.git', 'not an HTTPS or SSH URL'],
  ['file:/srv/infra.git', 'not an HTTPS or SSH URL'],
  ['/srv/infra.git', 'not an HTTPS or SSH URL'],
  ['ext::true', 'not an HTTPS or SSH URL'],
  ['git://example.org/infra.git', 'not an HTTPS or SSH URL'],
  ['--upload-pack=true', 'not an HTTPS or SSH URL'],
  ['https://example.org/a\nb', 'not an HTTPS or SSH URL'],
  ['https://example.org\\@example.com/a', 'not an HTTPS or SSH URL'],
  ['ssh://-v/infra.git', 'no valid host'],
  ['-v:infra.git', 'no valid host'],
  ['-v@example.org:infra.git', 'invalid user name'],
  ['git@example.org:-v', 'path of the repository'],
  ['https://example.org', 'path of the repository'],
  ['https://example.org/infra.git?token=s3cret', 'path of the repository'],
  ['https://ci:s3cret@example.org/infra.git', 'user name or token'],
  ['https://s3cret@example.org/infra.git', 'user name or token'],
  ['ssh://git:s3cret@example.org/infra.git', 'user name or token'],
  ['http://example.org/infra.git', 'plain HTTP'],
  ['https://169.254.1.1/infra.git', 'link-local'],
  ['https://[::ffff:169.254.1.1]/infra.git', 'link-local'],
  ['https://[fe80::1]/infra.git', 'link-local'],
  ['git@0xa9fe0101:infra.git', 'link-local'],
])('refuses %j', (text, reason) => {
  expect(() => parseRepositoryUrl(text)).toThrow(reason);
  expect(() => parseRepositoryUrl(text)).not.toThrow('s3cret');
});

it('refuses a name with a link-local address, and allows private addresses', () => {
  expect(() => checkAddresses('git.test', ['10.0.0.5', '169.254.1.1'])).toThrow('link-local');
  expect(() => checkAddresses('git.test', ['10.0.0.5', '192.168.1.2', 'fd00::1'])).not.toThrow();
});

it('accepts only refs that git cannot read as an option, a pattern or a refspec', () => {
  const valid = ['main', 'release/1.0', 'refs/pull/7/head', 'größe'];
  const invalid = ['', '-v', '+main', 'a:b', 'refs/*', 'a b', 'a..b', 'a~1', 'a@{1}', 'a/', 'a.lock', '.a'];
  expect([...valid, ...invalid].filter(isValidRef)).toEqual(valid);
  expect([null, 'main', 'refs/tags/v1'].map(toFullRef)).toEqual(['HEAD', 'refs/heads/main', 'refs/tags/v1']);
});

it('words the problem of an input without a subject, because its path is the subject', () => {
  expect(repositoryUrlSchema.safeParse('http://example.org/infra.git').error?.issues[0]?.message).toBe(
    'uses plain HTTP, which is allowed only for this machine; use HTTPS or SSH',
  );
});
