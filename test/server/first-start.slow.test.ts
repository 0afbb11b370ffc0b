// On the first start, the key is shown once the server listens, and the link signs in. Later a command
// creates another link.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester } from '../../lab/client.ts';
import { readLog, reservePort, type ServerProcess, startServer } from '../../lab/processes.ts';
import { getMachineAddress, getPublicUrls } from '../../server/api/public-urls.ts';
import { runServerCommand } from '../support/server-command.ts';

const program = fileURLToPath(new URL('../../dist/server.cjs', import.meta.url));

/** Signs in as the page of the link does. @returns the name of who is signed in */
const follow = async (link: string): Promise<string> => {
  const { origin, hash } = new URL(link);
  const ticket = hash.replace('#ticket=', '');
  const response = await fetch(`${origin}/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin },
    body: JSON.stringify({ ticket }),
  });
  expect(response.status).toBe(200);
  const cookie = response.headers.get('set-cookie')?.split(';')[0] ?? '';
  const viewer = await fetch(`${origin}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin, cookie },
    body: JSON.stringify({ query: '{ viewer { name } }' }),
  });
  return ((await viewer.json()) as { data: { viewer: { name: string } } }).data.viewer.name;
};

describe('the first start', () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const data = join(dir, 'data');
  let port: number;
  let server: ServerProcess;

  beforeAll(async () => {
    port = await reservePort();
    // Another program has the port: the start fails, and must not lose the key.
    const other = createServer();
    await new Promise<void>((resolve) => other.listen(port, '127.0.0.1', resolve));
    const failed = spawnSync(process.execPath, [program], {
      encoding: 'utf8',
      timeout: 120_000,
      env: { ...process.env, SKEP_DATA_DIR: data, SKEP_PORT: String(port) },
    });
    expect([failed.status, failed.stdout]).toEqual([2, expect.not.stringContaining('skep_key_')]);
    expect(failed.stderr).toContain(`port ${port} of 127.0.0.1 is in use`);
    await new Promise((resolve) => other.close(resolve));
    server = await startServer({ dir, port });
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(dir, { recursive: true });
  });

  it('shows a link that signs in, the admin key, and the next step', async () => {
    const log = readLog(server.logPath);
    expect(log).toContain(`Skep is running: http://127.0.0.1:${port}\n`);
    expect(log).toMatch(/root on these hosts.*skep host add --allow full/s);
    expect(await follow(/\S+#ticket=\S+/.exec(log)?.[0] ?? '')).toBe('first admin');
    const { viewer } = await createRequester(() => server.url, server.adminKey)('{ viewer { role } }');
    expect(viewer.role).toBe('ADMIN');
  });

  it.each([
    [['sign-in-link'], 0, /^$/],
    [['backup', '--to', '-'], 2, /^skep-server backup: .*\n$/],
  ])('%j ends without a stack trace if nothing reads its output', async (args, code, message) => {
    const child = spawn(process.execPath, [program, ...args, '--data', data]);
    child.stdout.destroy();
    const [stderr, [exitCode]] = await Promise.all([readText(child.stderr), once(child, 'close')]);
    expect([exitCode, stderr]).toEqual([code, expect.stringMatching(message)]);
  });

  it('a command on the server creates another link', async () => {
    // A synchronous spawn would keep fetch from noticing that the server has closed an idle connection.
    const run = () => runServerCommand(['sign-in-link', '--data', data]);
    const { code, stdout, text } = await run();
    expect([code, text]).toEqual([0, stdout.toString()]);
    expect(await follow(text.trim())).toBe('skep-server sign-in-link');
    expect(statSync(join(data, 'control.sock')).mode & 0o077).toBe(0);
    await server.stop();
    expect(await run()).toMatchObject({
      code: 2,
      stdout: Buffer.alloc(0),
      text: expect.stringContaining('start it'),
    });
    await server.start();
    expect((await run()).code).toBe(0);
  });
});

describe('the server’s public address', () => {
  const unset = { consoleUrl: null, agentUrl: null, behindProxy: false };
  it('is a real address when the server listens on all interfaces', () => {
    const address = getMachineAddress();
    const host = address.includes(':') ? `[${address}]` : address;
    for (const all of ['0.0.0.0', '[::]'])
      expect(getPublicUrls(unset, `https://${all}:4000/graphql`)).toEqual({
        console: `https://${host}:4000`,
        agent: `wss://${host}:4000/agent`,
      });
    expect(host).not.toMatch(/^(0\.0\.0\.0|\[::\])$/);
  });

  it('is the configured one', () => {
    const set = {
      consoleUrl: 'https://skep.example/',
      agentUrl: 'wss://agents.example/agent',
      behindProxy: true,
    };
    expect(getPublicUrls(set, 'https://0.0.0.0:4000/graphql')).toEqual({
      console: 'https://skep.example',
      agent: 'wss://agents.example/agent',
    });
  });
});
