// The plan in the console names each change by the key of the stack file that caused it.
import { expect, it } from 'vitest';
import { diffServiceSpec } from '../../server/features/deploy/stacks/plan/compare.ts';
import { toFileKey } from '../../shared/activity/file-keys.ts';
import { toValueChanges } from '../../shared/activity/value-changes.ts';
import { readStack } from '../../stack-file/stack.ts';
import { at } from '../support/at.ts';

const toSpec = (fields: object) => {
  const text = JSON.stringify({ services: { web: { image: 'bb:1', ...fields } } });
  const options = { folder: '/', getVariable: () => null, readFile: () => new Uint8Array() };
  return at(readStack('shop', [{ name: 'stack.yml', text }], options).services, 0).spec;
};

it.each<[string, unknown]>([
  ['image', 'bb:2'],
  ['command', 'serve'],
  ['entrypoint', 'sh'],
  ['working_dir', '/app'],
  ['tty', true],
  ['stdin_open', true],
  ['read_only', true],
  ['stop_grace_period', '1m'],
  ['volumes', ['/a:/b']],
  ['ports', ['80:80']],
  ['extra_hosts', ['db:10.0.0.1']],
  ['dns', ['10.0.0.1']],
  ['dns_search', ['shop.test']],
  ['cap_add', ['NET_ADMIN']],
  ['cap_drop', ['ALL']],
  ['environment.DbUrl', 'a'],
  ['labels.myKey', 'a'],
  ['logging.driver', 'local'],
  ['healthcheck.start_period', '5s'],
  ['deploy.labels.myKey', 'a'],
  ['deploy.replicas', 2],
  ['deploy.endpoint_mode', 'dnsrr'],
  ['deploy.placement.constraints', ['node.role==worker']],
  ['deploy.placement.preferences', [{ spread: 'node.labels.zone' }]],
  ['deploy.placement.max_replicas_per_node', 1],
  ['deploy.resources.limits.cpus', '0.5'],
  ['deploy.resources.limits.memory', '64M'],
  ['deploy.resources.limits.pids', 10],
  ['deploy.resources.reservations.cpus', '0.5'],
  ['deploy.resources.reservations.memory', '64M'],
  ['deploy.restart_policy.max_attempts', 3],
  ['deploy.update_config.failure_action', 'rollback'],
])('names a change of %s', (key, value) => {
  const fields = key.split('.').reduceRight((inner, name) => ({ [name]: inner }), value) as object;
  const { changes } = diffServiceSpec({ spec: toSpec({}) }, toSpec(fields), (name) => name);
  expect(toValueChanges(changes).map(({ field }) => toFileKey(field))).toEqual([key]);
});

it('keeps Docker’s name for a field that a stack file cannot set', () => {
  expect(toFileKey('DNSConfig.Options')).toBe('DNSConfig.Options');
});
