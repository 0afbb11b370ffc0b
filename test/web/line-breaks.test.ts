// An edit of a config in the console changes no line break that the user did not touch.
import { expect, it } from 'vitest';
import { restoreLineBreaks } from '../../web/src/secrets/line-breaks.ts';

it.each([
  ['x\ny\r\nz', 'x\ny\nz!', 'x\ny\r\nz!'],
  ['x\ny\r\nz\n', 'x\nY\nnew\nz\n', 'x\nY\r\nnew\r\nz\n'],
  ['a\r\nb', 'first\na\nb\n\n', 'first\r\na\r\nb\r\n\r\n'],
  ['a\rb\r\n', 'a\nb\n', 'a\rb\r\n'],
  ['a\r\nb\n', 'a\r\nb\n', 'a\r\nb\n'],
  ['a\r\n', '', ''],
])('saves %j, edited to %j, as %j', (original, edited, saved) =>
  expect(restoreLineBreaks(original, edited)).toBe(saved),
);
