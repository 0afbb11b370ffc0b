// `--with-registry-auth` sends the logins from docker's configuration for the registries of the images, in
// the engine's format.
import { chmodSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readRegistryCredentials } from '../../cli/registry-auth.ts';

const login = (text: string) => ({ auth: Buffer.from(text).toString('base64') });

const read = (config: object | string, images: string[], env: NodeJS.ProcessEnv = {}) => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-docker-'));
  writeFileSync(join(folder, 'config.json'), typeof config === 'string' ? config : JSON.stringify(config));
  const warnings: string[] = [];
  const found = readRegistryCredentials(images, { DOCKER_CONFIG: folder, ...env }, (line) =>
    warnings.push(line),
  );
  // Go's URL encoding wants the end filled up.
  expect(found.every(({ auth }) => auth.length % 4 === 0)).toBe(true);
  const logins = found.map(({ registry, auth }) => [
    registry,
    JSON.parse(Buffer.from(auth, 'base64url').toString()),
  ]);
  return { logins: Object.fromEntries(logins), warnings };
};

it('uses the logins of the images’ registries, and no others', () => {
  const auths = {
    'https://Registry.test:5000/v2/': login('op:pass:word'),
    'other.test': login('a:b'),
    'https://index.docker.io/v1/': login('hub:x'),
    'token.test': { identitytoken: 'token' },
  };
  const images = [
    'registry.test:5000/app:1',
    'registry.test:5000/db',
    'nginx',
    'token.test/x',
    'nologin.test/x',
  ];
  const { logins, warnings } = read({ auths }, images);
  expect(logins).toEqual({
    'registry.test:5000': { username: 'op', password: 'pass:word', serveraddress: 'registry.test:5000' },
    'docker.io': { username: 'hub', password: 'x', serveraddress: 'https://index.docker.io/v1/' },
    'token.test': { identitytoken: 'token', serveraddress: 'token.test' },
  });
  expect(warnings).toEqual([expect.stringContaining('docker login nologin.test')]);
});

it('runs the same credential helpers as docker', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-helper-'));
  const script = `#!/bin/sh
read -r server
case "$server" in
  broken.test) echo 'token has expired'; exit 1;;
  none.test) echo 'credentials not found in native keychain'; exit 1;;
  *) printf '{"Username":"%s","Secret":"of %s"}' "$(basename "$0")" "$server";;
esac
`;
  for (const name of ['own', 'all']) {
    writeFileSync(join(folder, `docker-credential-${name}`), script);
    chmodSync(join(folder, `docker-credential-${name}`), 0o755);
  }
  const path = process.env.PATH;
  // Not the caller's PATH: a directory in it that this user may not read turns ENOENT into EACCES.
  process.env.PATH = `${folder}:/usr/bin:/bin`;
  try {
    const config = { credsStore: 'all', credHelpers: { 'own.test': 'own' }, auths: { 'none.test': {} } };
    const { logins } = read(config, ['own.test/a', 'nginx', 'none.test/a']);
    expect(logins).toMatchObject({
      'own.test': { username: 'docker-credential-own', password: 'of own.test' },
      'docker.io': { username: 'docker-credential-all', password: 'of https://index.docker.io/v1/' },
    });
    expect(logins).not.toHaveProperty('none.test');
    expect(() => read(config, ['broken.test/a'])).toThrow(/token has expired/);
    expect(() => read({ credsStore: 'gone' }, ['nginx'])).toThrow(/docker-credential-gone \(ENOENT\)/);
  } finally {
    process.env.PATH = path;
  }
});

it('prefers DOCKER_AUTH_CONFIG, and names a file that it cannot read', () => {
  const env = { DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { 'ci.test': login('job:token') } }) };
  const config = { auths: { 'ci.test': login('old:old') } };
  expect(read(config, ['ci.test/a'], env).logins).toMatchObject({ 'ci.test': { username: 'job' } });
  expect(() => read('{"auths":', ['ci.test/a'])).toThrow(/config\.json is not valid JSON/);
});
