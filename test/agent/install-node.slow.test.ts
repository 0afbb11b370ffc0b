// The install command downloads Node.js for the host's platform. The tests use a local mock of nodejs.org, whose archives
// contain shell scripts instead of ARM binaries.
import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { readConfig } from '../../server/config/config.ts';
import { createCertificate } from '../support/certificate.ts';
import { type SecureApp, startSecureApp } from '../support/secure-app.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-node-'));
const tools = join(folder, 'tools');
const caFile = join(folder, 'ca.pem');
/** The files of the stand-in, by host and path. */
const files = new Map<string, Buffer | string>();
const requested: string[] = [];
let releases: Server;
let server: SecureApp;

const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
const findProgram = (name: string): string => execFileSync('which', [name], { encoding: 'utf8' }).trim();
const writeScript = (path: string, code: string): void => {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `#!/bin/sh\n${code}\n`, { mode: 0o755 });
};
const actAsNode = (version: string, name: string): string =>
  `if [ "$1" = --version ]; then echo ${version}; else echo "${name} runs the agent"; fi`;

/** Publishes a release as the newest of its major version. @returns its checksum file */
const publish = (
  version: string,
  platforms: readonly string[],
  { site = 'nodejs.org/dist', code }: { site?: string; code?: string } = {},
): string => {
  const checksums = platforms.map((platform) => {
    const name = `node-${version}-linux-${platform}`;
    writeScript(join(folder, name, 'bin/node'), code ?? actAsNode(version, name));
    const archive = execFileSync('tar', ['-C', folder, '-czf', '-', name]);
    files.set(`${site}/${version}/${name}.tar.gz`, archive);
    return `${'0'.repeat(64)}  ${name}.tar.xz\n${sha256(archive)}  ${name}.tar.gz\n`;
  });
  files.set(`${site}/latest-${version.split('.')[0]}.x/SHASUMS256.txt`, checksums.join(''));
  return checksums.join('');
};

/** A host without Node.js. Its `bin` comes first in the PATH. */
const createHost = ({ machine, bits = 64, libc = 'ldd (GNU libc) 2.36' }: HostOptions) => {
  const root = mkdtempSync(join(folder, 'host-'));
  const bin = join(root, 'bin');
  for (const [name, output] of Object.entries({ uname: machine, getconf: bits, ldd: libc }))
    writeScript(join(bin, name), `echo '${output}'`);
  const env = {
    PATH: `${bin}:${tools}`,
    CURL_CA_BUNDLE: caFile,
    SKEP_RUN: 'foreground',
    SKEP_AGENT_STATE: join(root, 'state'),
    SKEP_AGENT_SETTINGS: join(root, 'agent.env'),
    SKEP_AGENT_DOCKER_SOCKET: join(root, 'docker.sock'),
  };
  const run = (line: string): Promise<{ code: unknown; output: string }> =>
    new Promise((resolve) => {
      execFile('/bin/sh', ['-c', `{ ${line}; } 2>&1`], { env }, (error, output) =>
        resolve({ code: error?.code ?? 0, output }),
      );
    });
  return { bin, programs: join(root, 'state/bin'), run };
};
type HostOptions = { machine: string; bits?: number; libc?: string };

const createLine = async (from = server): Promise<string> =>
  (await from.graphql('mutation { createEnrolment(input: {}) { installCommand } }')).createEnrolment
    .installCommand;

/** A platform whose hosts cannot use the Node.js of this machine. */
const [foreignMachine, foreignPlatform] = process.arch === 'arm64' ? ['x86_64', 'x64'] : ['aarch64', 'arm64'];

beforeAll(async () => {
  const pem = await createCertificate(1, 1, ['nodejs.org', 'mirror.example']);
  writeFileSync(caFile, pem);
  releases = createServer({ key: pem, cert: pem }, (request, response) => {
    const path = `${request.headers.host}${request.url}`;
    requested.push(path);
    response.writeHead(files.has(path) ? 200 : 404).end(files.get(path));
  });
  await once(releases.listen(0, '127.0.0.1'), 'listening');
  const { port } = releases.address() as AddressInfo;
  // This is the hosts' only curl. It connects to the stand-in for every address but that of Skep.
  writeScript(
    join(tools, 'curl'),
    `exec ${findProgram('curl')} --connect-to 127.0.0.1::127.0.0.1: --connect-to ::127.0.0.1:${port} "$@"`,
  );
  const names =
    'cat chmod cut dirname grep gzip head mkdir mv printenv readlink rm sed sh sha256sum sync tail tar tr';
  for (const name of names.split(' ')) symlinkSync(findProgram(name), join(tools, name));
  server = await startSecureApp(folder);
});
beforeEach(() => {
  files.clear();
  requested.length = 0;
});
afterAll(async () => {
  await server?.app.close();
  releases?.close();
  rmSync(folder, { recursive: true });
});

it.each([
  [foreignMachine, 64, `node-v24.1.0-linux-${foreignPlatform}`],
  ['armv7l', 32, 'node-v22.3.0-linux-armv7l'],
  ['aarch64', 32, 'node-v22.3.0-linux-armv7l'],
  ['armv8l', 32, 'node-v22.3.0-linux-armv7l'],
])('a %s kernel with %i-bit programs gets %s', async (machine, bits, name) => {
  publish('v24.1.0', ['arm64', 'x64']);
  publish('v22.3.0', ['arm64', 'armv7l', 'x64']);
  const host = createHost({ machine, bits });
  expect(await host.run(await createLine())).toEqual({
    code: 0,
    output: expect.stringContaining(`${name} runs the agent`),
  });
  expect(readdirSync(host.programs).sort()).toEqual(['agent.cjs', 'node']);
});

it('installs no archive that differs from its checksum, and trusts no unknown certificate', async () => {
  publish('v22.3.0', ['armv7l']);
  files.set('nodejs.org/dist/v22.3.0/node-v22.3.0-linux-armv7l.tar.gz', 'something else');
  const host = createHost({ machine: 'armv7l', bits: 32 });
  const line = await createLine();
  expect(await host.run(line)).toEqual({
    code: 1,
    output: expect.stringContaining('does not match its checksum'),
  });
  expect(readdirSync(host.programs)).toEqual([]);

  publish('v22.3.0', ['armv7l']);
  expect(await host.run(`unset CURL_CA_BUNDLE; ${line}`)).toEqual({
    code: 1,
    output: expect.stringMatching(/certificate.*Could not download.*SKEP_NODE_MIRROR/s),
  });
});

it('updates a downloaded Node.js, and keeps it if the update is missing or does not run', async () => {
  const host = createHost({ machine: 'armv7l', bits: 32 });
  const line = await createLine();
  publish('v22.3.0', ['armv7l']);
  await host.run(line);
  expect((await host.run(line)).output).toBe('node-v22.3.0-linux-armv7l runs the agent\n');
  publish('v22.4.0', ['armv7l']);
  expect((await host.run(line)).output).toContain('node-v22.4.0-linux-armv7l runs the agent');

  const kept = { code: 0, output: expect.stringMatching(/keeps v22.4.0.*v22.4.0-linux-armv7l runs/s) };
  publish('v22.5.0', ['armv7l'], { code: 'exit 1' });
  expect(await host.run(line)).toEqual(kept);
  files.clear();
  expect(await host.run(line)).toEqual(kept);
});

it('replaces a downloaded Node.js when the server has another', async () => {
  const host = createHost({ machine: execFileSync('uname', ['-m'], { encoding: 'utf8' }).trim() });
  writeScript(join(host.programs, 'node'), actAsNode('v20.19.0', 'old'));
  // Without a secret, the line ends before it starts the agent.
  const line = (await createLine()).replace(/SKEP_ENROL=\S+/, '');
  expect((await host.run(line)).output).toContain('downloading Node.js');
  expect(sha256(readFileSync(join(host.programs, 'node')))).toBe(sha256(readFileSync(process.execPath)));
  expect((await host.run(line)).output).not.toContain('downloading');
  expect(requested).toEqual([]);
});

it('says why each Node.js was refused, with the error of the loader', async () => {
  const error = 'error while loading shared libraries: libatomic.so.1: cannot open shared object file';
  publish('v22.3.0', ['armv7l'], { code: `echo '${error}' >&2; exit 127` });
  const host = createHost({ machine: 'armv7l', bits: 32 });
  writeScript(join(host.bin, 'node'), actAsNode('v24.1.0', 'nvm'));
  const { code, output } = await host.run(await createLine());
  expect(code).toBe(1);
  expect(output).toContain(`${host.bin}/node is not below /usr`);
  expect(output).toContain(`Node.js v22.3.0 for linux-armv7l does not run on this host: ${error}`);
  expect(output).toContain('apt-get install libatomic1');
});

it.each([
  [
    { machine: 'aarch64', libc: 'musl libc (aarch64)' },
    /no official build for linux-arm64-musl.*apk add nodejs/s,
  ],
  [{ machine: 'armv6l', bits: 32 }, /no official build for linux-armv6l.*from a package/s],
  [{ machine: 'x86_64', bits: 32 }, /no official build for linux-x86.*from a package/s],
])('downloads nothing for %j, and names a way out', async (options, message) => {
  const { code, output } = await createHost(options).run(await createLine());
  expect({ code, output }).toEqual({ code: 1, output: expect.stringMatching(message) });
  expect(output).not.toContain('downloading');
  expect(requested).toEqual([]);
});

it('downloads the build for Alpine on x64', async () => {
  publish('v24.20.0', ['x64', 'x64-musl']);
  const host = createHost({ machine: 'x86_64', libc: 'musl libc (x86_64)' });
  expect((await host.run(await createLine())).output).toContain(
    'node-v24.20.0-linux-x64-musl runs the agent',
  );
});

it('refuses a Node.js that is newer than 20.19 but lacks one of its functions', async () => {
  publish('v22.2.0', ['armv7l']);
  const { code, output } = await createHost({ machine: 'armv7l', bits: 32 }).run(await createLine());
  expect({ code, output }).toEqual({ code: 1, output: expect.stringContaining('is too old: v22.2.0') });
});

it('takes archives from a mirror, and their checksums only from the operator', async () => {
  const site = 'mirror.example/node';
  const dir = mkdtempSync(join(folder, 'mirrored-'));
  const checksums = join(dir, 'SHASUMS256.txt');
  writeFileSync(checksums, publish('v22.3.0', ['armv7l'], { site }).replaceAll('\n', '\r\n'));
  const settings = { SKEP_NODE_MIRROR: `https://${site}/`, SKEP_NODE_CHECKSUMS: checksums };
  const mirrored = await startSecureApp(dir, { SKEP_TLS: 'self-signed', ...settings });
  onTestFinished(() => mirrored.app.close());
  const line = await createLine(mirrored);
  const install = (machine: string) => createHost({ machine }).run(line);

  expect((await install('armv7l')).output).toContain('node-v22.3.0-linux-armv7l runs the agent');
  expect((await install('s390x')).output).toContain('Add one to SKEP_NODE_CHECKSUMS');
  expect(requested).toEqual([`${site}/v22.3.0/node-v22.3.0-linux-armv7l.tar.gz`]);
  publish('v22.3.0', ['armv7l'], { site, code: 'echo v22.3.0 and more' });
  expect(await install('armv7l')).toEqual({ code: 1, output: expect.stringContaining('does not match') });

  expect(() => readConfig({ SKEP_NODE_MIRROR: `https://${site}` })).toThrow('also set SKEP_NODE_CHECKSUMS');
  expect(() => readConfig({ ...settings, SKEP_NODE_MIRROR: `http://${site}` })).toThrow('use https://');
  expect(() => readConfig({ SKEP_NODE_CHECKSUMS: caFile })).toThrow('lists no file such as');
  expect(() => readConfig({ SKEP_NODE_CHECKSUMS: join(dir, 'missing') })).toThrow('cannot read the file');
});
