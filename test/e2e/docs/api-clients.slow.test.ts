// Runs the programs of docs/examples against a self-signed server, with the key, the variables and the commands
// of docs/api/clients.md and docs/api/webhooks.md.
import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { readLog, reservePort } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { changeNode } from '../../support/docker.ts';
import { installExamples } from '../../support/examples.ts';
import { prepare, withReplacements } from '../../support/manual-shell.ts';
import { type SecureManual, startSecureManual } from '../../support/secure-manual.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const variables = at(readShellBlocks('docs/api/clients.md', '## Run an example'), 0);
const labelValues: Record<string, string> = {
  'bash curl.sh web-2': 'by-curl',
  'node fetch.mjs web-2': 'by-fetch',
  'python3 skep.py web-2': 'by-python',
  'node typed-client.mts web-2': 'by-client',
  'node urql.mjs web-2': 'by-urql',
};

let manual: SecureManual;
let folder: string;

beforeAll(async () => {
  // The webhook receiver rejects a timestamp that is five minutes from the real time, so the clock must not run fast.
  manual = await startSecureManual(2, { speed: 1 });
  // The examples preview a drain of web-2, which has the data of a database.
  await prepare(
    manual.shell,
    `skep swarm init --host web-1 --name production --protect-data
    skep swarm join --host web-2
    skep service create --name db --constraint node.role==worker --mount source=data,target=/data postgres:17-alpine
    skep service update --constraint-rm node.role==worker db
    ${at(findCommands(at(readShellBlocks('docs/api/basics.md', '## Connect'), 0), 'skep key create'), 0)}`,
  );
  folder = (await prepare(manual.shell, 'pwd')).trim();
  await installExamples(folder);
});
afterAll(() => manual?.system.stop());

/** Starts a command in the reader's folder, until the current test ends. */
const startProgram = (command: string, setup = variables) => {
  const script = manual.localize(`${setup}\nexec env ${command}`);
  const env = { PATH: `${dirname(process.execPath)}:${process.env.PATH}`, HOME: folder };
  // The process group lets the test also end the children of a script.
  const child = spawn('bash', ['-e', '-c', script], { cwd: folder, env, detached: true });
  onTestFinished(() => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
  });
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].setEncoding('utf8').on('data', (text: string) => {
      output[stream] += text;
    });
  const waitFor = (stream: keyof typeof output, pattern: RegExp) =>
    until(() => pattern.test(output[stream]) || expect.fail(JSON.stringify(output)), String(pattern), 60_000);
  return { child, output, waitFor };
};

it('runs every command that the page lists', () => {
  const listed = [...read('docs/api/clients.md').matchAll(/^\| \[.*?\) \| `(.+?)`/gm)];
  expect(listed.map(([, command]) => command)).toEqual([
    ...Object.keys(labelValues),
    'node apollo.mjs web-2',
    'node relay/main.js web-2',
  ]);
});

it.each(Object.entries(labelValues))(
  '%s lists, labels, previews a refused drain, and receives its change',
  async (command, value) => {
    const { output, waitFor } = startProgram(command);
    await waitFor('stdout', new RegExp(`"new": ?"${value}"`));
    expect(output.stderr).toBe('');
    for (const text of ['MANAGER', 'HEALTHY', 'SUCCEEDED', 'PROTECTED_DATA', 'labels.seen'])
      expect(output.stdout).toContain(text);
    expect(output.stdout).not.toMatch(/skep_key_|errors/);
  },
);

it('curl.sh accepts the fingerprint in place of the certificate, and no other fingerprint', async () => {
  const [fingerprint] = /sha256\/\/[\w+/]+=/.exec(readLog(manual.system.server.logPath)) ?? [];
  const startWith = (pin = '') =>
    startProgram(`SKEP_SERVER_PIN=${pin} bash curl.sh web-2`, at(variables.split('\n'), 0));
  await startWith(fingerprint).waitFor('stdout', /PROTECTED_DATA/);
  await startWith(`sha256//${'A'.repeat(43)}=`).waitFor('stderr', /does not match pinned/);
});

it('typed-client.mts type-checks against the package', async () => {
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

const cacheExamples = ['apollo.mjs', 'urql.mjs', 'relay/main.js'];

it.each(cacheExamples)('%s stops if its key is wrong', async (file) => {
  const { child, output } = startProgram(`SKEP_KEY=wrong node ${file} web-2`);
  await until(() => child.exitCode === 1 || expect.fail(output.stderr), 'the program stops', 60_000);
  expect(output.stderr).toContain('UNAUTHENTICATED');
});

it.each(cacheExamples)('%s loads the list again if its cursor is from before a restore', async (file) => {
  const oldCursor = Buffer.from('another:1').toString('base64url');
  const copy = file.replace('.', '-old-cursor.');
  writeFileSync(
    join(folder, copy),
    read(`docs/examples/${file}`).replace('let cursor = null', `let cursor = '${oldCursor}'`),
  );
  const { output, waitFor } = startProgram(`node ${copy} web-2`);
  await waitFor('stderr', /Retrying: .*cursor/);
  await waitFor('stdout', /^list .*HEALTHY/m);
  // The change is repeated, because the example does not say when it has subscribed again.
  await until(async () => {
    await prepare(manual.shell, `skep node update --label-add resumed=${randomUUID()} web-2`);
    return /labels\.resumed/.test(output.stdout);
  }, 'the example receives events');
});

it('docs/api/webhooks.md: the receiver accepts a test and a change, also after a rotation', async () => {
  const port = String(await reservePort());
  const shell = withReplacements(manual.shell, { '127.0.0.1:8080': `127.0.0.1:${port}` });
  const command = at(readShellBlocks('docs/api/webhooks.md', '## Create a webhook'), 1);
  const receivers: ReturnType<typeof startProgram>[] = [];
  const startReceiver = async (): Promise<void> => {
    receivers.push(startProgram(command.replace('8080', port), ''));
    await until(() => fetch(`http://127.0.0.1:${port}`), 'the receiver listens');
  };
  await checkConsoleExamples('docs/api/webhooks.md', shell, {
    before: { 'skep webhook test': startReceiver },
  });
  await prepare(
    shell,
    'skep node update --availability pause web-1\nskep node update --availability active web-1',
  );
  await at(receivers, 0).waitFor(
    'stdout',
    /node.availability_changed production first admin activated web-1/,
  );
});

it('apollo.mjs gets every event once across a restart of the server, until its key is revoked', async () => {
  const { system, shell } = manual;
  const { host } = at(system.members, 0);
  const readNode = async () => (await system.graphql('{ node(ref: "web-1") { id availability } }')).node;
  const { id } = await readNode();
  const setAvailability = (Availability: string) => changeNode(host, id, () => ({ Availability }));
  const waitUntilObserved = (availability: string) =>
    until(async () => (await readNode()).availability === availability, availability, 60_000);
  const { child, output, waitFor } = startProgram('node apollo.mjs web-1');
  await waitFor('stdout', /^detail .*ACTIVE/m);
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
  expect(output.stdout.match(/(?<=^web-1 availability ).*/gm)).toEqual([
    'ACTIVE → PAUSE',
    'PAUSE → DRAIN',
    'DRAIN → PAUSE',
    'PAUSE → ACTIVE',
  ]);
  expect(output.stderr, 'the socket resumes, so the list is loaded once').not.toContain('Retrying: ');

  await prepare(shell, 'skep key revoke my-app');
  await until(() => child.exitCode === 1, 'the program stops', 60_000);
});
