// Follows docs/troubleshooting/leaks.md over TLS, with one host of the install command and one agent of the last release.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readLog, reservePort, startAgent } from '../../../lab/processes.ts';
import { prepareDatabaseEnv } from '../../../lab/test-database.ts';
import { computePin } from '../../../shared/certificate-pin.ts';
import { inactiveInfo, startFakeEngine } from '../../agent/fake-engine.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createManualShell, prepare } from '../../support/manual-shell.ts';
import { extractReleaseProgram, newestRelease } from '../../support/releases.ts';
import { startSecureApp } from '../../support/secure-app.ts';
import { until } from '../../support/until.ts';

const refusal = 'not the one that this agent trusts';

it('docs/troubleshooting/leaks.md', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const settings = { SKEP_TLS: 'self-signed', SKEP_PORT: String(await reservePort()) };
  let server = await startSecureApp(dir, settings);
  const { adminKey, app } = server;
  const [engine, otherEngine] = await Promise.all([
    startFakeEngine(join(dir, 'engine.sock')),
    startFakeEngine(join(dir, 'other.sock')),
  ]);
  otherEngine.responses['GET /info'] = { body: { ...inactiveInfo, ID: 'other-engine', Name: 'web-2' } };
  const shells: ChildProcess[] = [];
  const stopShells = async (): Promise<void> => {
    for (const shell of shells.filter(
      ({ exitCode, signalCode }) => exitCode === null && signalCode === null,
    )) {
      process.kill(-Number(shell.pid), 'SIGTERM');
      await once(shell, 'close');
    }
  };
  const pasteOnHost = (line: string): { read(): string } => {
    const env = {
      PATH: process.env.PATH,
      SKEP_RUN: 'foreground',
      SKEP_AGENT_STATE: join(dir, 'web-1'),
      SKEP_AGENT_SETTINGS: join(dir, 'web-1.env'),
      SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
      SKEP_AGENT_HOSTNAME: 'web-1',
    };
    const shell = spawn('sh', ['-c', `exec 2>&1; ${line}`], { env, detached: true });
    shells.push(shell);
    const chunks: Buffer[] = [];
    shell.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
    return { read: () => Buffer.concat(chunks).toString() };
  };
  const oldAgent = await startAgent({
    dir,
    host: { hostname: 'web-2', address: '10.0.0.2', socketPath: otherEngine.socketPath },
    server: new URL('/agent', app.url).href.replace('https', 'wss'),
    enrolment: await server.createEnrolment(),
    entry: extractReleaseProgram(newestRelease, 'agent.cjs', dir),
  });
  onTestFinished(async () => {
    await Promise.all([stopShells(), oldAgent.end()]);
    await Promise.all([server.app.close(), engine.close(), otherEngine.close()]);
    rmSync(dir, { recursive: true, force: true });
  });
  const waitForHosts = (): Promise<unknown[]> =>
    until(async () => {
      const { hosts } = await server.graphql('{ hosts { edges { node { id name status } } } }');
      expect(hosts.edges).toMatchObject([
        { node: { status: 'CONNECTED' } },
        { node: { status: 'CONNECTED' } },
      ]);
      return hosts.edges;
    }, 'both hosts are connected');

  const reader = createManualShell({ dir, members: [], server: { url: app.url, adminKey } });
  const { SKEP_DATABASE: database = '' } = await prepareDatabaseEnv(dir);
  let output = '';
  const shell: typeof reader = {
    ...reader,
    paste: async (example) => {
      const command = example
        .replace('/var/lib/skep-agent', oldAgent.stateDir)
        .replace('/var/lib/skep', join(dir, 'data'));
      const result = await reader.paste(
        `unset SKEP_SERVER SKEP_KEY; export SKEP_DATABASE=${database}\n${command}`,
      );
      output = result.output.replaceAll(join(dir, 'data'), '/var/lib/skep');
      return { ...result, output };
    },
  };
  const findLine = (text: string): string => /\(curl .* sh$/m.exec(text)?.[0] ?? '';
  const oldPin = computePin(server.certificate());
  const oldLine = findLine(
    await prepare(
      shell,
      `echo ${adminKey} | skep context create main --server ${app.url} --pin ${oldPin}\nskep host add`,
    ),
  );
  const firstRun = pasteOnHost(oldLine);
  const hosts = await waitForHosts();
  const headsFile = join(dir, 'web-1/heads.jsonl');
  await until(() => readFileSync(headsFile, 'utf8').includes('\n'), 'the agent has stored a head');

  await app.close();
  await checkConsoleExamples('docs/troubleshooting/leaks.md', shell, {
    section: "## Rotate the server's key",
    varying: [/MCow[\w-]+/, /sha256\/\/\S+/],
  });
  const [pin = '', publicKey] = [/TLS fingerprint +(\S+)/, /public key +(\S+)/].map(
    (pattern) => pattern.exec(output)?.[1],
  );
  server = await startSecureApp(dir, settings, adminKey);
  expect(pin).not.toBe(oldPin);
  await until(
    () => firstRun.read().includes(refusal) && readLog(oldAgent.logPath).includes(refusal),
    'both refuse',
  );
  await stopShells();

  const unnamed = pasteOnHost(oldLine.replace(oldPin, pin));
  await until(
    () => unnamed.read().includes('a new key, which this install command does not name'),
    'the old line fails',
  );

  // A head that the old key signed far ahead must not stop the agent from storing new ones.
  const [stored = ''] = readFileSync(headsFile, 'utf8').split('\n');
  appendFileSync(headsFile, `${JSON.stringify({ ...JSON.parse(stored), seq: 1_000_000 })}\n`);

  const [printLine = '', writeKey = ''] = readShellBlocks(
    'docs/troubleshooting/leaks.md',
    '## Give each host the new key',
  );
  const secondRun = pasteOnHost(findLine(await prepare(shell, `PIN=${pin}\n${printLine}`)));
  await oldAgent.stop();
  await prepare(shell, `PUBLIC_KEY=${publicKey}\n${writeKey}`);
  await oldAgent.start();
  expect(await waitForHosts()).toEqual(hosts);
  expect(secondRun.read()).toContain("This host now trusts the server's new key.");
  await until(async () => {
    const { verifyAudit, auditHead } = await server.graphql(
      '{ auditHead { seq } verifyAudit { ok witnesses { newest { seq } } } }',
    );
    expect(verifyAudit).toEqual({ ok: true, witnesses: [{ newest: auditHead }, { newest: auditHead }] });
    return true;
  }, 'both agents store the newest head');
});
