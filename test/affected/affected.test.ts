// CI runs the long tests that concern a change.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readChangedFiles } from './changed-files.ts';
import { selectAffectedTests } from './select-tests.ts';

const tests = {
  manual: 'test/e2e/docs/manual.long.test.ts',
  upgrade: 'test/e2e/upgrade/agents.long.test.ts',
  export: 'test/server/audit/export.long.test.ts',
  pins: 'test/server/data/pins/pins.long.test.ts',
  full: 'test/server/data/protection/full.long.test.ts',
  state: 'test/server/data/protection/state.long.test.ts',
  web: 'test/web/nodes.long.test.ts',
};

it.each([
  ['a changed test selects only itself', [tests.state], ['state']],
  ['a deleted test selects nothing', ['test/web/gone.long.test.ts'], []],
  ['a source file selects its folder', ['server/data/protection/rule.ts'], ['full', 'state']],
  ['a helper selects its folder', ['test/server/audit/fixture.ts'], ['export']],
  ['a folder without tests selects its parent', ['server/data/warnings/a.ts'], ['pins', 'full', 'state']],
  ['a folder is not a prefix of a name', ['server/data/pin/a.ts'], ['pins', 'full', 'state']],
  ['the console selects its tests', ['web/src/nodes/page.tsx'], ['web']],
  ['a page and a migration have their own folders', ['docs/a/b.md', 'prisma/a.sql'], ['manual', 'upgrade']],
  ['a file that concerns all selects nothing', ['package.json', 'test/support/system.ts'], []],
  [
    'changed tests precede close folders, and those precede wide ones',
    ['server/app.ts', 'server/data/pins/pin.ts', tests.web],
    ['web', 'pins', 'export', 'full', 'state'],
  ],
] as const)('%s', (_, changed, expected) => {
  expect(selectAffectedTests(changed, Object.values(tests))).toEqual(expected.map((name) => tests[name]));
});

it('takes the change from the requested base, the upstream branch, or the newest commits', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'affected-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const git = (args: string, hour = 0) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args.split(' ')], {
      cwd,
      stdio: 'pipe',
      env: {
        PATH: process.env.PATH,
        GIT_COMMITTER_DATE: new Date(Date.UTC(2027, 0, 1, hour)).toISOString(),
      },
    });
  git('init');
  for (const [hour, name] of Object.entries({ 0: 'a', 1: 'b', 8: 'c', 10: 'd' })) {
    writeFileSync(join(cwd, name), name);
    git('add .');
    git(`commit -m ${name}`, Number(hour));
  }
  writeFileSync(join(cwd, 'new é'), '');
  const read = (base?: string) => readChangedFiles(cwd, base).files;

  expect(read()).toEqual(['c', 'd', 'new é']);
  expect(read('HEAD~3')).toEqual(['b', 'c', 'd', 'new é']);
  expect(read('0'.repeat(40))).toEqual(read());
  git('branch published HEAD~1');
  git('branch --set-upstream-to published');
  expect(read()).toEqual(['d', 'new é']);
  git('branch --force published HEAD');
  expect(read()).toEqual(['c', 'd', 'new é']);
});
