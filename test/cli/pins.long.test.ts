// `skep` with certificate pins and proxies, over HTTP and WebSockets. TLS ends in front of a plain server, where the test
// can change the certificate and count what arrives.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { getContextsPath, readContexts } from '../../cli/contexts.ts';
import { reservePort } from '../../lab/processes.ts';
import { computePin } from '../../shared/certificate-pin.ts';
import { startConnectProxy } from '../support/connect-proxy.ts';
import { engines } from '../support/engines.ts';
import { extractReleaseProgram, releases } from '../support/releases.ts';
import { type CliRunner, createCliRunner } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

let system: System;

/** As servers up to 0.1.0 made it: all have the same subject. */
const createCertificate = (name: string) => {
  const [file, keyFile] = [join(system.dir, `${name}.pem`), join(system.dir, `${name}.key`)];
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -config /dev/null'.split(' ');
  const extensions = [
    'basicConstraints=CA:false',
    'keyUsage=digitalSignature',
    'subjectAltName=IP:127.0.0.1',
  ];
  execFileSync(
    'openssl',
    [
      ...request,
      '-subj',
      '/CN=Skep server',
      '-out',
      file,
      '-keyout',
      keyFile,
      ...extensions.flatMap((each) => ['-addext', each]),
    ],
    { stdio: 'pipe' },
  );
  const cert = readFileSync(file, 'utf8');
  return { file, cert, key: readFileSync(keyFile, 'utf8'), pin: computePin(cert) };
};
type Certificate = ReturnType<typeof createCertificate>;
let first: Certificate;
let second: Certificate;

const startFront = async ({ cert, key }: Certificate) => {
  const sockets = new Set<Socket>();
  let received = '';
  let isSwapped = false;
  let onRequest = (_: string): void => undefined;
  const server = createServer({ cert, key }, (client) => {
    const target = connect(Number(new URL(system.server.url).port), '127.0.0.1');
    for (const socket of [client, target]) sockets.add(socket.on('error', () => undefined));
    client.on('data', (data) => {
      received += data;
      onRequest(String(data));
    });
    client.pipe(target);
    // After a swap, the client must not go on with the connection that it has already verified.
    target.on('data', (data) => {
      const response = data.toString('latin1');
      client.write(
        isSwapped ? response.replace('Connection: keep-alive', 'Connection: close') : response,
        'latin1',
      );
    });
    target.on('end', () => client.end());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const { port } = server.address() as AddressInfo;
  return {
    port,
    url: `https://127.0.0.1:${port}`,
    received: () => received,
    /** New connections get this certificate once a request has arrived. */
    swapAfterRequest: (next: Certificate): void => {
      isSwapped = true;
      onRequest = () => server.setSecureContext({ cert: next.cert, key: next.key });
    },
  };
};

const createContext = async (options: string, env: NodeJS.ProcessEnv = {}): Promise<CliRunner> => {
  const skep = createCliRunner(system.dir, env);
  expect(await skep(`context create main ${options}`, { input: system.server.adminKey })).toMatchObject({
    code: 0,
  });
  return skep;
};

/** Only the server knows that the service is missing, so these answers prove that each kind of connection works. */
const expectAllTransports = async (skep: CliRunner): Promise<void> => {
  const watch = await skep(`watch hosts --count 1 --after ${cursor}`);
  expect(watch).toMatchObject({
    code: 0,
    out: expect.stringContaining(system.members[0]?.host.hostname ?? '?'),
  });
  expect((await skep('exec nosuch.1 sh')).err).toMatch(/^Code: NOT_FOUND/m);
};
let cursor: string;

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 1 });
  cursor = (await system.graphql('{ eventCursor }')).eventCursor;
  await system.formSwarm();
  first = createCertificate('first');
  second = createCertificate('second');
});
afterAll(() => system?.stop());

describe('a context with a pin', () => {
  it('works for requests, subscriptions and shells, also when the first address is down', async () => {
    const front = await startFront(first);
    const down = `https://127.0.0.1:${await reservePort()}`;
    const skep = await createContext(`--server ${down},${front.url} --pin ${first.pin}`);
    await expectAllTransports(skep);
    expect((await skep('context show')).out).toContain(first.pin);
  });

  it('sends nothing to a server with another key, even if a CA is trusted for it', async () => {
    const front = await startFront(second);
    const skep = await createContext(`--server ${front.url} --pin ${first.pin}`, {
      NODE_EXTRA_CA_CERTS: second.file,
    });
    expect(await skep('host ls')).toMatchObject({
      code: 6,
      err: expect.stringContaining(`PIN_MISMATCH: its certificate has the fingerprint ${second.pin}`),
    });
    expect(front.received()).toBe('');
    expect(await skep('context update main --pin none')).toMatchObject({ code: 0, err: '' });
  });

  it('checks the pin again for each WebSocket', async () => {
    const [forShell, forWatch] = [await startFront(first), await startFront(first)];
    const env = { SKEP_KEY: system.server.adminKey, SKEP_SERVER_PIN: first.pin };
    for (const front of [forShell, forWatch]) front.swapAfterRequest(second);
    const skep = createCliRunner(system.dir, env);
    const shell = await skep(`exec --server ${forShell.url} nosuch.1 sh`);
    expect(shell).toMatchObject({ code: 6, err: expect.stringContaining(second.pin) });
    const watch = skep.start(`watch hosts --server ${forWatch.url} --cluster test`);
    onTestFinished(() => void watch.kill());
    let stderr = '';
    watch.stderr?.on('data', (text) => {
      stderr += text;
    });
    await until(() => stderr.includes('PIN_MISMATCH'), 'the watch reports the other certificate');
    for (const front of [forShell, forWatch]) {
      expect(front.received()).toContain('POST /graphql');
      expect(front.received()).not.toMatch(/upgrade/i);
    }
  });

  it('skips an untrusted server with a warning, and takes several pins as certificate files', async () => {
    const [one, two] = [await startFront(first), await startFront(second)];
    const skep = await createContext(`--server ${one.url},${two.url} --pin ${second.file}`);
    expect(await skep('host ls')).toMatchObject({
      code: 0,
      err: expect.stringContaining(`Not using 127.0.0.1:${one.port}`),
    });
    expect(one.received()).toBe('');
    await skep(`context update main --pin ${first.file} --pin ${second.file}`);
    for (const { url } of [one, two])
      expect(await skep(`context update main --server ${url}`)).toMatchObject({ code: 0, err: '' });
  });

  it.each(releases)('is used by skep %s, which keeps the pin when it rewrites the file', async (release) => {
    const front = await startFront(first);
    const skep = await createContext(`--server ${front.url} --pin ${first.pin}`);
    const env = { ...skep.env, NODE_EXTRA_CA_CERTS: first.file };
    const older = createCliRunner(system.dir, env, extractReleaseProgram(release, 'skep.cjs', system.dir));
    for (const command of ['host ls', 'context use main'])
      expect(await older(command)).toMatchObject({ code: 0 });
    expect(await skep('host ls')).toMatchObject({ code: 0, err: '' });
  });

  it('refuses a pin that is cut off, a missing file, and plain HTTP', async () => {
    const skep = createCliRunner(system.dir, {});
    for (const [options, message] of [
      [`https://127.0.0.1:1 --pin ${first.pin.slice(0, -5)}`, 'is not a complete fingerprint'],
      ['https://127.0.0.1:1 --pin nosuch.pem', 'neither a fingerprint nor a readable certificate file'],
      [`${system.server.url} --pin ${first.pin}`, 'has no TLS'],
    ] as const)
      expect(await skep(`context create main --server ${options}`)).toMatchObject({
        code: 2,
        err: expect.stringContaining(message),
      });
  });
});

describe('without a pin', () => {
  it('trusts each of two certificates with the same subject in NODE_EXTRA_CA_CERTS, but only for their names', async () => {
    const both = join(system.dir, 'both.pem');
    writeFileSync(both, first.cert + second.cert);
    const skep = createCliRunner(system.dir, { SKEP_KEY: system.server.adminKey, NODE_EXTRA_CA_CERTS: both });
    for (const certificate of [first, second]) {
      const { url, port } = await startFront(certificate);
      expect(await skep(`host ls --server ${url}`)).toMatchObject({ code: 0, err: '' });
      expect((await skep(`host ls --server https://localhost:${port}`)).err).toContain('ALTNAME_INVALID');
    }
    const stranger = await startFront(createCertificate('stranger'));
    expect((await skep(`host ls --server ${stranger.url}`)).code).toBe(6);
    expect(stranger.received()).toBe('');
  });

  it('names the URL of the API when a sub-path is not a Skep server', async () => {
    const skep = createCliRunner(system.dir, { SKEP_KEY: system.server.adminKey });
    const subPath = new URL('/skep/', system.server.url).href;
    expect((await skep(`host ls --server ${subPath}`)).err).toContain(
      `use the URL of its API: ${subPath}graphql`,
    );
  });

  it('does not check the mode of the contexts file on Windows', async () => {
    const { env } = await createContext(`--server ${system.server.url}`);
    chmodSync(getContextsPath(env), 0o666);
    expect(readContexts(env, 'win32').current).toBe('main');
    expect(() => readContexts(env, 'linux')).toThrow('other users can read it');
  });
});

it('reaches a server through HTTPS_PROXY, and checks the pin inside the tunnel', async () => {
  const proxy = await startConnectProxy();
  onTestFinished(proxy.close);
  const [front, other, port] = [await startFront(first), await startFront(second), await reservePort()];
  proxy.route(port, front.port);
  const skep = await createContext(`--server https://127.0.0.1:${port} --pin ${first.pin}`, proxy.env);
  await expectAllTransports(skep);

  proxy.route(port, other.port);
  expect((await skep('host ls')).err).toContain('PIN_MISMATCH');
  expect(other.received()).toBe('');
  const { err } = await skep('host ls', { env: { HTTPS_PROXY: `user:wrong@127.0.0.1:${proxy.port}` } });
  expect(err).toContain('refused the tunnel with HTTP status 407');
  expect(err).not.toContain('wrong');
});
