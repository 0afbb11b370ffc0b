// `npm run schema:diff` reports the API changes since a release or revision, and fails on a breaking one.
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const file = 'schema.graphql';

const run = (program: string, args: readonly string[]): { status: number | null; output: string } => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--import', 'tsx', join(checkout, program), ...args],
    { cwd: checkout, encoding: 'utf8' },
  );
  return { status, output: stdout + stderr };
};

describe('npm run schema:diff', () => {
  let folder: string;

  const git = (...args: string[]): void => {
    const who = ['-c', 'user.name=test', '-c', 'user.email=test@example.org', '-c', 'commit.gpgsign=false'];
    execFileSync('git', ['-C', folder, ...who, ...args], { stdio: 'ignore' });
  };
  const edit = (change: (text: string) => string): void => {
    const path = join(folder, file);
    const before = readFileSync(path, 'utf8');
    const after = change(before);
    expect(after).not.toBe(before);
    writeFileSync(path, after);
  };
  const diff = (...args: string[]) => run('scripts/schema-diff.ts', ['--folder', folder, ...args]);

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'skep-diff-'));
    copyFileSync(join(checkout, file), join(folder, file));
    git('init', '--quiet');
    git('add', '.');
    git('commit', '--quiet', '--message', 'before');
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('finds nothing where nothing changed', () => {
    const { status, output } = diff('HEAD');
    expect(output).toMatch(/schema\.graphql since \w+: 0 changes/);
    expect(status).toBe(0);
  });

  it('names a breaking change and fails, unless that is allowed', () => {
    edit((text) => text.replace(/^ {2}hostname: String!$/m, '  renamed: String!'));
    const { status, output } = diff('HEAD');
    expect(output).toMatch(/BREAKING {3}Object field '\w+\.hostname' was removed/);
    expect(status).toBe(1);
    expect(diff('HEAD', '--allow-breaking')).toEqual({ status: 0, output });
  });

  it('compares with the newest release', () => {
    for (const [name, committedAt] of [
      ['newer', '2026-02-01T00:00:00Z'],
      ['older', '2026-01-01T00:00:00Z'],
    ] as const) {
      const release = join(folder, 'test/fixtures/releases', name);
      mkdirSync(release, { recursive: true });
      writeFileSync(join(release, 'about.json'), JSON.stringify({ committedAt }));
      copyFileSync(join(checkout, file), join(release, file));
    }
    expect(diff()).toMatchObject({ status: 0, output: expect.stringMatching(/since newer: 0 changes/) });
    edit((text) => text.replace(/^ {2}hostname: String!$/m, '  renamed: String!'));
    expect(diff()).toMatchObject({ status: 1, output: expect.stringMatching(/since newer: .* 1 breaking/) });
    expect(diff('older').output).toMatch(/schema\.graphql since older: /);
  });

  it('reports what it cannot find', () => {
    const { status, output } = diff('no-such-revision');
    expect(output).toMatch(/no-such-revision is neither a release nor a git revision/);
    expect(status).toBe(64);
  });
});
