// The console never changes a name or a command in a server message.
import { expect, it } from 'vitest';
import { labelMessage } from '../../web/src/ui/label-message.ts';

it.each(['manager is down', 'tasks starts on another node', 'node-1 is down', 'systemctl restart docker'])(
  'keeps the case of "%s"',
  (message) => expect(labelMessage('Warning', message)).toBe(`Warning: ${message}`),
);

it('adds no label to a sentence', () =>
  expect(labelMessage('Hint', 'Sign in again.')).toBe('Sign in again.'));
