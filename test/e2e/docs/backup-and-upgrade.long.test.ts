// Runs the commands of the manual for upgrade, rollback, backup, restore and moving, in order.

import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { reservePort } from '../../../lab/processes.ts';
import { readAudit } from '../../support/audit-log.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import type { ManualShell } from '../../support/manual-shell.ts';
import {
  createLaterRelease,
  getReleaseClockEnv,
  newestRelease,
  readReleaseInfo,
  unpackRelease,
} from '../../support/releases.ts';

const checkout = fileURLToPath(new URL('../../..', import.meta.url));

let dir: string;
let port: number;
let program: string;
const data = (): string => join(dir, 'lib/skep');

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  port = await reservePort();
  program = join(checkout, 'dist/server.cjs');
  mkdirSync(join(dir, 'lib'));
});
afterEach(async () => {
  await run('systemctl stop skep-server');
  rmSync(dir, { recursive: true, force: true });
});

/** A machine with a service manager of a few lines, and the folders of the page in a folder of the test. */
const run = (text: string): Promise<{ code: number | null; output: string }> => {
  const here = text
    .replaceAll('/var/lib/private/skep', data())
    .replaceAll('/var/lib/private', dir)
    .replaceAll('/var/lib/skep', data())
    .replaceAll('/root/backup.key', join(dir, 'backup.key'))
    .replaceAll(/(?<=[\s"'(])\/backup/g, join(dir, 'backup'));
  const machine = `
    set -e
    exec 2>&1
    skep-server() { if [ "$1" = install ]; then systemctl start; else '${process.execPath}' '${program}' "$@"; fi; }
    docker() {
      case "$1" in
        stop|start) systemctl "$1" ;;
        *)
          until [ "$1" = skep-server ]; do shift; done
          SKEP_DATA_DIR=${data()} "$@" ;;
      esac
    }
    systemctl() {
      case "$*" in
        *stop*|*disable*)
          if [ -f ${dir}/pid ]; then
            kill "$(cat ${dir}/pid)" 2>/dev/null && tail --pid="$(cat ${dir}/pid)" -f /dev/null
            rm -f ${dir}/pid
          fi ;;
        *)
          # That of before says that it listens, too.
          rm -f ${dir}/log
          touch ${dir}/log
          SKEP_DATA_DIR=${data()} SKEP_PORT=${port} nohup '${process.execPath}' '${program}' > ${dir}/log 2>&1 < /dev/null &
          echo $! > ${dir}/pid
          until grep -q '"msg":"listening"' ${dir}/log; do kill -0 "$(cat ${dir}/pid)"; sleep 0.1; done ;;
      esac
    }
    cd ${dir}
    ${here}`;
  return new Promise((resolve, reject) => {
    const shell = spawn('bash', ['-c', machine], {
      env: { ...process.env, ...getReleaseClockEnv(newestRelease) },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [shell.stdout, shell.stderr])
      stream.setEncoding('utf8').on('data', (part: string) => {
        output += part;
      });
    shell.once('error', reject);
    shell.once('close', (code) => resolve({ code, output }));
  });
};
const runAll = async (...texts: string[]): Promise<string> => {
  let all = '';
  for (const text of texts) {
    const { code, output } = await run(text);
    expect(code, `${text}\n${output}`).toBe(0);
    all += output;
  }
  return all;
};
const manualShell: ManualShell = {
  save: (name, text) => writeFileSync(join(dir, name), text),
  paste: async (command) => {
    const { code, output } = await run(command);
    return { code, output: output.replaceAll(data(), '/var/lib/skep').replaceAll(dir, '') };
  },
};
const varying = [/\d{8}T\d{6}Z/, /\d+\.\d+\.\d+/];
const about = readReleaseInfo(newestRelease);
const graphql = createRequester(() => `http://127.0.0.1:${port}/graphql`, about.adminKey);
const restores = async (): Promise<number> => (await readAudit(graphql, { action: 'restored' })).length;
const generationNow = (): string =>
  JSON.parse(readFileSync(join(data(), 'generation.json'), 'utf8')).generation;
const isWhole = async (): Promise<void> =>
  expect((await graphql('{ verifyAudit { ok } }')).verifyAudit).toEqual({ ok: true });

it('upgrade and rollback', async () => {
  unpackRelease(newestRelease, data());
  const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
  const old = program;
  program = createLaterRelease(dir, 'CREATE TABLE later (id TEXT);');
  // test/e2e/packages/install.long.real.test.ts runs the page's upgrade, which needs systemd.
  await runAll('skep-server backup --data /var/lib/skep --to /backup/', 'systemctl start skep-server');
  expect(await runAll('skep-server version')).toContain(version);
  expect(await restores()).toBe(0);
  await isWhole();
  await graphql('mutation { createEnrolment(input: { name: "lost" }) { secret } }');
  program = old;
  await runAll(...readShellBlocks('docs/server/upgrade.md', '## Downgrade'));
  expect(await restores()).toBe(1);
  await isWhole();
});

it('explains what to do about a lost key or a corrupt database', async () => {
  unpackRelease(newestRelease, data());
  await runAll('rm /var/lib/skep/server-key.pem');
  expect(await run('SKEP_DATA_DIR=/var/lib/skep skep-server start')).toMatchObject({
    code: 2,
    output: expect.stringContaining('Put the right file back'),
  });
  await runAll(
    'skep-server give-up-key --data /var/lib/skep',
    'systemctl start skep-server',
    'systemctl stop skep-server',
  );
  const elsewhere = `SKEP_DATABASE=postgres://skep@127.0.0.1:${await reservePort()}/skep`;
  // The server waits for that database forever, so it is stopped once it has logged the notice.
  const { output } = await run(`
    SKEP_DATA_DIR=/var/lib/skep ${elsewhere} '${process.execPath}' '${program}' > waiting.log 2>&1 &
    until grep -qs 'is not used' waiting.log; do kill -0 $!; sleep 0.1; done
    kill $!; wait $! || true
    cat waiting.log`);
  expect(output).toContain('skep.db is not used, because SKEP_DATABASE is set');
  await runAll('dd if=/dev/zero of=/var/lib/skep/skep.db bs=4096 seek=3 count=40 conv=notrunc');
  expect(await run('skep-server backup --data /var/lib/skep --to /backup/')).toMatchObject({
    code: 2,
    output: expect.stringContaining('The database file is damaged. Stop the server and restore a backup'),
  });
});

it('backup, restore and moving', async () => {
  unpackRelease(newestRelease, data());
  await runAll('systemctl start skep-server');
  const [recipient] =
    /age1\w+/.exec(await runAll(...readShellBlocks('docs/server/backup.md', '## Encrypt backups'))) ?? [];
  await checkConsoleExamples('docs/server/backup.md', manualShell, { section: '## Back up now', varying });
  const output = await runAll(
    `skep-server backup --data /var/lib/skep --to /backup/ --recipient ${recipient}`,
    'skep-server backup --verify /backup/*.age --identity /root/backup.key',
  );
  expect(output).toContain('is a valid backup');
  expect(readdirSync(join(dir, 'backup')).sort()).toEqual([
    expect.stringMatching(/^skep-\d{8}T\d{6}Z\.tar\.gz$/),
    expect.stringMatching(/^skep-\d{8}T\d{6}Z\.tar\.gz\.age$/),
  ]);
  expect(await run('skep-server backup --verify /root/backup.key')).toMatchObject({
    code: 1,
    output: expect.stringContaining('If it is encrypted, decrypt it first: gpg --output'),
  });
  expect(await run('skep-server backup --verify /backup')).toMatchObject({
    code: 2,
    output: expect.stringContaining('is a folder; name the file in it'),
  });

  await checkConsoleExamples('docs/server/backup.md', manualShell, {
    section: '## Restore a backup',
    varying,
  });
  expect(await restores()).toBe(1);
  await isWhole();
  expect(readdirSync(data())).toEqual(
    expect.arrayContaining([expect.stringMatching(/^before-restore-/), 'server-key.pem', 'sealed']),
  );

  // With a real engine: test/e2e/packages/containers.long.real.test.ts.
  const [backUp = '', restore = ''] = readShellBlocks(
    'docs/server/backup.md',
    '## Back up and restore a container',
  );
  await runAll(backUp);
  expect(statSync(join(dir, 'backup/skep.tar.gz')).mode & 0o777).toBe(0o600);
  await runAll(restore);
  expect(await restores()).toBe(2);
  await isWhole();

  const [leave = '', arrive = ''] = readShellBlocks(
    'docs/server/backup.md',
    '## Move the server to another machine',
  );
  await runAll(leave);
  const generation = generationNow();
  rmSync(data(), { recursive: true });
  await runAll(arrive);
  expect(await restores()).toBe(2);
  await isWhole();
  expect(generationNow()).toBe(generation);
});
