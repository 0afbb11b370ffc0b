// Runs the documented commands that no other test covers. Each is taken verbatim from its page, except for
// machine names and for durations that would take hours.
import { type ChildProcess, spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from 'vitest';
import { reservePort } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { findFirstAdminKey } from '../../support/lab-server-client.ts';
import { testSeed } from '../../support/random.ts';
import { repetitions } from '../../support/repetitions.ts';
import { skepFile } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const serverFile = join(root, 'dist/server.cjs');

describe(`commands of the pages, on ${enginesLabel}`, () => {
  let system: System;
  let folder: string;
  const running: ChildProcess[] = [];

  beforeAll(async () => {
    system = await startSystem({ engines });
    await system.formSwarm();
    folder = mkdtempSync(join(system.dir, 'reader-'));
    mkdirSync(join(folder, 'bin'));
    for (const [name, file] of [
      ['skep', skepFile],
      ['skep-server', serverFile],
    ])
      writeFileSync(
        join(folder, 'bin', name ?? ''),
        `#!/bin/sh\nexec '${process.execPath}' '${file}' "$@"\n`,
        {
          mode: 0o755,
        },
      );
  });
  afterAll(async () => {
    // Groups of their own: what npm started ends with it.
    for (const { pid } of running)
      if (pid !== undefined)
        try {
          process.kill(-pid, 'SIGKILL');
        } catch {
          // It has ended.
        }
    await system?.stop();
  });

  type Shell = { ended: Promise<number | null>; output(): string };
  /** A shell that ends at the first line that fails. */
  const type = (code: string, env: NodeJS.ProcessEnv = {}, cwd = folder): Shell => {
    const child = spawn('bash', ['-e', '-c', `exec 2>&1\n${code}`], {
      cwd,
      detached: true,
      env: { ...process.env, PATH: `${join(folder, 'bin')}:${process.env.PATH}`, HOME: folder, ...env },
    });
    running.push(child);
    let output = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    const ended = new Promise<number | null>((resolve, reject) => {
      child.once('error', reject).once('close', resolve);
    });
    return { ended, output: () => output };
  };
  const typed = async (code: string, env?: NodeJS.ProcessEnv, cwd?: string): Promise<string> => {
    const { ended, output } = type(code, env, cwd);
    // A timeout of the test would otherwise not show how far the command came.
    onTestFailed(() => console.error(output()));
    expect(await ended, output()).toBe(0);
    return output();
  };

  it('docs/api/clients.md: the client in a separate project', async () => {
    const [box = ''] = readShellBlocks('docs/api/clients.md', '## TypeScript client');
    expect(box).toContain('npm run build\n');
    mkdirSync(join(folder, 'my-project'));
    writeFileSync(join(folder, 'my-project/package.json'), '{ "name": "mine", "private": true }');
    symlinkSync(root, join(folder, 'skep'));
    const check = `node --input-type=module -e "console.log(typeof (await import('@skep/client')).createSkepClient)"`;
    expect(await typed(`cd skep\n${box.replace('npm run build\n', '')}\n${check}`)).toContain('function');
  });

  it('docs/nodes/audit.md: the audit log is exported and verified', async () => {
    const [box = ''] = readShellBlocks('docs/nodes/audit.md', '## Export the audit log');
    const data = join(system.dir, 'data');
    const newest = async () =>
      (await system.graphql('{ verifyAudit { head { seq } } }')).verifyAudit.head.seq;
    const { sealAudit } = await system.graphql(
      'mutation($before: DateTime!) { sealAudit(input: { before: $before, reason: "an example" }) { state } }',
      { before: system.now().toISOString() },
    );
    expect(sealAudit.state).toBe('SUCCEEDED');
    const agent = at(system.members, 0).agent.stateDir;
    await until(
      async () => readFileSync(join(agent, 'heads.jsonl'), 'utf8').includes(`"seq":${await newest()},`),
      'the agent keeps a head of the newest record',
    );
    copyFileSync(join(agent, 'heads.jsonl'), join(data, 'heads.jsonl'));
    const output = await typed(
      box.replace('https://skep.example.org', new URL(system.server.url).origin),
      { KEY: system.server.adminKey },
      data,
    );
    expect(output).toContain('OK: nothing was changed');
  });

  it('docs/development/faults.md: a failpoint', async () => {
    const [box = ''] = readShellBlocks('docs/development/faults.md', '## Failpoints');
    const data = mkdtempSync(join(folder, 'faults-'));
    const port = String(await reservePort());
    const { output, ended } = type(box, { SKEP_DATA_DIR: data, SKEP_PORT: port }, root);
    await until(() => output().includes('"msg":"listening"'), 'the server listens', 60_000);
    expect(output()).toContain('audit.afterIntent');
    const key = findFirstAdminKey(output());
    const serverEnv = { SKEP_SERVER: `http://127.0.0.1:${port}`, SKEP_KEY: key };
    for (const name of ['one', 'two']) await typed(`skep host enrol ${name}`, serverEnv);
    await type('skep host enrol three', serverEnv).ended;
    expect(await ended).not.toBe(0);
  });

  const [chaosBox = ''] = readShellBlocks('docs/development/faults.md', '## Chaos');
  const chaosLines = chaosBox.trim().split('\n');
  it.each(repetitions(chaosLines.slice(0, 1), chaosLines.slice(1)))(
    'docs/development/faults.md: %s',
    { timeout: 300_000 },
    async (line) => {
      const short = line
        .replace('--minutes 20', '--minutes 0.05')
        .replaceAll('=200', '=1')
        .replace('--engines real', `--engines ${engines.kind}`);
      const output = await typed(short, { SKEP_TEST_SEED: String(testSeed) }, root);
      expect(output).toMatch(/^\W*faults +[1-9]/m);
      expect(output).toMatch(/violations +0/);
    },
  );
});
