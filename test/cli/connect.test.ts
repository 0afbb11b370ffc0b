// How `skep` connects to a server: with an untrusted certificate, with options before the command, and
// without a key.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type InProcessServer, startInProcessServer } from '../support/in-process.ts';
import { type CliRunner, createCliRunner } from '../support/skep.ts';

describe('a server with a self-signed certificate', () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  let server: InProcessServer;
  let skep: CliRunner;
  let url: string;

  beforeAll(async () => {
    server = await startInProcessServer({ dir, env: { SKEP_TLS: 'self-signed' } });
    skep = createCliRunner(dir, {});
    url = server.url.replace('http:', 'https:').replace('/graphql', '');
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(dir, { recursive: true });
  });
  const trusted = { NODE_EXTRA_CA_CERTS: join(dir, 'data', 'tls-certificate.pem') };

  it('is not trusted at first: the hint names the certificate and what to set', async () => {
    expect(
      await skep('context create real', { input: server.adminKey, env: { SKEP_SERVER: url } }),
    ).toMatchObject({
      code: 2,
    });
    expect(await skep(`context create real --server ${url}`, { input: server.adminKey })).toMatchObject({
      code: 0,
      err: expect.stringMatching(
        /^Warning: Context real is saved, but does not work yet.*tls-certificate.pem/s,
      ),
    });
    const refused = await skep('key ls');
    expect(refused).toMatchObject({ code: 6, err: expect.stringContaining('tls-certificate.pem') });
    expect(refused.err).toContain('export NODE_EXTRA_CA_CERTS=');
    expect(await skep('key ls', { env: trusted })).toMatchObject({ code: 0, err: '' });
  });

  it('refuses a mistyped key: the context is saved, and the printed command replaces it', async () => {
    const options = `--server ${url} --pin ${trusted.NODE_EXTRA_CA_CERTS} --cluster shop`;
    const { code, err } = await skep(`context create typo ${options}`, { input: `${server.adminKey}x` });
    expect(code).toBe(0);
    expect(err).toMatch(/^Error: The server refused the key.*^Code: UNAUTHENTICATED$/ms);
    const command = /valid key: skep (.*)/.exec(err)?.[1] ?? '';
    expect(command).toBe(`context create typo --replace ${options}`);
    expect(await skep(command, { input: server.adminKey })).toMatchObject({ code: 0, err: '' });
    await skep('context rm typo');
  });

  it('host add expands a preset, and without one says what the hosts will refuse', async () => {
    const bare = await skep('host add', { env: trusted });
    expect(bare.out).not.toContain('SKEP_ALLOW');
    expect(bare.err).toMatch(
      /will refuse moves of volumes, shells.*bind mounts.*\n.*--allow volumes.*\n.*--allow full.*root/,
    );
    const full = await skep('host add --allow FULL', { env: trusted });
    expect(full.out).toContain('| SKEP_ALLOW=default,services:engine,exec,update SKEP_ENROL=');
    expect(full.err).not.toContain('will refuse');
    expect((await skep('host add --allow restricted,exec', { env: trusted })).out).toContain(
      '| SKEP_ALLOW=default,services SKEP_ALLOW_ADD=exec SKEP_ENROL=',
    );
    expect((await skep('host add --allow full,read-only', { env: trusted })).err).toContain('only one of');
  });

  it('that listens only locally: the install command warns about it, and an empty list shows what to do', async () => {
    expect((await skep('host add', { env: trusted })).err).toContain('SKEP_HOST=0.0.0.0');
    expect((await skep('host ls', { env: trusted })).err).toBe('Hint: Add a host: skep host add\n');
    expect((await skep('cluster adopt', { env: trusted })).err).toContain('There is no cluster');
    expect((await skep('op undo', { env: trusted })).err).toContain('skep op undo --help');
  });

  it('a new key can have all permissions of the first one', async () => {
    const { out } = await skep('key create me --role admin --permission all', { env: trusted });
    const asMe = { env: trusted, input: out };
    expect(await skep('key create two --permission cluster:force --key-file -', asMe)).toMatchObject({
      code: 0,
    });
  });

  it('can have several addresses, which are tried in turn', async () => {
    const servers = `https://127.0.0.1:1,${url}`;
    expect(
      (await skep(`key ls --server ${servers} --key-file -`, { input: server.adminKey, env: trusted })).code,
    ).toBe(0);
    expect(await skep('key ls --server https://127.0.0.1:1,', { input: server.adminKey })).toMatchObject({
      code: 2,
      err: expect.stringContaining('not a valid server URL'),
    });
  });

  it('is selected by options before or after the command', async () => {
    await skep('context create other --use --server http://127.0.0.1:1', { input: 'none' });
    expect((await skep('key ls', { env: trusted })).code).toBe(6);
    for (const line of ['--context real key ls', '--context=real key ls', 'key ls --context real'])
      expect([line, (await skep(line, { env: trusted })).code]).toEqual([line, 0]);
    expect((await skep('--context other key ls --context real', { env: trusted })).code).toBe(0);
    expect((await skep('--context real context show')).out).toContain(url);
  });

  it('skep version needs no key', async () => {
    const { code, out, err } = await skep('version', { env: { XDG_CONFIG_HOME: join(dir, 'empty') } });
    expect([code, out]).toEqual([0, expect.stringMatching(/^skep \d/)]);
    expect(err).toContain('no API key is set');
  });
});
