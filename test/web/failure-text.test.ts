// The console never changes a name or a command in a server message.
import { expect, it } from 'vitest';
import { labelMessage } from '../../web/src/ui/label-message.ts';
import { removeCommandAdvice } from '../../web/src/ui/remove-command-advice.ts';

it.each(['manager is down', 'tasks starts on another node', 'node-1 is down', 'systemctl restart docker'])(
  'keeps the case of "%s"',
  (message) => expect(labelMessage('Warning', message)).toBe(`Warning: ${message}`),
);

it('adds no label to a sentence', () =>
  expect(labelMessage('Hint', 'Sign in again.')).toBe('Sign in again.'));

it.each([
  ['web has the label skep.kind; start skep-agent', 'web has the label skep.kind; start skep-agent'],
  ['db was removed; to restore it: skep stack rollback shop --to 3', 'db was removed'],
  ['web has an old port; remove it with --prune', 'web has an old port'],
  ['write /srv in the file, or deploy with --host-folder /srv', 'write /srv in the file'],
  ['add its host: skep host add', 'add its host'],
  ['the command is still open. Revoke it: skep enrolment revoke 1', 'the command is still open. Revoke it'],
  ['w-1 is in use. For the cause, run: skep problems', 'w-1 is in use'],
  ['web was created: to remove it, run skep service rm web', 'web was created'],
  ['w-1 is down. To be safe, pause w-1: skep node update w-1', 'w-1 is down. To be safe, pause w-1'],
  ['see: skep service ls', ''],
])('shows "%s" as "%s" until the user asks for the command', (text, expected) =>
  expect(removeCommandAdvice(text)).toBe(expected),
);
