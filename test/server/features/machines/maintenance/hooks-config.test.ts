// Which hooks the server's configuration accepts, and that a refusal does not reveal the address.
import { expect, it } from 'vitest';
import { readConfig } from '../../../../../server/config/config.ts';

const hooksOf = (SKEP_MAINTENANCE_HOOKS: string): [string, string][] => [
  ...readConfig({ SKEP_MAINTENANCE_HOOKS }).maintenanceHooks,
];

it('accepts HTTPS, and plain HTTP only on this machine', () => {
  expect(hooksOf('')).toEqual([]);
  expect(hooksOf('reboot=https://ops.example/reboot?token=a=b, patch=http://127.0.0.1:9/p')).toEqual([
    ['reboot', 'https://ops.example/reboot?token=a=b'],
    ['patch', 'http://127.0.0.1:9/p'],
  ]);
});

it.each([
  'https://ops.example/secret-path',
  'reboot=http://ops.example/secret-path',
  'reboot=https://user:pass@ops.example/secret-path',
  'reboot=file:///secret-path',
  're boot=https://ops.example/secret-path',
  'reboot=https://ops.example/1,reboot=https://ops.example/secret-path',
])('refuses %s and does not echo it', (list) => {
  let message = '';
  try {
    hooksOf(list);
  } catch (error) {
    message = String(error);
  }
  expect(message).toContain('SKEP_MAINTENANCE_HOOKS: use name=https://…');
  expect(message).not.toContain('secret-path');
});
