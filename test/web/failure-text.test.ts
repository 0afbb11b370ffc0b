// The console shortens failures, and never changes a name or a command in a server message.
import { expect, it } from 'vitest';
import { labelMessage } from '../../web/src/ui/label-message.ts';
import { splitFailure } from '../../web/src/ui/split-failure.ts';

it.each(['manager is down', 'tasks starts on another node', 'node-1 is down', 'systemctl restart docker'])(
  'keeps the case of "%s"',
  (message) => expect(labelMessage('Warning', message)).toBe(`Warning: ${message}`),
);

it('adds no label to a sentence', () =>
  expect(labelMessage('Hint', 'Sign in again.')).toBe('Sign in again.'));

it('splits a chain of causes', () => {
  expect(
    splitFailure(
      '1 of 6 targets failed: stack.yml:10: the update of web is paused: web:2 could not be pulled: access denied: unknown',
    ),
  ).toEqual({
    summary: 'stack.yml:10: the update of web is paused',
    details: ['web:2 could not be pulled', 'access denied: unknown', '1 of 6 changes failed'],
  });
});

it.each([
  '',
  'the label "a b: c d" is not valid',
  'it failed (exit code: not known)',
  'no such service: web',
  'cannot reach http://a:80 now',
])('does not split "%s"', (message) =>
  expect(splitFailure(message)).toEqual({ summary: message, details: [] }),
);

it('keeps each line of a list whole', () => {
  expect(splitFailure('2 errors\nline 1: no image\nline 2: no port').details).toEqual([
    'line 1: no image',
    'line 2: no port',
  ]);
});

it('describes the operation that is in the way without its API name', () => {
  expect(splitFailure('rollMaintenance of web-1 is still running: operation 01a2-b6')).toEqual({
    summary: 'the maintenance of web-1 is still running',
    details: [],
    operationId: '01a2-b6',
  });
});
