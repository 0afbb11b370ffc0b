// The comparison of the manual's output must ignore what varies between runs, and nothing else.
import { expect, it } from 'vitest';
import { matchesOutput, parseConsoleBlock } from '../../support/console-block.ts';

it('parses commands, continuation lines, exit codes and output', () => {
  expect(parseConsoleBlock('$ a \\\n  b\none\n\ntwo\n$ c  # exits with 7\n')).toEqual([
    { command: 'a \\\n  b', exitCode: 0, output: 'one\n\ntwo' },
    { command: 'c  # exits with 7', exitCode: 7, output: '' },
  ]);
  expect(() => parseConsoleBlock('output\n$ a\n')).toThrow('must start with');
});

it.each([
  ['x1c0v4kq8m2d   web   2/2', 'abcdefghijkl  web 2/2'],
  ['Running 3 seconds ago', 'Running less than a second ago'],
  ['at 2026-12-27 10:00:01', 'at 2027-01-01 23:59:59'],
  ['first\n…\nlast', 'first\na\nb\nlast'],
  ['first\n…\nlast', 'first\nlast'],
  ['Saved … (1 file)', 'Saved /tmp/x (1 file)'],
])('%j matches %j', (documented, printed) => {
  expect(matchesOutput(documented, printed)).toBe(true);
});

it.each([
  ['web 2/2', 'web 1/2'],
  ['nginx:1.27', 'nginx:1x27'],
  ['it is disconnected', 'it is reconfigured'],
  ['done', 'warning\ndone'],
  ['done', 'done\nwarning'],
  ['', 'warning'],
  ['Saved …', 'Saved a\nwarning'],
  ['first\n…\nlast', 'last\nfirst'],
])('%j does not match %j', (documented, printed) => {
  expect(matchesOutput(documented, printed)).toBe(false);
});
