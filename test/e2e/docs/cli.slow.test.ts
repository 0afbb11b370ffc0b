// Runs the code blocks of docs/cli.md and the monitoring pages in order, as a reader pastes them.
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Receiver, startReceiver } from '../../server/features/webhooks/receiver.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { skepFile } from '../../support/skep.ts';
import { readSnippets } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';

const boxes = ['docs/cli.md', 'docs/notifications.md', 'docs/metrics.md', 'docs/webhooks.md']
  .flatMap(readSnippets)
  .filter(({ language }) => language === 'bash')
  .map(({ path, line, text }): [string, string] => [`${path}:${line}`, text]);
/** Simulated hosts have no network on which the data path could be tested. */
const preflightResult =
  engines.kind === 'simulated' ? 'Inconclusive: overlay' : 'No blocking problems found.';
/** What a box with this word must have printed, in this order. */
const proofs: [word: string, ...printed: string[]][] = [
  ['context create', 'lab *'],
  ['swarm init', 'is now a manager', 'joined a swarm', 'Leader', 'promoted to a manager', 'Raft Status'],
  ['secret create', 'web scaled to 3', 'web.1'],
  ['--dry-run', 'exit code 3', 'demoted in the swarm'],
  ['skep drain', 'drainNodes', 'State:\t\tSUCCEEDED'],
  ['skep watch', 'updateNodeLabels', 'The audit log is complete and unchanged'],
  ['host ls', 'Connected', preflightResult, 'exit code 7'],
  ['swarm leave', 'Node left the swarm.'],
  ['notify create', 'accepted the test message'],
  ['webhook create', 'sends to receiver.example', 'LAST ANSWER'],
  ['webhook rotate', 'stays valid until'],
];
/** How far one gets in the text by finding each of the words after the one before. */
const inOrder = (told: string, words: readonly string[]): string[] => {
  let at = 0;
  return words.filter((word) => {
    const found = told.indexOf(word, at);
    if (found >= 0) at = found + word.length;
    return found >= 0;
  });
};

describe(`commands of the manual, on ${enginesLabel}`, () => {
  let system: System;
  let folder: string;
  let receiver: Receiver;
  let env: NodeJS.ProcessEnv;
  const running: ChildProcess[] = [];

  beforeAll(async () => {
    system = await startSystem({ engines });
    // A reader's hosts pull theirs.
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    folder = join(system.dir, 'reader');
    mkdirSync(join(folder, 'bin'), { recursive: true });
    writeFileSync(join(folder, 'bin/skep'), `#!/bin/sh\nexec '${process.execPath}' '${skepFile}' "$@"\n`, {
      mode: 0o755,
    });
    writeFileSync(join(folder, 'admin.key'), `${system.server.adminKey}\n`, { mode: 0o600 });
    receiver = await startReceiver();
    writeFileSync(join(folder, 'slack.url'), receiver.url);
    env = {
      PATH: `${join(folder, 'bin')}:${process.env.PATH}`,
      HOME: folder,
      SKEP_SERVER: system.server.url,
    };
  });
  afterAll(async () => {
    for (const { pid } of running) if (pid !== undefined) process.kill(-pid, 'SIGKILL');
    await system?.stop();
    await receiver?.close();
  });

  /** Replaces the reader's machines and image with those of the test. */
  const withNames = (code: string): string =>
    ['cloud01', 'cloud02', 'cloud03'].reduce(
      (replaced, name, index) => replaced.replaceAll(name, at(system.members, index).host.hostname),
      code.replaceAll('172.19.6.222', at(system.members, 0).host.address).replaceAll('busybox', 'bb:1'),
    );

  it('has code blocks, and each is covered', () => {
    expect(boxes.length).toBeGreaterThan(7);
    for (const [word] of proofs) expect(boxes.filter(([, code]) => code.includes(word))).not.toEqual([]);
  });

  it.each(boxes)('%s runs', async (_, code) => {
    const shell = spawn('bash', ['-e', '-s'], { cwd: folder, env, detached: true });
    running.push(shell);
    let told = '';
    for (const stream of [shell.stdout, shell.stderr])
      stream.setEncoding('utf8').on('data', (chunk: string) => {
        told += chunk;
      });
    shell.stdin.end(withNames(code));
    const ended = await new Promise((resolve) => shell.once('close', resolve));
    running.splice(running.indexOf(shell), 1);
    expect(ended, told).toBe(0);
    expect(told).not.toContain(system.server.adminKey);
    for (const [word, ...printed] of proofs)
      if (code.includes(word)) expect(inOrder(told, printed), told).toEqual(printed);
    // What the first box does for those that follow.
    if (code.includes('context create')) env = { ...env, SKEP_SERVER: undefined };
  });
});
