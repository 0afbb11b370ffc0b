// The examples of docs/api.md and docs/apollo.md: run as a reader runs them.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { transform } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { changeNode } from '../../support/docker.ts';
import { createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const inRoot = (name: string): string => join(root, 'docs/examples', name);

type Example = { name: string; value: string; command: (folder: string) => string[] };
const examples: Example[] = [
  { name: 'curl.sh', value: 'by-curl', command: () => ['bash', inRoot('curl.sh')] },
  {
    name: 'fetch.mjs',

    value: 'by-fetch',
    command: () => [process.execPath, inRoot('fetch.mjs')],
  },
  {
    name: 'urql.mjs',

    value: 'by-urql',
    command: () => [process.execPath, inRoot('urql.mjs')],
  },
  { name: 'skep.py', value: 'by-python', command: () => ['python3', inRoot('skep.py')] },
  {
    name: 'typed-client.mts',

    value: 'by-client',
    command: (folder) => [process.execPath, join(folder, 'typed-client.mjs')],
  },
];

describe('the examples of docs/api.md', () => {
  let system: System;
  let folder: string;
  const running: ChildProcess[] = [];
  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '20.10', speed: 10 },
      hosts: 1,
    });
    await system.formSwarm();
    // The package as npm leaves it.
    folder = mkdtempSync(join(tmpdir(), 'skep-examples-'));
    mkdirSync(join(folder, 'node_modules/@skep'), { recursive: true });
    cpSync(join(root, 'dist/client'), join(folder, 'node_modules/@skep/client'), { recursive: true });
    cpSync(join(root, 'node_modules/ws'), join(folder, 'node_modules/ws'), { recursive: true });
    cpSync(inRoot('typed-client.mts'), join(folder, 'typed-client.mts'));
    for (const name of ['@apollo', 'graphql-ws', 'rxjs'])
      symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
    // As Node 22 runs it by itself: without its types.
    const { code } = await transform(read('docs/examples/typed-client.mts'), { loader: 'ts' });
    writeFileSync(join(folder, 'typed-client.mjs'), code);
  });
  afterAll(async () => {
    for (const { pid, exitCode } of running)
      if (pid !== undefined && exitCode === null) process.kill(-pid, 'SIGKILL');
    rmSync(folder, { recursive: true, force: true });
    await system?.stop();
  });

  it.each(examples)('$name: queries, mutates, is refused, and receives its change', async (example) => {
    const node = system.members[0]?.host.hostname ?? '';
    const [program = '', ...args] = example.command(folder);
    const env = { ...process.env, SKEP_URL: system.server.url, SKEP_KEY: system.server.adminKey };
    // Detached: a group of its own, so that what it started ends with it.
    const child = spawn(program, [...args, node], { env, detached: true });
    running.push(child);
    let output = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    const change = new RegExp(`"new": ?"${example.value}"`);
    await until(() => change.test(output) || stderr !== '', 'its change is reported', 30_000).catch(
      () => undefined,
    );
    expect(stderr).toBe('');
    expect(output).toContain(node);
    expect(output).toContain('MANAGER');
    expect(output).toContain('SUCCEEDED');
    expect(output).toContain('LAST_MANAGER');
    expect(output).toMatch(change);
    expect(output).toContain('labels.seen');
    expect(output).not.toContain(system.server.adminKey);
  });

  it('typed-client.mts: type-checks against the package', async () => {
    const compilerOptions = {
      strict: true,
      noEmit: true,
      target: 'es2023',
      module: 'nodenext',
      typeRoots: [join(root, 'node_modules/@types')],
      types: ['node'],
    };
    writeFileSync(
      join(folder, 'tsconfig.json'),
      JSON.stringify({ compilerOptions, files: ['typed-client.mts'] }),
    );
    const tsc = join(root, 'node_modules/typescript/bin/tsc');
    const { stdout } = await promisify(execFile)(process.execPath, [tsc, '-p', folder]).catch(
      (error: { stdout: string }) => error,
    );
    expect(stdout).toBe('');
  });

  it('typed-client.mts: is shown verbatim', () => {
    expect(read('docs/api.md')).toContain(`\`\`\`ts\n${read('docs/examples/typed-client.mts')}\`\`\``);
  });

  const startApollo = (key: string, program = read('docs/examples/apollo.mjs')) => {
    writeFileSync(join(folder, 'apollo.mjs'), program);
    const env = { ...process.env, SKEP_URL: system.server.url, SKEP_KEY: key };
    const child = spawn(process.execPath, [join(folder, 'apollo.mjs')], { env, detached: true });
    running.push(child);
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        output[stream] += text;
      });
    const waitFor = (stream: keyof typeof output, pattern: RegExp) =>
      until(
        () => pattern.test(output[stream]) || expect.fail(JSON.stringify(output)),
        String(pattern),
        60_000,
      );
    return { child, output, waitFor };
  };

  it('apollo.mjs: gets every event once across a restart of the server, until its key is revoked', async () => {
    expect(read('docs/apollo.md')).toContain(read('docs/examples/apollo.mjs'));
    const { host } = at(system.members, 0);
    const skep = createAdminCli(system);
    const readNode = async () =>
      (await system.graphql(`{ node(ref: "${host.hostname}") { id availability } }`)).node;
    const { id } = await readNode();
    const setAvailability = (Availability: string) => changeNode(host, id, () => ({ Availability }));
    const waitUntilObserved = (availability: string) =>
      until(async () => (await readNode()).availability === availability, availability, 60_000);
    const { child, output, waitFor } = startApollo((await skep('key create apollo')).out.trim());
    await waitFor('stdout', /READY ACTIVE/);
    await setAvailability('pause');
    await waitFor('stdout', /→ PAUSE/);

    await system.server.stop();
    await setAvailability('drain');
    // By default, graphql-ws gives up after five attempts at most.
    await waitFor('stderr', /(Retrying.*\n){7}/);
    // The program is suspended, so that two events certainly precede its new connection.
    child.kill('SIGSTOP');
    await system.server.start();
    await waitUntilObserved('DRAIN');
    await setAvailability('pause');
    await waitUntilObserved('PAUSE');
    child.kill('SIGCONT');
    await waitFor('stdout', /DRAIN → PAUSE/);
    await setAvailability('active');
    await waitFor('stdout', /→ ACTIVE\n/);
    expect(output.stdout.replaceAll(`${host.hostname} `, '').trimEnd().split('\n')).toEqual([
      'READY ACTIVE',
      'availability ACTIVE → PAUSE',
      'availability PAUSE → DRAIN',
      'availability DRAIN → PAUSE',
      'availability PAUSE → ACTIVE',
    ]);

    expect(await skep('key revoke apollo')).toMatchObject({ code: 0 });
    await until(() => child.exitCode === 1, 'the program stops', 60_000);
  });

  it('apollo.mjs: stops if its key is wrong', async () => {
    const { child, output } = startApollo('wrong');
    await until(() => child.exitCode === 1 || expect.fail(output.stderr), 'the program stops', 60_000);
    expect(output.stderr).toContain('UNAUTHENTICATED');
  });

  it('apollo.mjs: loads the list again if its cursor is from before a restore', async () => {
    const oldCursor = Buffer.from('another:1').toString('base64url');
    const program = read('docs/examples/apollo.mjs').replace(
      'let cursor = null',
      `let cursor = '${oldCursor}'`,
    );
    const { waitFor } = startApollo(system.server.adminKey, program);
    await waitFor('stderr', /Retrying/);
    await waitFor('stdout', /READY ACTIVE/);
  });
});
